import { assertMetadataSize } from "@pipit/connection/unstable";
import { Metadata, RpcError } from "@pipit/core";

/** Names that HTTP/2, gRPC and we ourselves use, and that are no metadata. */
const reserved =
  /^(?::|grpc-|pipit-)|^(?:content-type|te|host|accept-encoding|content-length|user-agent|connection|proxy-connection|keep-alive|transfer-encoding|upgrade)$/;

/** Tells how Dubbo spells the names of the others. `@pipit/dubbo` sends it with metadata, but it is none for those who get it. */
const spellings = "tri-header-convert";

/** What a header value may have. */
const printable = /^[\x20-\x7e]*$/;

/**
 * Metadata as header fields: names and values by turns. Names that end in `-bin` have bytes, sent as base64; all others printable ASCII.
 *
 * @throws RpcError `invalid_argument` for metadata that gRPC cannot carry
 */
export function metadataToFields(metadata: Metadata | undefined): string[] {
  const fields: string[] = [];
  if (metadata === undefined) return fields;
  assertMetadataSize(metadata);
  for (const [name, value] of metadata) {
    if (reserved.test(name)) throw refused(name, "gRPC and HTTP use this name themselves");
    if (name.endsWith("-bin")) fields.push(name, toBase64(value));
    else if (typeof value !== "string") throw refused(name, "bytes need a name that ends in -bin");
    else if (!printable.test(value)) throw refused(name, "text beyond printable ASCII needs a name that ends in -bin");
    else fields.push(name, value.trim()); // HTTP/2 allows no spaces around a value, and Node drops such fields
  }
  return fields;
}

/** Whether {@link metadataToFields} accepts this entry. */
export function isSendable(name: string, value: string): boolean {
  return !reserved.test(name) && (name.endsWith("-bin") || printable.test(value));
}

/** Metadata among header fields; undefined if there is none. */
export function fieldsToMetadata(fields: readonly string[]): Metadata | undefined {
  let metadata: Metadata | undefined;
  for (let i = 0; i < fields.length; i += 2) {
    const name = fields[i] as string;
    const value = fields[i + 1] as string;
    if (reserved.test(name) || name === spellings || !/^[a-z0-9_.-]{1,128}$/.test(name)) continue;
    // As grpc-js does. Else a server that passes its metadata on, to a call or in its reply, could not send them.
    if (!printable.test(value)) continue;
    metadata ??= new Metadata();
    if (name.endsWith("-bin")) {
      // Of several values the first one counts, whether they come in one field or in several.
      if (!metadata.has(name)) metadata.set(name, fromBase64(value));
    } else {
      // Several fields of one name are the same as one with all values.
      const before = metadata.text(name);
      metadata.set(name, before === undefined ? value : `${before},${value}`);
    }
  }
  return metadata;
}

/** For one call, which may change them. What was read from a header belongs to all calls with an equal one. */
export function ownCopy(metadata: Metadata | undefined): Metadata | undefined {
  return metadata && new Metadata(metadata);
}

export function toBase64(value: string | Uint8Array): string {
  const bytes =
    typeof value === "string" ? Buffer.from(value) : Buffer.from(value.buffer, value.byteOffset, value.length);
  return bytes.toString("base64").replace(/=+$/, "");
}

/** Accepts padded and unpadded base64. Of several values, joined by commas, it takes the first. */
export function fromBase64(text: string): Uint8Array {
  const [first = ""] = text.split(",");
  return new Uint8Array(Buffer.from(first, "base64"));
}

function refused(name: string, why: string): RpcError {
  return new RpcError("invalid_argument", `Metadata "${name}" cannot be sent over gRPC: ${why}`, { handled: "no" });
}
