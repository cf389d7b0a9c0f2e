import type { Handled, Method } from "@pipit/core";
import { parseCount, parseHandled, PipitHeader } from "./pipit-headers.ts";

/** The header that says how many milliseconds to wait before a retry. */
export const pushbackHeader = "grpc-retry-pushback-ms";

/** The `retryAfterMs` of an error that must not be retried. */
export const neverRetryMs: number = Number.MAX_SAFE_INTEGER;

/** What a server reports about a failed call, over gRPC and HTTP, beside its status. */
export interface FailureHeaders {
  readonly handled: Handled | undefined;
  readonly isRefused: boolean;
  readonly isProxyRetry?: boolean | undefined;
  readonly retryAfterMs: number | undefined;
  readonly raisedBy?: "nested call" | "size limit" | undefined;
}

/** The first value of the field `name` among alternating names and values; undefined if there is none. */
export function fieldOf(fields: readonly string[], name: string): string | undefined {
  for (let i = 0; i < fields.length; i += 2) if (fields[i] === name) return fields[i + 1];
  return undefined;
}

/** Parses the trailers of a failed call, given as alternating lower-case names and values. */
export function parseFailureHeaders(fields: readonly string[]): FailureHeaders {
  const handled = fieldOf(fields, PipitHeader.handled);
  const pushback = fieldOf(fields, pushbackHeader);
  return {
    handled: parseHandled(handled),
    isRefused: handled === "refused",
    isProxyRetry: fieldOf(fields, PipitHeader.proxyRetried) !== undefined,
    raisedBy: parseRaisedBy(fields),
    // A negative or malformed pushback forbids retries (gRFC A6), so it becomes longer than any call.
    retryAfterMs: pushback === undefined ? undefined : parseCount(pushback, neverRetryMs),
  };
}

function parseRaisedBy(fields: readonly string[]): FailureHeaders["raisedBy"] {
  if (fieldOf(fields, PipitHeader.sizeLimit) === "1") return "size limit";
  return fieldOf(fields, PipitHeader.nestedFailure) === "1" ? "nested call" : undefined;
}

/**
 * Extends a server's report to all attempts of a proxy. A refusal speaks only for the last, so a call that must not run
 * twice may have run. The client decides this, since it may override the idempotency, or the server lack the method.
 */
export function acrossProxyAttempts<T extends FailureHeaders>(headers: T, { idempotency }: Method): T {
  const mayHaveRun = headers.isProxyRetry === true && (idempotency === "none" || idempotency === "once");
  return mayHaveRun ? { ...headers, handled: "maybe", isRefused: false } : headers;
}

/**
 * The error message for an unknown method. Clients treat this exact text, with the path that they called, as proof
 * that no handler ran, so it must not change.
 */
export function noMethodText(path: string): string {
  return `No method ${path} here`;
}
