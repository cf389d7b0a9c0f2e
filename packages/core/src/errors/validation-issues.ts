/*
 * The issues of an invalid request travel as the error detail `google.rpc.BadRequest`, which gRPC's and Connect's
 * clients in other languages also read: https://cloud.google.com/apis/design/errors#error_details
 */
import type { StandardIssue } from "@pipit/codec";
import { concatBytes, issuePath, pathKeys } from "@pipit/codec/internal";
import { type ErrorDetail, isRpcError, messageOf } from "./rpc-error.ts";

/** One reason why a request is invalid. */
export interface ValidationIssue {
  /** The keys that lead to the invalid value, such as `["lines", 0, "price"]`. Empty for the request as a whole. */
  readonly path: readonly (string | number)[];
  readonly message: string;
}

/** How many issues an error reports, in its message and as data. */
export const maxIssues = 8;
/** Longer messages are truncated, since a validator may quote the value. */
const maxMessageLength = 200;
/** Leaves room for the error's message in gRPC's trailers, which many clients limit to 8 KiB. */
const maxDetailBytes = 2560;
/** How many issues are read from the detail of another server. */
const maxViolations = 1024;

const typeUrl = "type.googleapis.com/google.rpc.BadRequest";

/**
 * Returns the validation issues that a server sent with an error: at most eight from a Pipit server, or the field
 * violations of another server's `google.rpc.BadRequest`. Returns an empty array for any other value. Never throws.
 *
 * @example
 * for (const { path, message } of issuesOf(error)) form.setError(path.join("."), { message });
 */
export function issuesOf(error: unknown): ValidationIssue[] {
  const details: unknown = isRpcError(error) ? error.details : undefined;
  return (Array.isArray(details) ? (details as ErrorDetail[]) : [])
    .flatMap((detail) => badRequestOf(detail)?.fieldViolations ?? [])
    .map(({ field, description }) => ({ path: pathKeys(`.${field}`) as (string | number)[], message: description }));
}

/** A `google.rpc.BadRequest` as ProtoJSON, with the fields that Pipit uses. */
interface BadRequest {
  readonly fieldViolations: readonly { readonly field: string; readonly description: string }[];
}

/** Decodes an error detail; undefined if it is of another type. */
export function badRequestOf(detail: ErrorDetail | undefined): BadRequest | undefined {
  if (detail?.typeUrl !== typeUrl || !(detail.value instanceof Uint8Array)) return undefined;
  const text = (bytes: Uint8Array, number: number): string => new TextDecoder().decode(readFields(bytes, number).pop());
  const violations = readFields(detail.value, 1).slice(0, maxViolations);
  return { fieldViolations: violations.map((one) => ({ field: text(one, 1), description: text(one, 2) })) };
}

/** Encodes the first issues of a request as an error detail of bounded size. */
export function issuesDetail(issues: readonly StandardIssue[]): ErrorDetail {
  let value: Uint8Array = new Uint8Array(0);
  for (const issue of issues.slice(0, maxIssues)) {
    const field = issuePath(issue).replace(/^\$\.?/, "");
    const message = messageOf(issue.message);
    const description = message.length > maxMessageLength ? `${message.slice(0, maxMessageLength)}…` : message;
    const violation = writeField(1, concatBytes(writeText(1, field), writeText(2, description)));
    if (value.length + violation.length <= maxDetailBytes) value = concatBytes(value, violation);
  }
  return { typeUrl, value };
}

function writeText(number: number, text: string): Uint8Array {
  return writeField(number, new TextEncoder().encode(text));
}

/** Encodes a length-delimited Protobuf field with a number below 16. */
function writeField(number: number, value: Uint8Array): Uint8Array {
  const prefix = [(number << 3) | 2];
  let { length } = value;
  for (; length > 127; length >>>= 7) prefix.push((length & 127) | 128);
  return concatBytes(Uint8Array.of(...prefix, length), value);
}

/** The values of one field of a Protobuf message. Stops at a field that is not length-delimited, or is truncated. */
function readFields(bytes: Uint8Array, number: number): Uint8Array[] {
  const values: Uint8Array[] = [];
  for (let pos = 0; pos < bytes.length; ) {
    const tag = bytes[pos++] as number;
    let length = 0;
    for (let scale = 1, byte = 128; byte > 127; scale *= 128) length += ((byte = bytes[pos++] ?? 0) & 127) * scale;
    if ((tag & 0x87) !== 2 || !(pos + length <= bytes.length)) break;
    if (tag >> 3 === number) values.push(bytes.subarray(pos, pos + length));
    pos += length;
  }
  return values;
}
