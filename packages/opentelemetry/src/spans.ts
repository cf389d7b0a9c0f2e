import {
  type Context as Scope,
  INVALID_SPAN_CONTEXT,
  type Span,
  SpanKind,
  SpanStatusCode,
  trace,
  type Tracer,
} from "@opentelemetry/api";
import type { Code, Context, ObservedCall, RpcError } from "@pipit/core";
import { warn } from "@pipit/core/internal";
import { addressAttributes, type CallNames, isError, outcomeAttributes, statusOf } from "./conventions.ts";
import { epochMs } from "./system-time.ts";

/** Most characters of a caller's text that a span gets. */
export const maxUntrustedLength = 256;

/** Starts a call's span. @param elapsedMs how long ago the call started */
export function startSpan(tracer: Tracer, { name, span }: CallNames, caller: Scope, elapsedMs: number = 0): Span {
  const options = elapsedMs === 0 ? span : { ...span, startTime: epochMs() - elapsedMs };
  try {
    return tracer.startSpan(name, options, caller);
  } catch (error) {
    // The application's sampler or span processor threw. Metrics are still recorded.
    warn(error);
    return noSpan;
  }
}

const noSpan: Span = trace.wrapSpanContext(INVALID_SPAN_CONTEXT);

/**
 * Ends a client span, which covers all attempts. If there were several, adds a span event for each.
 *
 * @param elapsedMs the span's duration
 */
export function endClientSpan(span: Span, call: ObservedCall, error: RpcError | undefined, elapsedMs: number): void {
  if (span.isRecording()) {
    const { endpoint, tag, endpointTag } = call;
    span.setAttributes(outcomeAttributes("client", error?.code));
    if (endpoint !== undefined) span.setAttributes(addressAttributes("network.peer", endpoint));
    if (tag !== undefined) span.setAttribute("pipit.tag", tag);
    if (endpointTag !== undefined) span.setAttribute("pipit.endpoint.tag", endpointTag);
    if (call.attempt > 1) addAttemptEvents(span, call, elapsedMs);
    if (error !== undefined) span.setStatus({ code: SpanStatusCode.ERROR, message: error.message });
  }
  span.end();
}

function addAttemptEvents(span: Span, { record }: ObservedCall, spanMs: number): void {
  const endedAtMs = epochMs();
  const startedAtMs = endedAtMs - record.elapsedMs;
  // The client caches the time per event loop turn, so the call may appear to start before its span.
  const earliestMs = Math.ceil(endedAtMs - spanMs);
  for (const { endpoint, reason, startedAtMs: sinceStartMs, elapsedMs, code } of record.attempts) {
    span.addEvent(
      "pipit.attempt",
      {
        ...addressAttributes("network.peer", endpoint),
        "rpc.status_code": statusOf(code),
        "pipit.attempt.reason": reason,
        "pipit.attempt.duration": elapsedMs / 1000,
      },
      Math.max(earliestMs, startedAtMs + sinceStartMs),
    );
  }
}

/** Records the error of an `afterCall` function in a child span, since the server's span has ended by then. */
export function recordAfterCallError(tracer: Tracer, { name }: CallNames, parent: Scope, error: unknown): void {
  const span = tracer.startSpan(`afterCall ${name}`, { kind: SpanKind.INTERNAL }, parent);
  span.recordException(error as Error);
  span.setStatus({ code: SpanStatusCode.ERROR });
  span.end();
}

/** Ends a server span, which covers one attempt. */
export function endServerSpan(
  span: Span,
  call: { readonly peer: Pick<Context["peer"], "address"> } & Pick<Context, "attempt" | "tag" | "authority">,
  code: Code | undefined,
  message?: string,
): void {
  if (span.isRecording()) {
    span.setAttributes({
      ...outcomeAttributes("server", code),
      ...addressAttributes("network.peer", call.peer.address),
    });
    // The caller chooses this value, so metrics do not get it.
    if (call.authority) span.setAttributes(addressAttributes("server", call.authority.slice(0, maxUntrustedLength)));
    if (call.attempt > 1) span.setAttribute("pipit.attempt", call.attempt);
    if (call.tag !== undefined) span.setAttribute("pipit.tag", call.tag);
    if (isError("server", code))
      span.setStatus({ code: SpanStatusCode.ERROR, ...(message === undefined ? {} : { message }) });
  }
  span.end();
}
