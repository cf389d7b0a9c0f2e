import { describeValue } from "./describe-value.ts";

/**
 * Whether a value is a promise in the sense of `await`. Never throws: a `then` getter that throws counts as a promise
 * that rejects. Subscribe with `Promise.resolve(value)`, since a foreign `then` may throw or call back twice.
 */
export function isThenable(value: unknown): value is PromiseLike<unknown> {
  if (typeof value !== "object" || value === null) return false;
  try {
    return typeof (value as { then?: unknown }).then === "function";
  } catch {
    return true;
  }
}

/**
 * Checks the result of an iterator's `next()`, as a `for` loop would.
 *
 * @throws TypeError if the result is not an object
 */
export function assertStep(step: unknown): void {
  if (typeof step === "object" && step !== null) return;
  throw new TypeError(`An iterator's next(): expected { done, value }, got ${describeValue(step)}`);
}
