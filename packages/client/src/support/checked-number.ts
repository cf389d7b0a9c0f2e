import { describeValue } from "@pipit/core/internal";

/** @throws RangeError unless `value` is an integer in the range */
export function whole(name: string, value: number, least: number, most: number = Number.POSITIVE_INFINITY): number {
  if (Number.isInteger(value) && value >= least && value <= most) return value;
  const to = most === Number.POSITIVE_INFINITY ? "" : ` to ${most}`;
  throw new RangeError(`Option ${name}: expected a whole number from ${least}${to}, got ${describeValue(value)}`);
}

/**
 * Converts to a number, since untyped programs pass strings from the environment.
 *
 * @throws RangeError unless the number is positive
 */
export function positive(name: string, value: unknown): number {
  const number = Number(value);
  if (number > 0) return number;
  throw new RangeError(`Option ${name}: expected more than 0, got ${describeValue(value)}`);
}
