/** Base64 (RFC 4648) for any runtime. Uses `Buffer` where it exists, which is many times as fast. */
declare function atob(base64: string): string;
declare function btoa(latin1: string): string;

interface BufferClass {
  from(text: string, encoding: "base64"): Uint8Array;
  from(buffer: ArrayBufferLike, offset: number, length: number): { toString(encoding: "base64"): string };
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
  if (!/^[\w+/-]*={0,2}$/.test(text) || (text.endsWith("=") ? text.length % 4 > 0 : text.length % 4 === 1)) return;
  const native = nodeBuffer()?.from(text, "base64");
  // A small `Buffer` shares its memory with unrelated data.
  if (native !== undefined) return new Uint8Array(native);
  const latin1 = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
  const bytes = new Uint8Array(latin1.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = latin1.charCodeAt(i);
  return bytes;
}
