/** Text that `grpc-message` carries unescaped: printable ASCII except `%`. */
const plain = /^[\x20-\x24\x26-\x7e]*$/;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/**
 * Percent-encodes `grpc-message`: `%` and each UTF-8 byte that is not printable ASCII become `%XX`. So do leading and
 * trailing spaces, since Node's HTTP/2 drops fields that have them.
 */
export function encodeStatusText(text: string): string {
  if (plain.test(text)) return text.replaceAll(/^ | $/g, "%20");
  let encoded = "";
  for (const byte of encoder.encode(text)) {
    const isVerbatim = byte >= 0x20 && byte <= 0x7e && byte !== 0x25;
    encoded += isVerbatim ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }
  return encoded.replaceAll(/^ | $/g, "%20");
}

/** Decodes `grpc-message`. Never fails: malformed escapes are left unchanged. */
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
