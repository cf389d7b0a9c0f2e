/**
 * Copies plain data as CBOR would deliver it, much faster than by encoding and decoding. Plain data is text, numbers,
 * booleans, dates and `null`, in arrays and in objects without `toJSON`. Any other value is left to the codec.
 */
import { wellFormed } from "../bytes/text-encodings.ts";
import { Simple, Tagged } from "../cbor/cbor-tags.ts";
import { mayBeIndex } from "../support/own-properties.ts";

/** Larger values are left to the codec, which limits its memory. An object is copied once for each reference to it. */
const maxValues = 10_000;
/** Deeper values are left to the codec, which reports cycles. */
const maxDepth = 32;

/** The state of one copy. */
interface State {
  /** How many more values the copy may have. */
  valuesLeft: number;
}

type Fields = Record<string, unknown>;

/** Copies plain data as CBOR would deliver it. Returns undefined for any other value. */
export function cborCopy(value: unknown): unknown {
  try {
    return copyValue(value, maxDepth, { valuesLeft: maxValues });
  } catch {
    // A getter has thrown. The codec reports that with its path.
    return undefined;
  }
}

function copyValue(value: unknown, depth: number, state: State): unknown {
  if (--state.valuesLeft < 0) return undefined;
  if (typeof value === "string") return wellFormed(value);
  if (typeof value === "number" || typeof value === "boolean" || value === null) return value;
  if (typeof value !== "object" || depth === 0) return undefined;
  if (Object.getPrototypeOf(value) === Date.prototype) return copyDate(value as Date);
  if (typeof (value as Fields)["toJSON"] === "function") return undefined;
  if (Array.isArray(value)) return copyItems(value, depth - 1, state);
  return isEncodedAsFields(value) ? copyFields(value as Fields, depth - 1, state) : undefined;
}

function copyDate(date: Date): Date | undefined {
  const ms = Date.prototype.getTime.call(date);
  // CBOR's encoder calls the date's own method. An invalid date fails this test too.
  return ms === date.getTime() ? new Date(ms) : undefined;
}

/** False for built-in classes, for CBOR's own values, and for the result of `JSON.rawJSON`. */
function isEncodedAsFields(value: object): boolean {
  if (Object.prototype.toString.call(value) !== "[object Object]") return false;
  return !(value instanceof Simple || value instanceof Tagged || "rawJSON" in value);
}

function copyItems(items: readonly unknown[], depth: number, state: State): unknown[] | undefined {
  const copy: unknown[] = [];
  for (let i = 0; i < items.length; i++) {
    if ((copy[i] = copyValue(items[i], depth, state)) === undefined) return undefined;
  }
  return copy;
}

function copyFields(fields: Fields, depth: number, state: State): Fields | undefined {
  const copy: Fields = {};
  for (const key in fields) {
    // In a `for … in` loop, V8 optimizes this test away, but not `Object.hasOwn`.
    if (!Object.prototype.hasOwnProperty.call(fields, key)) continue;
    // An assignment cannot create `__proto__`, and may allocate a large array for a name that is a number.
    if (key in copy || mayBeIndex(key) || wellFormed(key) !== key) return undefined;
    const field = fields[key];
    const copied = copyValue(field, depth, state);
    if (copied === undefined && (field !== undefined || state.valuesLeft < 0)) return undefined;
    copy[key] = copied;
  }
  return copy;
}
