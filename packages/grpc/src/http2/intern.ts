/** Sensitive header fields, which intermediaries must never index (RFC 7541, section 7.1.3). */
export const sensitiveNames: ReadonlySet<string> = new Set([
  "authorization",
  "proxy-authorization",
  "cookie",
  "set-cookie",
]);

const maxTexts = 1000;
const maxTextLength = 64;
const texts = new Map<string, string>();

/** Interns a string, since the HPACK tables of most connections hold the same strings. Never pass secrets. */
export function intern(text: string): string {
  const known = texts.get(text);
  if (known !== undefined || text.length > maxTextLength) return known ?? text;
  if (texts.size >= maxTexts) texts.clear();
  texts.set(text, text);
  return text;
}
