/**
 * Limits the number of *heavy values* per message: byte strings, typed arrays, Maps and Sets. They are slow to create
 * and take about 100 times their encoded size in memory, so a message full of empty ones could take gigabytes. The
 * encoder applies the same limit, so that every encoded message can be decoded.
 */
import { fail } from "./fault.ts";

/** The heavy values allowed in any message. Each takes at least a byte, so only longer messages need checking. */
const minHeavyValues = 1_048_576;
/** Longer messages may contain one heavy value per this many bytes. */
const bytesPerHeavyValue = 4;

/** The process-wide count of heavy values, and the count at which the current decode fails. */
const seen: { count: number; stop: number } = { count: 0, stop: Infinity };

/** The maximum number of heavy values in a message of `size` bytes. */
function heavyValuesIn(size: number): number {
  return Math.max(minHeavyValues, Math.floor(size / bytesPerHeavyValue));
}

function reject(): never {
  fail("limit", "memory limit: too many byte strings, typed arrays, Maps and Sets for the message size");
}

/** Counts a heavy value. Call it before the value is created or written. */
export function countHeavyValue(): void {
  if (++seen.count > seen.stop) reject();
}

/** The current count, for {@link checkHeavyValues} and {@link recountHeavyValues}. */
export function heavyValuesSoFar(): number {
  return seen.count;
}

/** Resets the counter to `count`, before the same bytes are decoded again. */
export function recountHeavyValues(count: number): void {
  seen.count = count;
}

/** Whether the limit stopped decoding. If so, the slow second pass that finds the error's path is skipped. */
export function hadTooManyHeavyValues(): boolean {
  return seen.count > seen.stop;
}

/** Throws if the message just written has too many heavy values. `before` is the count at its start. */
export function checkHeavyValues(before: number, size: number): void {
  if (size > minHeavyValues && seen.count - before > heavyValuesIn(size)) reject();
}

/** Sets the limit for a message. Returns the previous limit for {@link endHeavyValues}, because decodes can nest. */
export function beginHeavyValues(size: number): number {
  const { stop } = seen;
  if (size > minHeavyValues) seen.stop = seen.count + heavyValuesIn(size);
  return stop;
}

export function endHeavyValues(stop: number): void {
  seen.stop = stop;
}
