/** What `grpc-message` may have as it is: printable ASCII except `%`. */
const plain = /^[\x20-\x24\x26-\x7e]*$/;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/**
 * Encodes the text of `grpc-message`: each byte of its UTF-8 that is not printable ASCII, and `%`, becomes `%XX`. So does a space at either end,
 * since Node's HTTP/2 drops fields that have one.
 */
export function encodeStatusText(text: string): string {
  if (plain.test(text)) return text.replaceAll(/^ | $/g, "%20");
  let encoded = "";
  for (const byte of encoder.encode(text)) {
    const isPlain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25;
    encoded += isPlain ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }
  return encoded.replaceAll(/^ | $/g, "%20");
}

/** Decodes `grpc-message`. Never fails: what is malformed stays as it is. */
export function decodeStatusText(text: string): string {
  if (plain.test(text)) return text;
  const bytes: number[] = [];
  for (let i = 0; i < text.length; i++) {
    const hex = text[i] === "%" ? text.slice(i + 1, i + 3) : "";
    if (/^[0-9a-fA-F]{2}$/.test(hex)) {
      bytes.push(Number.parseInt(hex, 16));
      i += 2;
    } else bytes.push(text.charCodeAt(i));
  }
  return decoder.decode(Uint8Array.from(bytes));
}
