import {
  type CallContext,
  type CallRecord,
  type ClientCallWatch,
  maxMetadataBytes,
  Metadata,
  type Method,
  type ObservedCall,
  type Observer,
  type RpcError,
} from "@pipit/core";
import { tellWatchEnd, warn, watchClientCall } from "@pipit/core/internal";
import { recordAt, sinceStartMs } from "./report/call-report.ts";
import type { Call, Watch } from "./state/call.ts";
import { callStart } from "../support/diagnostics.ts";
import type { CallHost } from "./state/call-host.ts";

/** The view of a call for observers and diagnostics subscribers: the same object throughout, even if hedged. */
class ObservedClientCall implements ObservedCall, Watch {
  #call: Call;
  #watch: ClientCallWatch | undefined = undefined;

  constructor(call: Call) {
    this.#call = call;
  }

  get method(): Method {
    return this.#call.method;
  }

  get target(): string {
    return this.#call.plan.route.text;
  }

  get protocol(): string {
    return this.#call.core.protocol;
  }

  get wireName(): string | undefined {
    const { core, method } = this.#call;
    return core.wireName(method);
  }

  get endpoint(): string | undefined {
    return this.attempt === 0 ? undefined : this.#call.latest?.pick.endpoint.address;
  }

  get tag(): string | undefined {
    return this.#call.tag;
  }

  get endpointTag(): string | undefined {
    return this.#call.latest?.pick.endpoint.tag;
  }

  get attempt(): number {
    const { attempt, rare } = this.#call;
    return Math.max(attempt, rare?.hedge?.sibling?.attempt ?? 0);
  }

  get elapsedMs(): number {
    return sinceStartMs(this.#call);
  }

  get record(): CallRecord {
    return recordAt(this.#call, this.#call.core.turn.now());
  }

  get traceparent(): string | undefined {
    const own = this.#watch?.traceparent;
    return own && withRandomFlag(own, this.#call.parent?.traceparent);
  }

  /** Notifies the observer that the call starts. */
  begin(observer: Observer): void {
    this.#watch = watchClientCall(observer, this);
    const metadata = this.#watch?.metadata;
    if (metadata !== undefined) addMetadata(this.#call, metadata);
  }

  end(call: Call, error: RpcError | undefined): void {
    this.#call = call;
    tellWatchEnd(this.#watch, this, error);
  }
}

/** Reports the start of the call to its observer and the diagnostics channel. */
export function beginObserving(call: Call, observer: Observer | undefined): void {
  const watched = new ObservedClientCall(call);
  call.watched = watched;
  if (observer !== undefined) watched.begin(observer);
  if (callStart.hasSubscribers) callStart.publish({ call: watched, method: call.method, target: watched.target });
}

/** Passes the parent call's `tracestate` on with its `traceparent`, unless the call has a trace context of its own. */
export function forwardTraceState(call: Call, parent: CallContext): void {
  if (call.watched?.traceparent !== undefined || call.rare?.metadata?.has("traceparent") === true) return;
  const { tracestate } = parent;
  if (tracestate !== undefined) addMetadata(call, { tracestate });
}

/** Restores the "random" flag of the parent's trace id, which W3C Trace Context requires and tracing SDKs drop. */
function withRandomFlag(own: string, parent: string | undefined): string {
  const isRandom = parent !== undefined && (Number.parseInt(parent.charAt(54), 16) & 2) !== 0;
  if (!isRandom || own.length !== 55 || !own.startsWith(parent.slice(3, 35), 3)) return own;
  return own.slice(0, 54) + (Number.parseInt(own.charAt(54), 16) | 2).toString(16);
}

/** Adds an observer's metadata to the caller's, skipping entries that are invalid or leave no space for credentials. */
function addMetadata(call: Call, given: Readonly<Record<string, string>>): void {
  try {
    const own = call.rare?.ownMetadata ?? new Metadata();
    const maxBytes = Math.min(maxMetadataBytes / 2, maxMetadataBytes - own.byteLength);
    const added = new Metadata();
    for (const [name, value] of Object.entries(given)) {
      if (own.has(name) || !call.core.canSendMetadata(name, value)) continue;
      added.set(name, value);
      // Skip only this entry, so that large baggage does not displace the trace state.
      if (added.byteLength > maxBytes) added.delete(name);
    }
    if (added.size === 0) return;
    added.setAll(own);
    const rare = call.useRare();
    rare.ownMetadata = added;
    rare.metadata = added;
  } catch (error) {
    warn(error);
  }
}

/**
 * Notifies the observer of a call that failed before its first attempt, for example at the concurrency limit. Must run
 * in the caller's async context.
 */
export function reportUnsent(core: CallHost, method: Method, error: RpcError): void {
  const observer = core.observers.current;
  const { record } = error;
  if (observer === undefined || record === undefined) return;
  const { target, elapsedMs, tag } = record;
  const { protocol } = core;
  const wireName = core.wireName(method);
  const call: ObservedCall = {
    method,
    target,
    protocol,
    wireName,
    tag,
    endpoint: undefined,
    attempt: 0,
    elapsedMs,
    record,
  };
  tellWatchEnd(watchClientCall(observer, call), call, error);
}
