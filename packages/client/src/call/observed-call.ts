import {
  type CallRecord,
  type ClientCallWatch,
  maxMetadataBytes,
  Metadata,
  type Method,
  type ObservedCall,
  type RpcError,
} from "@pipit/core";
import { tellWatchEnd, warn, watchClientCall } from "@pipit/core/internal";
import type { ClientCallStart } from "../support/diagnostics.ts";
import type { CallInfo } from "./call-info.ts";
import type { Dispatcher } from "./dispatcher.ts";

/** What observers can learn about a call. */
export interface ObservableCall extends CallInfo {
  readonly record: CallRecord;
  readonly dispatcher: Dispatcher | undefined;
}

/** The read-only view of a call for observers and diagnostics subscribers. */
export class ObservedClientCall implements ObservedCall {
  readonly #call: ObservableCall;
  readonly #watch: ClientCallWatch | undefined = undefined;

  /** Notifies the client's observer, if there is one, that the call starts. */
  constructor(call: ObservableCall) {
    this.#call = call;
    const observer = call.plan.core.observers.current;
    if (observer !== undefined) this.#watch = watchClientCall(observer, this);
  }

  get method(): Method {
    return this.#call.plan.method;
  }

  get target(): string {
    return this.#call.plan.route.text;
  }

  get protocol(): string {
    return this.#call.plan.core.protocol;
  }

  get wireName(): string | undefined {
    return this.#call.plan.core.wireName(this.method);
  }

  get endpoint(): string | undefined {
    return this.attempt === 0 ? undefined : this.#call.dispatcher?.pick?.endpoint.address;
  }

  get tag(): string | undefined {
    return this.#call.tag;
  }

  get endpointTag(): string | undefined {
    return this.#call.dispatcher?.pick?.endpoint.tag;
  }

  get attempt(): number {
    const { dispatcher } = this.#call;
    return Math.max(dispatcher?.attempt ?? 0, dispatcher?.other?.attempt ?? 0);
  }

  get elapsedMs(): number {
    return this.#call.elapsedMs;
  }

  get record(): CallRecord {
    return this.#call.record;
  }

  /** The trace context that the observer gave the call. */
  get traceparent(): string | undefined {
    const own = this.#watch?.traceparent;
    return own && withRandomFlag(own, this.#call.parent?.traceparent);
  }

  /** The metadata that the observer gave the call. */
  get addedMetadata(): ClientCallWatch["metadata"] {
    return this.#watch?.metadata;
  }

  /** The fields that the call's start and end events on the diagnostics channels have in common. */
  get event(): ClientCallStart {
    return { call: this, method: this.method, target: this.target };
  }

  end(error: RpcError | undefined): void {
    tellWatchEnd(this.#watch, this, error);
  }
}

/**
 * Adds the observer's metadata to the caller's. Unless the call has a trace context of its own, also passes on the
 * `tracestate` that belongs to the parent call's `traceparent`.
 */
export function withTraceMetadata(
  call: CallInfo,
  observed: ObservedClientCall | undefined,
  own: Metadata | undefined,
): Metadata | undefined {
  const { parent } = call;
  const added = observed?.addedMetadata;
  const metadata = added === undefined ? own : withEntries(call, own, added);
  if (parent?.traceparent === undefined || observed?.traceparent !== undefined) return metadata;
  const { tracestate } = parent;
  return tracestate === undefined || metadata?.has("traceparent")
    ? metadata
    : withEntries(call, metadata, { tracestate });
}

/** Adds entries to the caller's metadata, skipping those that are invalid or leave no space for credentials. */
function withEntries(
  { plan }: CallInfo,
  own: Metadata | undefined,
  entries: Readonly<Record<string, string>>,
): Metadata | undefined {
  try {
    const maxBytes = Math.min(maxMetadataBytes / 2, maxMetadataBytes - (own?.byteLength ?? 0));
    const added = new Metadata();
    for (const [name, value] of Object.entries(entries)) {
      if (own?.has(name) || !plan.core.canSendMetadata(name, value)) continue;
      added.set(name, value);
      // Skip only this entry, so that large baggage does not displace the trace state.
      if (added.byteLength > maxBytes) added.delete(name);
    }
    return added.size === 0 ? own : added.setAll(own);
  } catch (error) {
    warn(error);
    return own;
  }
}

/** Restores the "random" flag of the parent's trace id, which W3C Trace Context requires and tracing SDKs drop. */
function withRandomFlag(own: string, parent: string | undefined): string {
  const isRandom = parent !== undefined && (Number.parseInt(parent.charAt(54), 16) & 2) !== 0;
  if (!isRandom || own.length !== 55 || !own.startsWith(parent.slice(3, 35), 3)) return own;
  return own.slice(0, 54) + (Number.parseInt(own.charAt(54), 16) | 2).toString(16);
}
