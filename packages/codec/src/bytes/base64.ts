/** Base64 (RFC 4648). React Native lacks the base64 methods of `Uint8Array`, so there the slower `atob` and `btoa` serve. */
declare function atob(base64: string): string;
declare function btoa(latin1: string): string;

/** Encodes bytes in the standard alphabet, with padding. */
export function toBase64({ buffer, byteOffset, byteLength }: ArrayBufferView): string {
  const bytes = new Uint8Array(buffer, byteOffset, byteLength);
  if (bytes.toBase64 !== undefined) return bytes.toBase64();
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
  if (digits < text.length ? text.length % 4 > 0 : digits % 4 === 1) return undefined;
  const bytes = new Uint8Array((digits * 3) >>> 2);
  try {
    // A decoder throws on a character that is no digit, but skips white space, and then gives fewer bytes.
    return decodeInto(bytes, text) === bytes.length ? bytes : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the number of decoded bytes. */
function decodeInto(bytes: Uint8Array, text: string): number {
  const alphabet = text.includes("-") || text.includes("_") ? "base64url" : "base64";
  if (bytes.setFromBase64 !== undefined) return bytes.setFromBase64(text, { alphabet }).written;
  const latin1 = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
  for (let i = 0; i < bytes.length; i++) bytes[i] = latin1.charCodeAt(i);
  return latin1.length;
}
