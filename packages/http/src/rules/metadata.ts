import { fromBase64, toUnpaddedBase64 } from "@pipit/codec/internal";
import { Metadata, RpcError } from "@pipit/core";
import { eachValue, lowerCaseName } from "@pipit/core/internal";
import { isProtocolHeader, trailerPrefix } from "./headers.ts";

/* Metadata for clients that use `fetch`, which validates headers itself. On Node.js, gRPC's rules apply. */

/**
 * Appends metadata to the headers of a request. Values with a `-bin` name become base64.
 *
 * @param isFromHeaders whether the values were in headers before, so that they may have Latin-1 characters
 * @throws RpcError `invalid_argument` for bytes or non-ASCII text whose name lacks the suffix
 */
export function appendMetadata(
  headers: { append(name: string, value: string): void },
  metadata: Metadata,
  isFromHeaders?: boolean,
): void {
  for (const [name, value] of eachValue(metadata)) {
    const isText = typeof value === "string";
    if (name.endsWith("-bin")) headers.append(name, toUnpaddedBase64(isText ? new TextEncoder().encode(value) : value));
    else if (isText && (isFromHeaders || !/[^ -~]/.test(value))) headers.append(name, value);
    else {
      const text = `Metadata "${name}" is not printable ASCII, so its name must end in -bin`;
      throw new RpcError("invalid_argument", text, { handled: "no" });
    }
  }
}

/** Extracts the metadata from alternating lower-case header names and values. */
export function metadataOf(fields: readonly string[]): Metadata {
  const metadata = new Metadata();
  for (let i = 0; i < fields.length; i += 2) {
    const name = fields[i] as string;
    const value = fields[i + 1] as string;
    if (lowerCaseName(name) !== name || isProtocolHeader(name) || /^(pipit-|grpc-|content-(type|length)$)/.test(name))
      continue;
    if (!name.endsWith("-bin")) metadata.append(name, value);
    else for (const part of value.split(",")) metadata.append(name, fromBase64(part.trim()) ?? new Uint8Array());
  }
  return metadata;
}

/** Splits the header fields of a unary response into headers and trailers, whose prefix it removes. */
export function splitTrailers(fields: readonly string[]): { headers: string[]; trailers: string[] } {
  const headers: string[] = [];
  const trailers: string[] = [];
  for (let i = 0; i < fields.length; i += 2) {
    const name = fields[i] as string;
    const value = fields[i + 1] as string;
    if (name.startsWith(trailerPrefix)) trailers.push(name.slice(trailerPrefix.length), value);
    else headers.push(name, value);
  }
  return { headers, trailers };
}
