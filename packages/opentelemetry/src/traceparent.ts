import type { SpanContext } from "@opentelemetry/api";

/* Formats and parses the W3C `traceparent` header. Input is already validated, and may be of a version after 00. */

/** The flags "sampled" and "random" (W3C Trace Context, level 2). Unknown flags must not be passed on. */
const knownFlags = 0b11;

export function traceparentOf({ traceId, spanId, traceFlags }: SpanContext): string {
  return `00-${traceId}-${spanId}-0${traceFlags & knownFlags}`;
}

/** Parses a `traceparent` into the remote span's context. */
export function spanContextOf(traceparent: string): SpanContext {
  return {
    traceId: traceparent.slice(3, 35),
    spanId: traceparent.slice(36, 52),
    traceFlags: Number.parseInt(traceparent.slice(53, 55), 16),
    isRemote: true,
  };
}

/** Whether the sampled flag, the lowest bit of the trace flags, is set. */
export function isSampled(traceparent: string): boolean {
  const digit = traceparent.charCodeAt(54);
  // From `a` on, odd hex digits have even character codes.
  return (digit & 1) === (digit < 0x61 ? 1 : 0);
}
