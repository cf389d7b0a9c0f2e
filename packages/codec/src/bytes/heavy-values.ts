/**
 * Limits the number of *heavy values* per message: byte strings, typed arrays, Maps and Sets. They are slow to create
 * and take about 100 times their encoded size in memory, so a message full of empty ones could take gigabytes. The
 * encoder applies the same limit, so that every encoded message can be decoded.
 */
import { chargeMemory, heavyWords } from "./decoded-size.ts";
import { fail } from "./fault.ts";

/**
 * The number of byte strings, typed arrays, Maps and Sets allowed in any message. Each takes at least a byte, so only
 * messages with more bytes than this need checking.
 */
const minHeavyValues = 1_048_576;
/** A large message may hold one byte string, typed array, Map or Set per this many encoded bytes, to bound memory. */
const bytesPerHeavyValue = 4;

/** The process-wide count of byte strings, typed arrays, Maps and Sets, and the count at which decoding fails. */
const seen: { count: number; stop: number } = { count: 0, stop: Infinity };

/** The maximum number of byte strings, typed arrays, Maps and Sets in a message of `size` bytes. */
function heavyValuesIn(size: number): number {
  return Math.max(minHeavyValues, Math.floor(size / bytesPerHeavyValue));
}

function reject(): never {
  fail("limit", "memory limit: too many byte strings, typed arrays, Maps and Sets for the message size");
}

/** Counts a byte string, typed array, Map or Set against the per-message limit. Call before creating or writing it. */
export function countHeavyValue(): void {
  chargeMemory(heavyWords);
  if (++seen.count > seen.stop) reject();
}

/** Returns how many byte strings, typed arrays, Maps and Sets were counted so far, to measure what a message adds. */
export function heavyValuesSoFar(): number {
  return seen.count;
}

/** Restores the counter that limits byte strings, typed arrays, Maps and Sets, before a message is decoded again. */
export function recountHeavyValues(count: number): void {
  seen.count = count;
}

/**
 * Whether decoding exceeded the per-message limit on the number of byte strings, typed arrays, Maps and Sets. If so,
 * the decoder does not decode the message again to find the error's path, which would be slow.
 */
export function hadTooManyHeavyValues(): boolean {
  return seen.count > seen.stop;
}

/** Throws if an encoded message has too many byte strings, typed arrays, Maps and Sets, counted since `before`. */
export function checkHeavyValues(before: number, size: number): void {
  if (size > minHeavyValues && seen.count - before > heavyValuesIn(size)) reject();
}

/** Sets the limit on byte strings, typed arrays, Maps and Sets for decoding `size` bytes. Returns the old limit. */
export function beginHeavyValues(size: number): number {
  const { stop } = seen;
  if (size > minHeavyValues) seen.stop = seen.count + heavyValuesIn(size);
  return stop;
}

export function endHeavyValues(stop: number): void {
  seen.stop = stop;
}
