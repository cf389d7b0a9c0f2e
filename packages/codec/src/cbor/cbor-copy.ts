import { wellFormed } from "../bytes/text-encodings.ts";

/** Deeper values are left to the codec, which reports cycles. */
const maxDepth = 32;

/**
 * Copies a value that CBOR transmits unchanged: object literals and arrays of text, numbers, booleans, dates and
 * `null`. That is much faster than encoding and decoding it. Returns undefined for any other value.
 */
export function plainCopy(value: unknown, depth: number = maxDepth): unknown {
  if (typeof value === "string") return wellFormed(value);
  if (typeof value === "number" || typeof value === "boolean" || value === null) return value;
  if (typeof value !== "object" || depth === 0) return undefined;
  if (Array.isArray(value)) return copyItems(value, depth - 1);
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype) return copyFields(value as Fields, depth - 1);
  // oxlint-disable-next-line no-restricted-globals -- does not read the time
  return prototype === Date.prototype && !Number.isNaN(Number(value)) ? new Date(value as Date) : undefined;
}

type Fields = Record<string, unknown>;

function copyItems(items: readonly unknown[], depth: number): unknown[] | undefined {
  const copy: unknown[] = [];
  for (let i = 0; i < items.length; i++) if ((copy[i] = plainCopy(items[i], depth)) === undefined) return undefined;
  return copy;
}

function copyFields(fields: Fields, depth: number): Fields | undefined {
  const copy: Fields = {};
  for (const key in fields) {
    const field = fields[key];
    // An assignment cannot create `__proto__`, and may allocate a large array for a name that is a number.
    if (key in copy || key.charCodeAt(0) < 58) return undefined;
    if ((copy[key] = plainCopy(field, depth)) === undefined && field !== undefined) return undefined;
  }
  return copy;
}
