import { wellFormed } from "../bytes/text-encodings.ts";

/** Larger values are left to the codec, which limits their memory. An object counts once for each reference to it. */
const maxValues = 10_000;
/** Deeper values are left to the codec, which reports cycles. */
const maxDepth = 32;

/** How many more values the current copy may have. */
interface Budget {
  values: number;
}

type Fields = Record<string, unknown>;

/**
 * Copies a small value as CBOR would deliver it, much faster than by encoding and decoding. It handles object literals
 * and arrays of text, numbers, booleans, dates and `null`, and returns undefined for any other value.
 */
export function plainCopy(value: unknown): unknown {
  try {
    return copyValue(value, maxDepth, { values: maxValues });
  } catch {
    // A getter has thrown. The codec reports that with its path.
    return undefined;
  }
}

function copyValue(value: unknown, depth: number, budget: Budget): unknown {
  if (--budget.values < 0) return undefined;
  if (typeof value === "string") return wellFormed(value);
  if (typeof value === "number" || typeof value === "boolean" || value === null) return value;
  if (typeof value !== "object" || depth === 0) return undefined;
  if (Array.isArray(value)) return copyItems(value, depth - 1, budget);
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype) return copyFields(value as Fields, depth - 1, budget);
  const ms = prototype === Date.prototype ? Date.prototype.getTime.call(value) : Number.NaN;
  // The encoder calls the date's own method.
  return !Number.isNaN(ms) && ms === (value as Date).getTime() ? new Date(ms) : undefined;
}

function copyItems(items: readonly unknown[], depth: number, budget: Budget): unknown[] | undefined {
  const copy: unknown[] = [];
  for (let i = 0; i < items.length; i++) {
    if ((copy[i] = copyValue(items[i], depth, budget)) === undefined) return undefined;
  }
  return copy;
}

function copyFields(fields: Fields, depth: number, budget: Budget): Fields | undefined {
  const copy: Fields = {};
  for (const key in fields) {
    // An assignment cannot create `__proto__`, and may allocate a large array for a name that is a number.
    if (key in copy || key.charCodeAt(0) < 58 || wellFormed(key) !== key) return undefined;
    const field = fields[key];
    const copied = copyValue(field, depth, budget);
    if (copied === undefined && (field !== undefined || budget.values < 0)) return undefined;
    copy[key] = copied;
  }
  return copy;
}
