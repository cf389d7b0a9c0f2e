/** Checks and conversions of values, for the interpreter and for generated code. All refuse values of a wrong type. */
import { classNameOf } from "../bytes/codec-error.ts";
import { expected, fail } from "../bytes/fault.ts";
import { refuseLoneSurrogates, wellFormed } from "../bytes/text-encodings.ts";
import { writeVarint } from "./state.ts";

/** How far from 1970 a `Date` can be, in milliseconds. */
export const maxDateMs = 8.64e15;

/**
 * Writes a safe integer in zigzag form: 0, -1, 1, -2 … become 0, 1, 2, 3 …, in base 128. Takes at most 9 bytes. Zigzag
 * makes 54 bits of 53, more than a number holds exactly. So the first byte, with the sign and the lowest 6 bits, is
 * computed apart from the rest.
 *
 * @returns the position after it
 */
export function writeZigzag(bytes: Uint8Array, start: number, value: number): number {
  const size = value < 0 ? -1 - value : value;
  const sign = value < 0 ? 1 : 0;
  if (size < 64) {
    bytes[start] = (size << 1) | sign;
    return start + 1;
  }
  bytes[start] = (size << 1) | sign | 128;
  return writeVarint(bytes, start + 1, Math.floor(size * 2 ** -6));
}

/**
 * The integer of {@link writeZigzag} from its first byte and the base-128 number after it, which is 0 if there is none.
 */
export function joinZigzag(first: number, rest: number): number {
  if (first > 127 && rest === 0) fail("malformed", "over-long integer");
  const size = ((first & 127) >> 1) + rest * 64;
  const value = (first & 1) === 1 ? -1 - size : size;
  if (!Number.isSafeInteger(value)) fail("range", "integer past 2^53 - 1");
  return value;
}

/** The milliseconds of a valid `Date`. */
export function toMs(value: unknown): number {
  let ms: number;
  try {
    // Throws for everything but dates. Unlike `instanceof` it takes dates of other realms.
    ms = Date.prototype.getTime.call(value as Date);
  } catch {
    expected("date", value);
  }
  return Number.isNaN(ms) ? fail("range", "expected date, got an invalid Date") : ms;
}

export function toDate(ms: number): Date {
  if (Math.abs(ms) > maxDateMs) fail("range", "date past the range of Date");
  return new Date(ms);
}

/**
 * Whether `value` is an instance of a class, or of the same class in another realm: test runners such as Jest run tests
 * in one.
 */
function isInstance<T>(value: unknown, type: abstract new (...parts: never[]) => T): value is T {
  return value instanceof type || classNameOf(value) === type.name;
}

export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && isInstance(value, Uint8Array);
}

/** Checks what `decode` was given. */
export function assertBytes(value: unknown): void {
  if (!isBytes(value)) throw new TypeError("decode takes a Uint8Array");
}

/**
 * Copies `size` bytes at `start` (by default all) into a new plain `Uint8Array`. Use this instead of `slice`, which
 * returns a view if `bytes` is a `Buffer`.
 */
export function copyBytes(bytes: Uint8Array, start = 0, size: number = bytes.length - start): Uint8Array {
  // `bytes.buffer.slice` takes seven times as long for a few bytes.
  return new Uint8Array(new Uint8Array(bytes.buffer, bytes.byteOffset + start, size));
}

/** Keys and values of a plain object. */
export function recordPairs(value: unknown): [string[], unknown[]] {
  // An array, `Map` or date would lose its contents.
  if (classNameOf(value) !== "Object") expected("record", value);
  const object = value as Record<string, unknown>;
  const keys = Object.keys(object);
  const values = Object.values(object);
  if (values.length !== keys.length) fail("type", "expected record, got an object that changes while it is read");
  return [keys, values];
}

/** Keys and values of a `Map`. */
export function mapPairs(value: unknown): [unknown[], unknown[]] {
  if (!isInstance(value, Map)) expected("map", value);
  return [[...value.keys()], [...value.values()]];
}

/** The elements of a `Set`, or `undefined` for any other value. */
export function setElements(value: unknown): unknown[] | undefined {
  return isInstance(value, Set) ? [...value] : undefined;
}

/**
 * Refuses keys or elements that differ only until they are sent, such as a UUID in upper and in lower case: no decoder
 * takes the message. Keys with a lone surrogate are refused, too.
 */
export function refuseMerged(
  sent: ((value: unknown) => unknown) | undefined,
  values: readonly unknown[],
  areKeys?: boolean,
): void {
  if (sent === undefined || values.every((value) => sent(value) === value)) return;
  if (areKeys) for (const key of values) if (typeof key === "string") refuseLoneSurrogates(key);
  if (new Set(values.map(sent)).size < values.length) {
    fail("type", "expected keys and elements that differ when they are decoded, too");
  }
}

/** What a decoder makes of a value that may be text. */
export function sentText(value: unknown): unknown {
  return typeof value === "string" ? wellFormed(value) : value;
}

/** A `Set` of decoded elements. Refuses equal ones, unless the reader's fallback may be there several times. */
export function toSet(values: readonly unknown[], mayMerge?: boolean): Set<unknown> {
  const result = new Set(values);
  if (result.size !== values.length && !mayMerge) fail("malformed", "set with equal elements");
  return result;
}
