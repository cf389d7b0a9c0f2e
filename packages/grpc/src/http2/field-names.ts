/** Sensitive header fields, which intermediaries must never index (RFC 7541, section 7.1.3). */
export const sensitiveNames: ReadonlySet<string> = new Set([
  "authorization",
  "proxy-authorization",
  "cookie",
  "set-cookie",
]);

/** Connection-specific header fields, which HTTP/2 forbids (RFC 9113, section 8.2.2). */
export const connectionNames: ReadonlySet<string> = new Set([
  "connection",
  "proxy-connection",
  "keep-alive",
  "transfer-encoding",
  "upgrade",
]);

/** Matches the name of a regular header field. */
export const fieldName: RegExp = /^[!#$%&'*+.^_`|~0-9a-z-]+$/;
