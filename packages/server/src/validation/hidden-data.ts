/*
 * A reply schema's transform runs in the client, on what the server has sent. A transform that removes or masks a
 * secret therefore looks right in the client, while the secret crosses the network. This file detects the common cases.
 */
import { contentOf, type Fields, isDate, isObject, isOpaque, isPlainObject } from "./same-value.ts";
import { plainGraph } from "./sendable-part.ts";

/**
 * Finds data in a message that its schema's output lacks: a field that is gone, or a string that became shorter.
 * A value that the output has elsewhere was only renamed, reordered or trimmed, and does not count.
 *
 * @returns the name of the innermost field around the data, `""` if there is no such field, or undefined if nothing is hidden
 */
export function findHiddenField(sent: unknown, output: unknown): string | undefined {
  const visited = new Set<object>();
  let visible: ReadonlySet<unknown> | undefined;

  function search(value: unknown, result: unknown, field: string): string | undefined {
    if (!isObject(value) || ArrayBuffer.isView(value)) {
      if (!isRemovedOrShortened(value, result)) return undefined;
      visible ??= valuesIn(output);
      return visible.has(comparable(value)) ? undefined : field;
    }
    if (visited.has(value) || isConversion(value, result)) return undefined;
    visited.add(value);
    const results: Fields = isObject(result) ? contentOf(result) : {};
    const members = contentOf(value);
    const hasNames = isPlainObject(value);
    for (const key of Object.keys(members)) {
      const hidden = search(members[key], results[key], hasNames ? key : field);
      if (hidden !== undefined) return hidden;
    }
    return undefined;
  }
  return search(plainGraph(sent), output, "");
}

function isRemovedOrShortened(value: unknown, result: unknown): boolean {
  if (value === undefined || value === null || value === result || comparable(value) === "") return false;
  if (result === undefined) return true;
  return typeof value === "string" && typeof result === "string" && result.length < value.trim().length;
}

/** Whether an object became a value whose parts cannot be compared with its own, as when a `Date` becomes text. */
function isConversion(value: object, result: unknown): boolean {
  if (result === undefined) return false;
  if (isOpaque(result)) return true;
  if (isPlainObject(value)) return isObject(result) && isDate(result);
  return !Array.isArray(result) && !(result instanceof Map) && !Object.values(contentOf(value)).some(isPlainObject);
}

/** All values in a schema's output, at any depth, and all its keys, which a transform may have made from values. */
function valuesIn(output: unknown): ReadonlySet<unknown> {
  const values = new Set([comparable(output)]);
  for (const value of values) {
    if (!isObject(value)) continue;
    for (const member of Object.values(contentOf(value))) values.add(comparable(member));
    if (isPlainObject(value)) for (const key of Object.keys(value)) values.add(key);
  }
  return values;
}

/** A form of a value that survives trimming, decoding, and conversions between numbers, bigints and text. */
function comparable(value: unknown): unknown {
  if (ArrayBuffer.isView(value)) return `${value.byteLength} bytes`;
  if (typeof value === "number" || typeof value === "bigint") return String(value);
  return typeof value === "string" ? value.trim() : value;
}
