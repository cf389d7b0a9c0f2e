/**
 * Limits the heap memory that one decoded message takes. An empty value takes a few bits on the wire and up to 200
 * bytes in memory, so the decoders of all formats charge an estimate of what they allocate. Whoever receives the
 * message sets the limit; outside of RPC calls there is none. Sizes are V8's, in machine words of 8 bytes. The contents
 * of strings and byte strings are not charged, because the encoded size bounds them.
 */
import { fail } from "./fault.ts";

/** The words that the current message may still allocate. Negative once the limit is exceeded. */
export const decodedSize: { wordsLeft: number } = { wordsLeft: Infinity };

/** Charges `words` machine words to the message that is being decoded. Throws if that exceeds the limit. */
export function chargeMemory(words: number): void {
  if ((decodedSize.wordsLeft -= words) < 0) fail("limit", "memory limit");
}

/** An array without its elements, or an object without its properties. */
export const objectWords = 6;
/** An empty byte string, typed array, Map or Set. */
export const heavyWords = 25;
/** An entry of a Map or Set. */
export const entryWords = 5;
/** A property of a record, which needs a hash table entry or a hidden class of its own. */
export const propertyWords = 9;

/** The words of an array that grew to `length` elements one by one. V8 allocates 17 slots for the first. */
export function grownArrayWords(length: number): number {
  return length === 0 ? 4 : objectWords + Math.max(length, 17);
}

const boxed: Readonly<Record<string, number>> = { string: 3, uuid: 7, date: 12, u64: 3, i64: 3, f32: 2, f64: 2 };

/** The words that a scalar of this type takes besides the reference to it. 0 for other types. */
export function boxedWords(type: string): number {
  return boxed[type] ?? 0;
}
