/** Thrown for a file that cannot be used at all. The message says why in one line. */
export class UnusableFile extends Error {}

/** Formats text from a file for a message: shortened, and without terminal control characters. */
export function quote(text: string): string {
  const short = text.length > 60 ? `${text.slice(0, 60)}…` : text;
  return JSON.stringify(short).replace(/[\x7f-\x9f]/g, (c) => `\\u00${c.charCodeAt(0).toString(16)}`);
}
