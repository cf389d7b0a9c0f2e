import { type Handled, type IncomingCall, Metadata, type OutgoingCall, RpcError } from "@pipit/core";
import { isTraceparent } from "@pipit/connection/unstable";
import { fieldOf, isFieldValue } from "../http2/headers.ts";
import { fieldsToMetadata, metadataToFields } from "../rules/metadata.ts";

/*
 * What Pipit's calls have beyond gRPC's, as header fields that other peers ignore. They are sent only if they are not the default, so that
 * the header blocks of plain calls stay the same.
 */

const field = {
  attempt: "grpc-previous-rpc-attempts",
  traceparent: "traceparent",
  idempotencyKey: "pipit-key",
  retriesLent: "pipit-retries",
  retriesUsed: "pipit-retries-used",
  criticality: "pipit-criticality",
  /** Whether the handler of a failed call ran: a {@link Handled}, or `refused`. */
  handled: "pipit-handled",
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
    fields.push(field.idempotencyKey, idempotencyKey);
  }
  if (criticality !== 1) fields.push(field.criticality, String(criticality));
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
  if (retriesLent > 0) fields.push(field.retriesLent, String(retriesLent));
  return fields;
}

/** What the fields of a request say of its call. */
export type CallFields = Pick<
  IncomingCall,
  "metadata" | "attempt" | "traceparent" | "idempotencyKey" | "retriesLent" | "criticality"
>;

const plainCall: CallFields = {
  metadata: undefined,
  attempt: 1,
  traceparent: undefined,
  idempotencyKey: undefined,
  retriesLent: 0,
  criticality: 1,
};

export function readCallFields(fields: readonly string[]): CallFields {
  const metadata = fieldsToMetadata(fields);
  const isPlain = metadata === undefined && !fields.some((name) => name === field.attempt || name.startsWith("pipit-"));
  if (isPlain) return plainCall;
  const criticality = wholeNumber(fields, field.criticality, 1);
  const traceparent = metadata?.text(field.traceparent);
  if (traceparent !== undefined) metadata?.delete(field.traceparent);
  return {
    metadata: metadata?.size === 0 ? undefined : metadata,
    attempt: 1 + wholeNumber(fields, field.attempt, 0),
    traceparent: traceparent !== undefined && isTraceparent(traceparent) ? traceparent : undefined,
    idempotencyKey: fieldOf(fields, field.idempotencyKey),
    retriesLent: Math.min(wholeNumber(fields, field.retriesLent, 0), maxRetriesLent),
    criticality: criticality === 0 || criticality === 2 ? criticality : 1,
  };
}

/** More than a client would lend. */
const maxRetriesLent = 1000;

/** The trailers of a call that ended well. */
export function replyFields(trailers: Metadata | undefined, retriesUsed: number): readonly string[] {
  if (trailers === undefined && retriesUsed === 0) return noFields;
  const fields = metadataToFields(trailers);
  if (retriesUsed > 0) fields.push(field.retriesUsed, String(retriesUsed));
  return fields;
}

/**
 * The `grpc-message` for a path that no handler has. Clients take this exact text, with the path that they called, as
 * proof that nothing ran, so it must not change.
 */
export function noMethodText(path: string): string {
  return `No method ${path} here`;
}

/**
 * The trailers of a failed call, beside its status.
 *
 * @param isForPipit only Pipit clients learn that no handler ran. A third-party handler may pass the trailers of a
 *   nested call on as its own, and its caller would then repeat a call that has run.
 */
export function failureFields(
  error: RpcError,
  trailers: Metadata | undefined,
  retriesUsed: number,
  isRefused: boolean,
  isForPipit: boolean,
): string[] {
  const fields = [...replyFields(sendable(trailers), retriesUsed)];
  const handled = isRefused ? "refused" : (error.handled ?? "yes");
  if (isForPipit || (handled !== "refused" && handled !== "no")) fields.push(field.handled, handled);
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
  const handled = fieldOf(fields, field.handled);
  const pushback = fieldOf(fields, field.pushback);
  return {
    metadata: fieldsToMetadata(fields),
    retriesUsed: wholeNumber(fields, field.retriesUsed, 0),
    handled: handled === "yes" || handled === "no" || handled === "maybe" ? handled : undefined,
    isRefused: handled === "refused",
    retryAfterMs: pushback === undefined ? undefined : readPushback(pushback),
  };
}

/** By a number below 0, or anything else that is none, a server asks for no retry at all: longer than any call lasts. */
function readPushback(text: string): number {
  return /^\d{1,9}$/.test(text) ? Number(text) : Number.MAX_SAFE_INTEGER;
}

function wholeNumber(fields: readonly string[], name: string, otherwise: number): number {
  const text = fieldOf(fields, name);
  return text !== undefined && /^\d{1,9}$/.test(text) ? Number(text) : otherwise;
}
