import { Writer } from "@pipit/codec";
import { appendBytes, copyBytes } from "@pipit/codec/internal";
import type { ErrorDetail, RpcError } from "@pipit/core";

/*
 * Error details on protocols other than gRPC. Each detail is its type URL in UTF-8 and its value, both after their
 * length as a little-endian u32.
 */

/** The largest encoded details, in bytes. Larger ones are not sent, and are ignored if received. */
const maxDetailsBytes = 64 * 1024;

/** An error's well-formed details. Programs may have given their errors a `details` property for another purpose. */
export function detailsOf({ details }: RpcError): ErrorDetail[] {
  const all = Array.isArray(details) ? (details as (Partial<ErrorDetail> | undefined)[]) : [];
  return all.filter((one): one is ErrorDetail => typeof one?.typeUrl === "string" && one.value instanceof Uint8Array);
}

/** Encodes error details; undefined if there are none, or they are too large. */
export function encodeDetails(details: readonly ErrorDetail[]): Uint8Array | undefined {
  if (details.length === 0) return undefined;
  const writer = new Writer(256);
  for (const part of details.flatMap(({ typeUrl, value }) => [new TextEncoder().encode(typeUrl), value])) {
    writer.reserve(4);
    writer.view.setUint32(writer.pos, part.length, true);
    writer.pos += 4;
    appendBytes(writer, part);
  }
  return writer.pos > maxDetailsBytes ? undefined : writer.take();
}

/** Decodes error details. Stops at malformed data instead of throwing, so that the error still arrives. */
export function decodeDetails(bytes: unknown): ErrorDetail[] | undefined {
  if (!(bytes instanceof Uint8Array) || bytes.length > maxDetailsBytes) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const details: ErrorDetail[] = [];
  let typeUrl: string | undefined;
  for (let pos = 4; pos <= bytes.length;) {
    const length = view.getUint32(pos - 4, true);
    if (length > bytes.length - pos) break;
    if (typeUrl !== undefined) details.push({ typeUrl, value: copyBytes(bytes, pos, length) });
    typeUrl = typeUrl === undefined ? new TextDecoder().decode(bytes.subarray(pos, pos + length)) : undefined;
    pos += length + 4;
  }
  return details;
}
