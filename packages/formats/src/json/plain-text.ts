/**
 * Writes plain data as JSON without rebuilding it. Plain data is text, finite numbers, booleans, dates and `null`, in
 * arrays and object literals. Any other value is left to the codec, which writes the same text for plain data.
 */
import { keepsUndefined } from "@pipit/codec/internal";
import { isoText } from "./iso-text.ts";
import { graphOf, type JsonCodec } from "./json-codec.ts";
import { maxListLength, stringifyInParts } from "./json-parts.ts";
import { jsonVariants, typedMark } from "./typed-json.ts";

type Members = Record<string, unknown>;

/** Deeper values are left to the codec, which reports cycles. */
const maxDepth = 32;

/** A JSON codec whose `stringify` may return a long text in parts. A {@link typedMark} is then a part of its own. */
export interface FastJsonCodec extends Omit<JsonCodec, "stringify"> {
  stringify(value: unknown): string | string[];
}

/** The state of one walk through a message. */
interface Walk {
  /** Whether dates get tags. */
  readonly isTyped: boolean;
  /** A lower bound of the length of the text so far. */
  length: number;
  /** The long lists so far and the objects around them, as {@link stringifyInParts} takes them. */
  lengths: Map<unknown, number> | undefined;
}

/**
 * Returns one of the JSON codecs of a message type, with a `stringify` that is faster for plain data. It is separate from
 * {@link jsonVariants}, so that pages do not download it.
 */
export function withFastStringify(source: unknown, variant: "typed" | "plain"): FastJsonCodec {
  const codec = jsonVariants(source)[variant];
  if (graphOf(source).schema !== "any") return codec;
  const stringify = (message: unknown): string | string[] => {
    if (keepsUndefined(message)) return codec.stringify(message);
    return plainText(message, variant === "typed") ?? codec.stringify(message);
  };
  return { ...codec, stringify };
}

/**
 * Returns the JSON text of plain data, in parts if it has a long list. Returns undefined for any other value.
 *
 * @param isTyped whether dates get tags
 */
export function plainText(value: unknown, isTyped: boolean): string | string[] | undefined {
  try {
    const walk: Walk = { isTyped, length: 0, lengths: undefined };
    const json = convertDates(value, walk, maxDepth);
    if (json === undefined) return undefined;
    const hasTags = isTyped && json !== value;
    if (walk.lengths === undefined) return (hasTags ? typedMark : "") + JSON.stringify(json);
    const parts = stringifyInParts(json, walk.lengths);
    return hasTags ? [typedMark, ...parts] : parts;
  } catch {
    // A getter has thrown, or a date is invalid. The codec reports that with its path.
    return undefined;
  }
}

/** Copies only the arrays and objects that have a date at some depth. Returns undefined unless `value` is plain data. */
function convertDates(value: unknown, walk: Walk, depthLeft: number): unknown {
  walk.length += typeof value === "string" ? value.length + 2 : 1;
  if (typeof value === "string" || typeof value === "boolean" || value === null) return value;
  if (typeof value !== "object") return Number.isFinite(value) ? value : undefined;
  const kind = plainKindOf(value);
  if (kind === "date") {
    const $date = isoText(Date.prototype.getTime.call(value));
    walk.length += $date.length;
    return walk.isTyped ? { $date } : $date;
  }
  if (kind === undefined || depthLeft === 0) return undefined;
  const start = walk.length;
  const longBefore = walk.lengths?.size;
  const json =
    kind === "array"
      ? convertItems(value as unknown[], walk, depthLeft - 1)
      : convertMembers(value as Members, walk, depthLeft - 1);
  const length = walk.length - start;
  const isSplit = kind === "array" ? length > maxListLength : walk.lengths?.size !== longBefore;
  if (isSplit) (walk.lengths ??= new Map()).set(json, length);
  return json;
}

/** The kind of an object that JSON writes by its content alone, or undefined for any other object. */
function plainKindOf(value: {
  toJSON?: unknown;
  [Symbol.toStringTag]?: unknown;
}): "date" | "array" | "object" | undefined {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Date.prototype) return "date";
  if (typeof value.toJSON === "function") return undefined;
  if (prototype === Array.prototype) return "array";
  // The JSON codec refuses an object that has a tag.
  return prototype === Object.prototype && value[Symbol.toStringTag] === undefined ? "object" : undefined;
}

function convertItems(items: unknown[], walk: Walk, depthLeft: number): unknown[] | undefined {
  let result = items;
  for (let i = 0; i < items.length; i++) {
    const item = items[i];
    const json = convertDates(item, walk, depthLeft);
    if (json === undefined) return undefined;
    if (json === item) continue;
    if (result === items) result = [...items];
    result[i] = json;
  }
  return result;
}

function convertMembers(members: Members, walk: Walk, depthLeft: number): Members | undefined {
  let result = members;
  for (const key in members) {
    // In a `for … in` loop, V8 optimizes this test away, but not `Object.hasOwn`.
    if (!Object.prototype.hasOwnProperty.call(members, key)) continue;
    // The object may look like a tag, which the codec escapes.
    if (key[0] === "$") return undefined;
    const member = members[key];
    if (member === undefined) continue;
    // A key also has two quotes, a colon, and a comma or brace.
    walk.length += key.length + 4 + (typeof member === "string" ? member.length + 2 : 0);
    if (typeof member === "string" || member === null) continue;
    const json = convertDates(member, walk, depthLeft);
    if (json === undefined) return undefined;
    if (json === member) continue;
    if (result === members) result = { ...members };
    // The property is the copy's own, so even `__proto__` can be assigned.
    result[key] = json;
  }
  return result;
}
