import { type Handled, Metadata, type OutgoingCall, RpcError } from "@pipit/core";
import {
  type CallHeaders,
  formatHandled,
  parseCount,
  parseCriticality,
  parseHandled,
  parseRetryBudget,
  parseTraceparent,
  PipitHeader,
} from "@pipit/connection/unstable";
import { isFieldValue } from "../http2/headers.ts";
import { fieldOf } from "../rules/header-fields.ts";
import { fieldsToMetadata, metadataToFields } from "../rules/metadata.ts";

/*
 * Maps Pipit's call fields to gRPC headers and trailers, which third-party peers ignore. Default values are omitted, so
 * that plain calls have identical header blocks.
 */

const field = {
  attempt: "grpc-previous-rpc-attempts",
  traceparent: "traceparent",
  /** Milliseconds to wait before a retry. */
  pushback: "grpc-retry-pushback-ms",
} as const;

/** The `user-agent` of Pipit clients. */
export const userAgent = "pipit";

/** The shared empty list, for calls without extra header fields. */
export const noFields: readonly string[] = [];

/**
 * Builds the request headers that vary per call: metadata, attempt, trace context, idempotency key and criticality.
 *
 * @throws RpcError if gRPC cannot carry the metadata or the idempotency key
 */
export function requestFields(call: OutgoingCall): readonly string[] {
  const { metadata, attempt, traceparent, idempotencyKey, criticality } = call;
  const isPlain = metadata === undefined && traceparent === undefined && idempotencyKey === undefined;
  return isPlain && attempt === 1 && criticality === 1 ? noFields : unusualFields(call);
}

function unusualFields(call: OutgoingCall): readonly string[] {
  const { metadata, attempt, idempotencyKey, criticality } = call;
  // A malformed trace context counts as absent.
  const traceparent = isFieldValue(call.traceparent ?? "") ? call.traceparent : undefined;
  const fields = metadataToFields(traceparent === undefined ? metadata : withoutTraceparent(metadata));
  if (attempt > 1) fields.push(field.attempt, String(attempt - 1));
  if (traceparent !== undefined) fields.push(field.traceparent, traceparent);
  if (idempotencyKey !== undefined) {
    // Keys are not escaped: an older server would store the escaped form, so a retry at a newer server would run again.
    assertFieldValue("The idempotency key", idempotencyKey);
    fields.push(PipitHeader.idempotencyKey, idempotencyKey);
  }
  if (criticality !== 1) fields.push(PipitHeader.criticality, String(criticality));
  return fields;
}

/** Validates a header value. @throws RpcError `invalid_argument` if a header cannot carry the value unchanged */
export function assertFieldValue(what: string, value: string): void {
  if (isFieldValue(value)) return;
  const rule = "a header takes only Latin-1 characters, without line breaks or NUL";
  throw new RpcError("invalid_argument", `${what} cannot be sent over gRPC: ${rule}`, { handled: "no" });
}

/** Removes `traceparent` from the metadata, since a second trace context would invalidate both. */
function withoutTraceparent(metadata: Metadata | undefined): Metadata | undefined {
  if (metadata?.has(field.traceparent) !== true) return metadata;
  const others = new Metadata(metadata);
  others.delete(field.traceparent);
  return others;
}

/** The request headers that most calls of a method share: the timeout and the retry budget. */
export function commonFields(timeout: string | undefined, retriesLent: number): readonly string[] {
  const fields = timeout === undefined ? [] : ["grpc-timeout", timeout];
  if (retriesLent > 0) fields.push(PipitHeader.retryBudget, String(retriesLent));
  return fields;
}

const plainCall: CallHeaders = {
  metadata: undefined,
  attempt: 1,
  traceparent: undefined,
  idempotencyKey: undefined,
  retriesLent: 0,
  criticality: 1,
};

export function readCallFields(fields: readonly string[]): CallHeaders {
  const metadata = fieldsToMetadata(fields);
  const isPlain = metadata === undefined && !fields.some((name) => name === field.attempt || name.startsWith("pipit-"));
  if (isPlain) return plainCall;
  const traceparent = metadata?.text(field.traceparent);
  if (traceparent !== undefined) metadata?.delete(field.traceparent);
  return {
    metadata: metadata?.size === 0 ? undefined : metadata,
    attempt: 1 + parseCount(fieldOf(fields, field.attempt), 0),
    traceparent: parseTraceparent(traceparent),
    idempotencyKey: fieldOf(fields, PipitHeader.idempotencyKey),
    retriesLent: parseRetryBudget(fieldOf(fields, PipitHeader.retryBudget)),
    criticality: parseCriticality(fieldOf(fields, PipitHeader.criticality)),
  };
}

/** The trailers of a successful call, other than its status. */
export function replyFields(trailers: Metadata | undefined, retriesUsed: number): readonly string[] {
  if (trailers === undefined && retriesUsed === 0) return noFields;
  const fields = metadataToFields(trailers);
  if (retriesUsed > 0) fields.push(PipitHeader.retriesUsed, String(retriesUsed));
  return fields;
}

/**
 * The `grpc-message` for an unknown method. Clients treat this exact text, with the path that they called, as proof
 * that no handler ran, so it must not change.
 */
export function noMethodText(path: string): string {
  return `No method ${path} here`;
}

/** Builds a failed call's trailers other than the status: metadata, retries used, pushback, and if the handler ran. */
export function failureFields(
  error: RpcError,
  trailers: Metadata | undefined,
  retriesUsed: number,
  isRefused: boolean,
  isPipitClient: boolean,
): string[] {
  const fields = [...replyFields(sendable(trailers), retriesUsed)];
  const handled = formatHandled(error, isRefused, isPipitClient);
  if (handled !== undefined) fields.push(PipitHeader.handled, handled);
  if (error.retryAfterMs !== undefined) fields.push(field.pushback, String(Math.ceil(error.retryAfterMs)));
  return fields;
}

/** Returns the trailers if gRPC can carry them, else undefined, so that the call's error still reaches the caller. */
function sendable(trailers: Metadata | undefined): Metadata | undefined {
  try {
    metadataToFields(trailers);
    return trailers;
  } catch {
    return undefined;
  }
}

/** The parsed trailers of a call, other than its status. */
export interface EndFields {
  readonly metadata: Metadata | undefined;
  readonly retriesUsed: number;
  readonly handled: Handled | undefined;
  readonly isRefused: boolean;
  readonly retryAfterMs: number | undefined;
}

export function readEndFields(fields: readonly string[]): EndFields {
  const handled = fieldOf(fields, PipitHeader.handled);
  const pushback = fieldOf(fields, field.pushback);
  return {
    metadata: fieldsToMetadata(fields),
    retriesUsed: parseCount(fieldOf(fields, PipitHeader.retriesUsed), 0),
    handled: parseHandled(handled),
    isRefused: handled === "refused",
    // A negative or malformed pushback forbids retries (gRFC A6), so it becomes longer than any call.
    retryAfterMs: pushback === undefined ? undefined : parseCount(pushback, Number.MAX_SAFE_INTEGER),
  };
}
