import { type Code, codeToNumber } from "@pipit/core";
import { delimited, fieldsOf } from "./plain-fields.ts";

/*
 * `google.rpc.Status`, which carries typed error details. Encoded by hand, since every connection needs it:
 * { 1: code, 2: message, 3: repeated Any { 1: type_url, 2: value } }
 */

/** One error detail: an encoded message and its type. */
export interface StatusDetail {
  /** Full name of the message, such as `google.rpc.BadRequest`. */
  readonly type: string;
  readonly value: Uint8Array;
}

const typeUrlPrefix = "type.googleapis.com/";
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Maximum number of error details that are decoded from one `google.rpc.Status`. */
const maxDetails = 32;

export function encodeStatusDetails(code: Code, message: string, details: readonly StatusDetail[]): Uint8Array {
  const any = details.flatMap(({ type, value }) => {
    const detail = [...delimited(1, encoder.encode(typeUrlPrefix + type)), ...delimited(2, value)];
    return delimited(3, detail);
  });
  return Uint8Array.from([0x08, codeToNumber(code), ...delimited(2, encoder.encode(message)), ...any]);
}

/** Decodes the details of a status. Stops at malformed data instead of throwing, so that the error still arrives. */
export function decodeStatusDetails(bytes: Uint8Array): StatusDetail[] {
  const details: StatusDetail[] = [];
  for (const [number, value] of fieldsOf(bytes)) {
    if (number !== 3 || details.length === maxDetails) continue;
    const any = new Map(fieldsOf(value));
    const url = decoder.decode(any.get(1));
    details.push({ type: url.slice(url.lastIndexOf("/") + 1), value: any.get(2) ?? new Uint8Array() });
  }
  return details;
}
