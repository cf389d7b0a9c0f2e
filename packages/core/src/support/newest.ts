import { describeValue } from "./describe-value.ts";

/** Checks the `newest` option. @throws RangeError unless it is a positive integer or Infinity */
export function checkedNewest(newest: number): number {
  if ((Number.isInteger(newest) && newest >= 1) || newest === Infinity) return newest;
  throw new RangeError(`Option newest: expected a positive integer or Infinity, got ${describeValue(newest)}`);
}
