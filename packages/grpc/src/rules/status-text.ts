/** Text that `grpc-message` carries unescaped: printable ASCII except `%`. */
const plain = /^[\x20-\x24\x26-\x7e]*$/;

/**
 * Percent-encodes `grpc-message`: `%` and each UTF-8 byte that is not printable ASCII become `%XX`. So do leading and
 * trailing spaces, since Node's HTTP/2 drops fields that have them.
 */
export function encodeStatusText(text: string): string {
  return text.toWellFormed().replace(/[^\x20-\x24\x26-\x7e]+|^ | $/g, encodeURIComponent);
}

/** Decodes `grpc-message`. Never fails: malformed escapes are left unchanged. */
export function decodeStatusText(text: string): string {
  if (plain.test(text)) return text;
  const bytes = text.replace(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return Buffer.from(bytes, "latin1").toString();
}
