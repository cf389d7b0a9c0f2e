/** Base64 (RFC 4648) for any runtime. Uses `Buffer` where it exists, which is many times as fast. */
declare function atob(base64: string): string;
declare function btoa(latin1: string): string;

interface BufferClass {
  from(
    buffer: ArrayBufferLike,
    offset?: number,
    length?: number,
  ): { toString(encoding: "base64"): string; write(text: string, encoding: "base64"): number };
}

const nodeBuffer = (): BufferClass | undefined => (globalThis as { readonly Buffer?: BufferClass }).Buffer;

/** Encodes bytes in the standard alphabet, with padding. */
export function toBase64({ buffer, byteOffset, byteLength }: ArrayBufferView): string {
  const native = nodeBuffer()?.from(buffer, byteOffset, byteLength).toString("base64");
  if (native !== undefined) return native;
  const bytes = new Uint8Array(buffer, byteOffset, byteLength);
  let latin1 = "";
  // Engines limit the number of arguments.
  for (let i = 0; i < byteLength; i += 8192) latin1 += String.fromCharCode(...bytes.subarray(i, i + 8192));
  return btoa(latin1);
}

/** Encodes bytes in the standard alphabet, without padding, as in the `-bin` headers of gRPC and Connect. */
export function toUnpaddedBase64(bytes: ArrayBufferView): string {
  return toBase64(bytes).replace(/==?$/, "");
}

/** Decodes the standard or the URL-safe alphabet, with or without padding. Returns `undefined` for invalid text. */
export function fromBase64(text: string): Uint8Array | undefined {
  const digits = text.length - (text.endsWith("==") ? 2 : text.endsWith("=") ? 1 : 0);
  // `Buffer` reads only the low byte of a character. V8 knows without a search that Latin-1 text has no higher one.
  if ((digits < text.length ? text.length % 4 > 0 : digits % 4 === 1) || /[\u0100-\uffff]/.test(text)) return;
  const bytes = new Uint8Array((digits * 3) >>> 2);
  try {
    // A decoder throws on a character that is no digit, or skips it and gives fewer bytes. A search for one is slow.
    return decodeInto(bytes, text) === bytes.length ? bytes : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the number of decoded bytes. */
function decodeInto(bytes: Uint8Array, text: string): number {
  const size = nodeBuffer()?.from(bytes.buffer).write(text, "base64");
  if (size !== undefined) return size;
  const latin1 = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
  for (let i = 0; i < bytes.length; i++) bytes[i] = latin1.charCodeAt(i);
  return latin1.length;
}
