import {
  type Context as Scope,
  createContextKey,
  INVALID_TRACEID,
  propagation,
  ROOT_CONTEXT,
  type Span,
  trace,
  TraceFlags,
} from "@opentelemetry/api";
import type { Context, Metadata } from "@pipit/core";
import { warn } from "@pipit/core/internal";
import { CallScope, noScope } from "./call-scope.ts";
import { isSampled, traceparentOf } from "./traceparent.ts";

/*
 * Trace contexts between OpenTelemetry and the wire. What W3C calls `traceparent` has a place of its own in a call; all else that the program's
 * propagators write, such as `tracestate`, `baggage` or `b3`, is sent as metadata. If one of them fails, the call goes on without.
 */

/** What a call sends. */
export interface Sent {
  readonly traceparent: string | undefined;
  readonly metadata: Readonly<Record<string, string>> | undefined;
}

const nothing: Sent = { traceparent: undefined, metadata: undefined };

/** What a call sends that has this span and is made in this scope. */
export function inject(scope: Scope, span: Span): Sent {
  const own = span.spanContext();
  // Without an SDK for traces there is nothing to send, and the caller's trace context goes on as it came.
  if (own.traceId === INVALID_TRACEID) return scope.getValue(isSuppressed) === true ? unsampled(scope) : nothing;
  if (isPlain() && own.traceState === undefined && propagation.getBaggage(scope) === undefined) {
    return { traceparent: traceparentOf(own), metadata: undefined };
  }
  const written: Record<string, string> = {};
  try {
    propagation.inject(trace.setSpan(scope, span), written, {
      set: (carrier, name, value) => void (carrier[name.toLowerCase()] = value),
    });
  } catch (error) {
    warn(error);
  }
  const { traceparent, ...metadata } = written;
  return { traceparent, metadata };
}

/** Where the SDK's `suppressTracing` says that nothing is to be traced. */
const isSuppressed: symbol = createContextKey("OpenTelemetry SDK Context Key SUPPRESS_TRACING");

/** What a call sends that is not to be traced: the next service shall not trace it either, and least of all in this place. */
function unsampled(scope: Scope): Sent {
  const caller = trace.getSpanContext(scope);
  if (caller === undefined) return nothing;
  return { traceparent: traceparentOf({ ...caller, traceFlags: TraceFlags.NONE }), metadata: undefined };
}

/** What a call sends that has no span of its own, since the trace of this scope is not sampled. Undefined if it is, or if there is none. */
export function passOn(scope: Scope): Sent | undefined {
  if (!isUnsampled(scope)) return undefined;
  if (scope instanceof CallScope && scope.traceparent !== undefined) {
    return { traceparent: scope.traceparent, metadata: undefined };
  }
  return inject(scope, trace.getSpan(scope) as Span);
}

/** The scope that a caller has sent: the remote span, and baggage if there is some. */
export function extract(call: Context): Scope {
  const { traceparent } = call;
  if ((call.hasMetadata === false || call.metadata.size === 0) && isPlain()) {
    return traceparent === undefined ? noScope : new CallScope(traceparent, undefined);
  }
  try {
    return propagation.extract(ROOT_CONTEXT, call.metadata, {
      keys: (carrier: Metadata) => ["traceparent", ...[...carrier].map(([name]) => name)],
      get: (carrier: Metadata, name) => (name === "traceparent" ? traceparent : carrier.text(name.toLowerCase())),
    });
  } catch (error) {
    warn(error);
    return noScope;
  }
}

/** Whether this scope has a trace, of which nothing is recorded. */
export function isUnsampled(scope: Scope): boolean {
  if (scope instanceof CallScope && scope.traceparent !== undefined) return !isSampled(scope.traceparent);
  const span = trace.getSpan(scope);
  if (span === undefined) return false;
  const { traceId, traceFlags } = span.spanContext();
  return (traceFlags & TraceFlags.SAMPLED) === 0 && traceId !== INVALID_TRACEID && !span.isRecording();
}

let plain: boolean | undefined;

/** Whether the program propagates what W3C says, and no more. Its propagators are there as soon as there is a valid span. */
function isPlain(): boolean {
  if (plain !== undefined) return plain;
  const fields = propagation.fields();
  if (fields.length === 0) return false;
  plain = fields.includes("traceparent") && fields.every((field) => w3c.has(field));
  return plain;
}

const w3c: ReadonlySet<string> = new Set(["traceparent", "tracestate", "baggage"]);
