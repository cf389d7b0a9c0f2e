/** Converts the contents of CBOR tags to JavaScript values (RFC 8949 section 3.4, RFC 8746). */
import { fromHalf } from "./cbor-half.ts";
import { elementBytes, littleEndian, orderBytes, typedArrays } from "./cbor-tags.ts";

/** A date and time with a time zone, as in RFC 3339. */
const datePattern = /^(\d{4}-\d\d-\d\d)T([01]\d|2[0-3])(:[0-5]\d){2}(\.\d+)?(Z|[+-]([01]\d|2[0-3]):[0-5]\d)$/;
/** The CBOR tag of big-endian float16 arrays (RFC 8746), as an offset from the first typed array tag, 64. */
const halfArray = 16;

/** Parses an RFC 3339 date. Returns `undefined` if it is invalid. */
export function parseDate(text: string): Date | undefined {
  // V8 drops the leading zeros of a fraction that has more than nine digits.
  const upper = text.toUpperCase().replace(/(\d{9})\d+/, "$1");
  const day = datePattern.exec(upper)?.[1];
  // `Date` accepts February 30 and rolls it over into March.
  return day && new Date(day).toJSON()?.startsWith(day) ? new Date(upper) : undefined;
}

/** The date for a number of seconds since 1970, or `undefined` if `Date` cannot represent it. */
export function dateOf(seconds: unknown): Date | undefined {
  if (typeof seconds !== "number") return undefined;
  // Convert the whole seconds and the fraction separately, to avoid rounding twice.
  const whole = Math.trunc(seconds);
  const date = new Date(whole * 1000 + Math.round((seconds - whole) * 1000));
  return Number.isNaN(date.getTime()) ? undefined : date;
}

/** Whether bignums in the safe integer range stay bigints, and how many have so far. */
export const smallBignums: { areKept: boolean; count: number } = { areKept: false, count: 0 };

/** Converts big-endian `digits` to an integer: a `number` if that is exact and {@link smallBignums} allows it. */
export function toInteger(digits: Uint8Array, negative: boolean): number | bigint {
  let argument = 0;
  for (const byte of digits) argument = argument * 256 + byte;
  const value = negative ? -1 - argument : argument;
  if (Number.isSafeInteger(value)) {
    if (!smallBignums.areKept) return value;
    smallBignums.count++;
    return BigInt(value);
  }
  let hex = "0x0";
  for (const byte of digits) hex += (byte + 0x100).toString(16).slice(1);
  return negative ? ~BigInt(hex) : BigInt(hex);
}

/** Whether the CBOR tag `kind + 64` denotes a supported typed array (RFC 8746). */
export function isTypedArray(kind: number): boolean {
  return typedArrays[kind] !== undefined || kind === halfArray || kind === (halfArray | littleEndian);
}

/**
 * Returns the typed array for the CBOR tag `kind + 64`, on the memory of `elements` or (with `copy`) on a copy. Returns
 * `undefined` if the last element is incomplete.
 */
export function toTypedArray(elements: Uint8Array, kind: number, copy: boolean): unknown {
  if (elements.length % elementBytes(kind) !== 0) return undefined;
  if (kind === 0) return elements;
  const own = copy ? new Uint8Array(elements) : elements;
  orderBytes(own, kind);
  const type = typedArrays[kind];
  return type ? new type(own.buffer) : Float32Array.from(new Uint16Array(own.buffer), fromHalf);
}
