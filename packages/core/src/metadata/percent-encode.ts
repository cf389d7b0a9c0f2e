// Tested in test/integration/server/non-ascii-headers.test.ts and test/integration/forward/forward-metadata.test.ts.

/** Percent-encodes the UTF-8 of each character that is not printable ASCII. A `%` stays, as in a cookie or a URL. */
export function percentEncodeText(text: string): string {
  return text.toWellFormed().replace(/[^ -~]+/g, encodeURIComponent);
}

/**
 * Percent-encodes the bytes of a received header that are not printable ASCII. Node gives each byte as one character.
 * A value with a wider character comes from a runtime that decodes headers as UTF-8, as Cloudflare Workers do.
 */
export function percentEncodeHeader(value: string): string {
  if (/[\u0100-\uffff]/.test(value)) return percentEncodeText(value);
  return value.replace(/[^ -~]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`);
}
