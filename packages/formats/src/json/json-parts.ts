/**
 * Writes JSON that has a long list as many short strings. One long string costs much more: V8 maps new memory pages for
 * each string over 128 KiB, and a single character beyond Latin-1 doubles its size and slows its conversion to UTF-8.
 */

/** A list whose text has more characters than this is split. With two bytes each, they take 128 KiB. */
export const maxListLength: number = 64 * 1024;

/** The approximate number of characters in each part of a list. */
const partLength = 8192;

/** An object with more keys, such as a record by id, is faster to write whole. */
const maxKeys = 64;

/**
 * Returns strings whose concatenation is `JSON.stringify(json)`. None ends inside a character.
 *
 * @param lengths the long lists in `json` and the objects around them, with the approximate length of each one's text
 */
export function stringifyInParts(json: unknown, lengths: ReadonlyMap<unknown, number>): string[] {
  const length = lengths.get(json);
  if (length !== undefined) {
    if (Array.isArray(json)) return listParts(json, length);
    if (Object.keys(json as object).length <= maxKeys) return objectParts(json as object, lengths);
  }
  const text = JSON.stringify(json) as string | undefined;
  return text === undefined ? [] : [text];
}

function listParts(items: readonly unknown[], length: number): string[] {
  const itemsPerPart = Math.ceil((items.length * partLength) / length);
  const parts = ["["];
  for (let i = 0; i < items.length; i += itemsPerPart) {
    if (i > 0) parts.push(",");
    // `items.slice` may be overridden, and skips the items of a Proxy that has no `has` trap.
    const part: unknown[] = [];
    for (let k = i; k < i + itemsPerPart && k < items.length; k++) part.push(items[k]);
    parts.push(JSON.stringify(part).slice(1, -1));
  }
  parts.push("]");
  return parts;
}

function objectParts(object: object, lengths: ReadonlyMap<unknown, number>): string[] {
  const parts = ["{"];
  for (const key of Object.keys(object)) {
    const member = stringifyInParts((object as Record<string, unknown>)[key], lengths);
    // JSON omits a member that is `undefined`.
    if (member.length === 0) continue;
    parts.push(`${parts.length > 1 ? "," : ""}${JSON.stringify(key)}:`);
    for (const part of member) parts.push(part);
  }
  parts.push("}");
  return parts;
}
