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
 * Trace context propagation. The W3C `traceparent` has its own field in a call; other propagator fields, such as
 * `tracestate`, `baggage` or `b3`, are sent as metadata. If a propagator throws, the call proceeds without its fields.
 */

/** The trace context that an outgoing call carries. */
export interface OutgoingTrace {
  readonly traceparent: string | undefined;
  readonly metadata: Readonly<Record<string, string>> | undefined;
}

const nothing: OutgoingTrace = { traceparent: undefined, metadata: undefined };

/** Returns the trace context to send for a call with the span `span`, made in the context `scope`. */
export function inject(scope: Scope, span: Span): OutgoingTrace {
  const own = span.spanContext();
  // Without a tracing SDK there is nothing to inject, and the incoming trace context is forwarded unchanged.
  if (own.traceId === INVALID_TRACEID) return scope.getValue(suppressTracingKey) === true ? unsampled(scope) : nothing;
  if (usesOnlyW3c() && own.traceState === undefined && propagation.getBaggage(scope) === undefined) {
    return { traceparent: traceparentOf(own), metadata: undefined };
  }
  const written: Record<string, string> = {};
  try {
    propagation.inject(trace.setSpan(scope, span), written, {
      set: (carrier, name, value) => {
        carrier[name.toLowerCase()] = value;
      },
    });
  } catch (error) {
    warn(error);
  }
  const { traceparent, ...metadata } = written;
  return { traceparent, metadata };
}

/** The context key that the SDK's `suppressTracing` sets. */
const suppressTracingKey: symbol = createContextKey("OpenTelemetry SDK Context Key SUPPRESS_TRACING");

/** Returns the trace context with the sampled flag cleared, so that downstream services also suppress tracing. */
function unsampled(scope: Scope): OutgoingTrace {
  const caller = trace.getSpanContext(scope);
  if (caller === undefined) return nothing;
  return {
    traceparent: traceparentOf({ ...caller, traceFlags: caller.traceFlags & ~TraceFlags.SAMPLED }),
    metadata: undefined,
  };
}

/** Returns the trace context to forward if the current trace is not sampled, and otherwise undefined. */
export function forwardUnsampled(scope: Scope): OutgoingTrace | undefined {
  if (!isUnsampled(scope)) return undefined;
  if (scope instanceof CallScope && scope.traceparent !== undefined) {
    return { traceparent: scope.traceparent, metadata: undefined };
  }
  return inject(scope, trace.getSpan(scope) as Span);
}

/** Extracts the OpenTelemetry context of an incoming call: the remote span and any baggage. */
export function extract(call: Context): Scope {
  const { traceparent } = call;
  if (usesOnlyW3c() && (call.hasMetadata === false || !mayCarryContext(call.metadata))) {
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

/** Whether a propagator may find something in the metadata. Most metadata has only a token and ids. */
function mayCarryContext(metadata: Metadata): boolean {
  if (metadata.size === 0) return false;
  return metadata.has("tracestate") || metadata.has("baggage") || !(isStandard ??= hasStandardPropagators());
}

let isStandard: boolean | undefined;

/**
 * Whether the only propagators are the SDK's two for W3C. `fields()` is no help, since it names only the headers that
 * a propagator writes. If these internals of the API or the SDK change, the result is false.
 */
function hasStandardPropagators(): boolean {
  const registered = (propagation as unknown as { _getGlobalPropagator?(): object })._getGlobalPropagator?.() ?? {};
  const isComposite = registered.constructor.name === "CompositePropagator";
  const all = (isComposite ? (registered as { _propagators?: object[] })._propagators : undefined) ?? [registered];
  return all.every((one) => /^W3C(TraceContext|Baggage)Propagator$/.test(one.constructor.name));
}

/** Whether the context belongs to a valid trace that is neither sampled nor recording. */
export function isUnsampled(scope: Scope): boolean {
  if (scope instanceof CallScope && scope.traceparent !== undefined) return !isSampled(scope.traceparent);
  const span = trace.getSpan(scope);
  if (span === undefined) return false;
  const { traceId, traceFlags } = span.spanContext();
  return (traceFlags & TraceFlags.SAMPLED) === 0 && traceId !== INVALID_TRACEID && !span.isRecording();
}

let onlyW3c: boolean | undefined;

/** Whether only W3C propagators are registered. Cached once any are, which is before the first valid span. */
function usesOnlyW3c(): boolean {
  if (onlyW3c !== undefined) return onlyW3c;
  const fields = propagation.fields();
  if (fields.length === 0) return false;
  onlyW3c = fields.includes("traceparent") && fields.every((field) => w3c.has(field));
  return onlyW3c;
}

const w3c: ReadonlySet<string> = new Set(["traceparent", "tracestate", "baggage"]);
