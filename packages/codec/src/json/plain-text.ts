/**
 * Writes plain data as JSON without rebuilding it. Plain data is text, finite numbers, booleans, dates and `null`, in
 * arrays and object literals. Any other value is left to the codec, which writes the same text for plain data.
 */
import { isoText } from "./iso-text.ts";
import { graphOf, type JsonCodec } from "./json-codec.ts";
import { plainKindOf } from "./plain-kind.ts";
import { jsonVariants, keepsUndefined, typedMark } from "./typed-json.ts";

type Members = Record<string, unknown>;

/** Deeper values are left to the codec, which reports cycles. */
const maxDepth = 32;

/**
 * Returns one of the JSON codecs of a message type, with a `stringify` that is faster for plain data. It is separate from
 * {@link jsonVariants}, so that pages do not download it.
 */
export function withFastStringify(source: unknown, variant: "typed" | "plain"): JsonCodec {
  const codec = jsonVariants(source)[variant];
  if (graphOf(source).schema !== "any") return codec;
  const stringify = (message: unknown): string => {
    if (keepsUndefined(message)) return codec.stringify(message);
    return plainText(message, variant === "typed") ?? codec.stringify(message);
  };
  return { ...codec, stringify };
}

/**
 * Returns the JSON text of plain data, or undefined for any other value.
 *
 * @param isTyped whether dates get tags
 */
export function plainText(value: unknown, isTyped: boolean): string | undefined {
  try {
    const json = convertDates(value, isTyped, maxDepth);
    if (json === undefined) return undefined;
    const hasTags = isTyped && json !== value;
    return (hasTags ? typedMark : "") + JSON.stringify(json);
  } catch {
    // A getter has thrown, or a date is invalid. The codec reports that with its path.
    return undefined;
  }
}

/** Copies only the arrays and objects that have a date at some depth. Returns undefined unless `value` is plain data. */
function convertDates(value: unknown, isTyped: boolean, depthLeft: number): unknown {
  if (typeof value === "string" || typeof value === "boolean" || value === null) return value;
  if (typeof value !== "object") return Number.isFinite(value) ? value : undefined;
  const kind = plainKindOf(value);
  if (kind === "date") {
    const $date = isoText(Date.prototype.getTime.call(value));
    return isTyped ? { $date } : $date;
  }
  if (kind === undefined || depthLeft === 0) return undefined;
  if (kind === "array") return convertItems(value as unknown[], isTyped, depthLeft - 1);
  return convertMembers(value as Members, isTyped, depthLeft - 1);
}

function convertItems(items: unknown[], isTyped: boolean, depthLeft: number): unknown[] | undefined {
  let result = items;
  for (let i = 0; i < items.length; i++) {
    const item = items[i];
    const json = convertDates(item, isTyped, depthLeft);
    if (json === undefined) return undefined;
    if (json === item) continue;
    if (result === items) result = [...items];
    result[i] = json;
  }
  return result;
}

function convertMembers(members: Members, isTyped: boolean, depthLeft: number): Members | undefined {
  let result = members;
  for (const key in members) {
    // In a `for … in` loop, V8 optimizes this test away, but not `Object.hasOwn`.
    if (!Object.prototype.hasOwnProperty.call(members, key)) continue;
    // The object may look like a tag, which the codec escapes.
    if (key[0] === "$") return undefined;
    const member = members[key];
    if (typeof member === "string" || member === null || member === undefined) continue;
    const json = convertDates(member, isTyped, depthLeft);
    if (json === undefined) return undefined;
    if (json === member) continue;
    if (result === members) result = { ...members };
    // The property is the copy's own, so even `__proto__` can be assigned.
    result[key] = json;
  }
  return result;
}
