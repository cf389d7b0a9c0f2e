import { type Handled, type IncomingCall, maxMetadataBytes, type Metadata, RpcError } from "@pipit/core";
import { isTraceparent } from "./traceparent.ts";

/** Headers that carry Pipit's call fields over gRPC and Dubbo. Third-party peers ignore them. */
export const PipitHeader = {
  idempotencyKey: "pipit-key",
  /** The retry budget that the client passes to the server, for the handler's own calls. */
  retryBudget: "pipit-retries",
  retriesUsed: "pipit-retries-used",
  criticality: "pipit-criticality",
  /** Whether the handler of a failed call ran: a {@link Handled}, or `refused`. */
  handled: "pipit-handled",
} as const;

/** The fields of an incoming call that are read from request headers. */
export type CallHeaders = Pick<
  IncomingCall,
  "metadata" | "attempt" | "traceparent" | "idempotencyKey" | "retriesLent" | "criticality"
>;

/** Upper bound for a received retry budget, above any that a client passes. */
const maxRetryBudget = 1000;

/** Parses a non-negative integer of up to nine digits. Returns `fallback` if the header is absent or malformed. */
export function parseCount(text: string | undefined, fallback: number): number {
  return text !== undefined && /^\d{1,9}$/.test(text) ? Number(text) : fallback;
}

/** Parses `pipit-retries`. Default 0. */
export function parseRetryBudget(text: string | undefined): number {
  return Math.min(parseCount(text, 0), maxRetryBudget);
}

/** Parses `pipit-criticality`. Default 1. */
export function parseCriticality(text: string | undefined): CallHeaders["criticality"] {
  const level = parseCount(text, 1);
  return level === 0 || level === 2 ? level : 1;
}

/** Returns a well-formed `traceparent`. A malformed value counts as absent. */
export function parseTraceparent(text: string | undefined): string | undefined {
  return text !== undefined && isTraceparent(text) ? text : undefined;
}

/** Parses `pipit-handled`. Returns undefined for `refused`, which callers check separately. */
export function parseHandled(text: string | undefined): Handled | undefined {
  return text === "yes" || text === "no" || text === "maybe" ? text : undefined;
}

/**
 * The value of `pipit-handled` for a failed call, or undefined to omit the header.
 *
 * @param isPipitClient only Pipit clients learn that no handler ran. A third-party handler may forward the trailers of
 *   a nested call as its own, and its caller would then retry a call that has run.
 */
export function formatHandled(error: RpcError, isRefused: boolean, isPipitClient: boolean): string | undefined {
  const handled = isRefused ? "refused" : (error.handled ?? "yes");
  return isPipitClient || (handled !== "refused" && handled !== "no") ? handled : undefined;
}

/** @throws RpcError `invalid_argument` if the metadata exceeds {@link maxMetadataBytes} */
export function assertMetadataSize({ byteLength }: Metadata): void {
  if (byteLength <= maxMetadataBytes) return;
  const text = `Metadata of ${byteLength} bytes: at most ${maxMetadataBytes} can be sent`;
  throw new RpcError("invalid_argument", text, { handled: "no" });
}
