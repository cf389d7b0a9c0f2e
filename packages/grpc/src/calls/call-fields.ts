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
import { fieldOf, isFieldValue } from "../http2/headers.ts";
import { fieldsToMetadata, metadataToFields } from "../rules/metadata.ts";

/*
 * What Pipit's calls have beyond gRPC's, as header fields that other peers ignore. They are sent only if they are not the default, so that
 * the header blocks of plain calls stay the same.
 */

const field = {
  attempt: "grpc-previous-rpc-attempts",
  traceparent: "traceparent",
  /** Milliseconds to wait before a retry. */
  pushback: "grpc-retry-pushback-ms",
} as const;

/** How our clients call themselves. */
export const userAgent = "pipit";

/** Used by all calls that need no fields. */
export const noFields: readonly string[] = [];

/**
 * The fields that differ in each call, beside {@link commonFields}.
 *
 * @throws RpcError for metadata or a key that gRPC cannot carry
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
    // Keys are not escaped: an older server would store the escaped form, and a retry at a newer one would run again.
    assertFieldValue("The idempotency key", idempotencyKey);
    fields.push(PipitHeader.idempotencyKey, idempotencyKey);
  }
  if (criticality !== 1) fields.push(PipitHeader.criticality, String(criticality));
  return fields;
}

/** @throws RpcError `invalid_argument` if a header cannot carry the value unchanged */
export function assertFieldValue(what: string, value: string): void {
  if (isFieldValue(value)) return;
  const rule = "a header takes only Latin-1 characters, without line breaks or NUL";
  throw new RpcError("invalid_argument", `${what} cannot be sent over gRPC: ${rule}`, { handled: "no" });
}

/** The metadata beside the call's own trace context, since two would make both invalid. */
function withoutTraceparent(metadata: Metadata | undefined): Metadata | undefined {
  if (metadata?.has(field.traceparent) !== true) return metadata;
  const others = new Metadata(metadata);
  others.delete(field.traceparent);
  return others;
}

/** The fields that most calls of a method have in common: the time left, as text, and the retries lent to the server. */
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

/** The trailers of a call that ended well. */
export function replyFields(trailers: Metadata | undefined, retriesUsed: number): readonly string[] {
  if (trailers === undefined && retriesUsed === 0) return noFields;
  const fields = metadataToFields(trailers);
  if (retriesUsed > 0) fields.push(PipitHeader.retriesUsed, String(retriesUsed));
  return fields;
}

/**
 * The `grpc-message` for a path that no handler has. Clients take this exact text, with the path that they called, as
 * proof that nothing ran, so it must not change.
 */
export function noMethodText(path: string): string {
  return `No method ${path} here`;
}

/** The trailers of a failed call, other than its status. See {@link formatHandled} for `isForPipit`. */
export function failureFields(
  error: RpcError,
  trailers: Metadata | undefined,
  retriesUsed: number,
  isRefused: boolean,
  isForPipit: boolean,
): string[] {
  const fields = [...replyFields(sendable(trailers), retriesUsed)];
  const handled = formatHandled(error, isRefused, isForPipit);
  if (handled !== undefined) fields.push(PipitHeader.handled, handled);
  if (error.retryAfterMs !== undefined) fields.push(field.pushback, String(Math.ceil(error.retryAfterMs)));
  return fields;
}

/** The error must reach its caller, also if its trailers cannot. */
function sendable(trailers: Metadata | undefined): Metadata | undefined {
  try {
    metadataToFields(trailers);
    return trailers;
  } catch {
    return undefined;
  }
}

/** What the trailers of a call say, beside its status. */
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
