// Tested in packages/reply-stores/src/database/stored-schemas.test.ts.
import { loadBuiltin } from "@pipit/core/internal";

/** The functions of `node:zlib` that are used here. */
interface Zlib {
  deflateRawSync(text: string, options: { readonly level: number }): Buffer;
  inflateRawSync(bytes: Uint8Array, options: { readonly maxOutputLength: number }): Buffer;
}

/** The longest text that is inflated, in bytes. */
const maxOutputLength = 2 ** 24;

/** Compresses JSON text with raw deflate (RFC 1951), and returns base64. */
export function deflateJson(json: string): string {
  return zlib().deflateRawSync(json, { level: 9 }).toString("base64");
}

/** Reverses {@link deflateJson}, and parses the text. */
export function inflateJson(deflated: string): unknown {
  return JSON.parse(zlib().inflateRawSync(Buffer.from(deflated, "base64"), { maxOutputLength }).toString());
}

function zlib(): Zlib {
  return loadBuiltin("node:zlib") as Zlib;
}
