import {
  type Context as Scope,
  INVALID_SPAN_CONTEXT,
  type Span,
  SpanStatusCode,
  trace,
  type Tracer,
} from "@opentelemetry/api";
import type { Code, Context, ObservedCall, RpcError } from "@pipit/core";
import { warn } from "@pipit/core/internal";
import { addressAttributes, type CallNames, isError, outcomeAttributes, statusOf } from "./conventions.ts";
import { epochMs } from "./system-time.ts";

/** Begins the span of a call. @param elapsedMs how long ago the call began */
export function startSpan(tracer: Tracer, { name, span }: CallNames, caller: Scope, elapsedMs: number = 0): Span {
  const options = elapsedMs === 0 ? span : { ...span, startTime: epochMs() - elapsedMs };
  try {
    return tracer.startSpan(name, options, caller);
  } catch (error) {
    // A sampler or processor of the program has failed. The call is still counted.
    warn(error);
    return noSpan;
  }
}

const noSpan: Span = trace.wrapSpanContext(INVALID_SPAN_CONTEXT);

/**
 * Ends the span of a call that this process made. It covers all attempts. If there were several, each is an event.
 *
 * @param elapsedMs how long the span took
 */
export function endClientSpan(span: Span, call: ObservedCall, error: RpcError | undefined, elapsedMs: number): void {
  if (span.isRecording()) {
    const { endpoint } = call;
    span.setAttributes(outcomeAttributes("client", error?.code));
    if (endpoint !== undefined) span.setAttributes(addressAttributes("network.peer", endpoint));
    if (call.attempt > 1) tellAttempts(span, call, elapsedMs);
    if (error !== undefined) span.setStatus({ code: SpanStatusCode.ERROR, message: error.message });
  }
  span.end();
}

function tellAttempts(span: Span, { record }: ObservedCall, spanMs: number): void {
  const endedAtMs = epochMs();
  const startedAtMs = endedAtMs - record.elapsedMs;
  // The client reads the clock once for a whole turn of the event loop, so to it the call may have begun before its span.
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

/** Ends the span of an attempt that this process served. */
export function endServerSpan(span: Span, call: Context, code: Code | undefined): void {
  if (span.isRecording()) {
    span.setAttributes({
      ...outcomeAttributes("server", code),
      ...addressAttributes("network.peer", call.peer.address),
    });
    if (call.attempt > 1) span.setAttribute("pipit.attempt", call.attempt);
    if (isError("server", code)) span.setStatus({ code: SpanStatusCode.ERROR });
  }
  span.end();
}
