import { assertMetadataSize } from "@pipit/connection/unstable";
import { Metadata, RpcError } from "@pipit/core";

/** Header names that HTTP/2, gRPC and Pipit reserve, and that cannot be used for metadata. */
const reserved = new RegExp(
  "^(?::|grpc-|pipit-)|^(?:content-type|te|host|accept-encoding|content-length|user-agent|" +
    "connection|proxy-connection|keep-alive|transfer-encoding|upgrade)$",
);

/** Name of the Dubbo Triple header that lists how other header names are capitalized. Hidden from received metadata. */
const spellings = "tri-header-convert";

/** The characters allowed in ASCII metadata values. */
const printable = /^[\x20-\x7e]*$/;

/**
 * Converts metadata to alternating header names and values. `-bin` values become base64; others must be ASCII.
 *
 * @throws RpcError `invalid_argument` for metadata that gRPC cannot carry
 */
export function metadataToFields(metadata: Metadata | undefined): string[] {
  const fields: string[] = [];
  if (metadata === undefined) return fields;
  assertMetadataSize(metadata);
  for (const [name, value] of metadata) {
    if (reserved.test(name)) throw refused(name, "the name is reserved by gRPC or HTTP");
    if (name.endsWith("-bin")) fields.push(name, toBase64(value));
    else if (typeof value !== "string") throw refused(name, "a binary value needs a name that ends in -bin");
    else if (!printable.test(value)) throw refused(name, "text beyond printable ASCII needs a name that ends in -bin");
    else fields.push(name, value.trim()); // HTTP/2 forbids surrounding spaces, and Node drops such fields
  }
  return fields;
}

/** Whether {@link metadataToFields} accepts this entry. */
export function isSendable(name: string, value: string): boolean {
  return !reserved.test(name) && (name.endsWith("-bin") || printable.test(value));
}

/** Extracts the metadata from header fields; undefined if there is none. */
export function fieldsToMetadata(fields: readonly string[]): Metadata | undefined {
  let metadata: Metadata | undefined;
  for (let i = 0; i < fields.length; i += 2) {
    const name = fields[i] as string;
    const value = fields[i + 1] as string;
    if (reserved.test(name) || name === spellings || !/^[a-z0-9_.-]{1,128}$/.test(name)) continue;
    // Dropped, as in grpc-js. Otherwise a server that forwards its metadata would fail to send it.
    if (!printable.test(value)) continue;
    metadata ??= new Metadata();
    if (name.endsWith("-bin")) {
      // The first of several values wins, whether they arrive in one field or in several.
      if (!metadata.has(name)) metadata.set(name, fromBase64(value));
    } else {
      // Repeated fields are equivalent to one field with comma-separated values.
      const before = metadata.text(name);
      metadata.set(name, before === undefined ? value : `${before},${value}`);
    }
  }
  return metadata;
}

/** Copies metadata for one call to modify, since calls with identical headers share the parsed metadata. */
export function ownCopy(metadata: Metadata | undefined): Metadata | undefined {
  return metadata && new Metadata(metadata);
}

export function toBase64(value: string | Uint8Array): string {
  const bytes =
    typeof value === "string" ? Buffer.from(value) : Buffer.from(value.buffer, value.byteOffset, value.length);
  return bytes.toString("base64").replace(/=+$/, "");
}

/** Decodes padded or unpadded base64. Of several comma-separated values, decodes the first. */
export function fromBase64(text: string): Uint8Array {
  const [first = ""] = text.split(",");
  return new Uint8Array(Buffer.from(first, "base64"));
}

function refused(name: string, why: string): RpcError {
  return new RpcError("invalid_argument", `Metadata "${name}" cannot be sent over gRPC: ${why}`, { handled: "no" });
}
