import { describeValue } from "@pipit/core/internal";

/** @throws RangeError unless it is a whole number in the range, naming the option */
export function whole(name: string, value: number, least: number, most: number = Number.POSITIVE_INFINITY): number {
  if (Number.isInteger(value) && value >= least && value <= most) return value;
  const to = most === Number.POSITIVE_INFINITY ? "" : ` to ${most}`;
  throw new RangeError(`Option ${name}: expected a whole number from ${least}${to}, got ${describeValue(value)}`);
}

/**
 * Returns a number also for one given as text, as from the environment in plain JavaScript: added to a time, text would be appended to it.
 *
 * @throws RangeError unless it is more than 0, naming the option
 */
export function positive(name: string, value: unknown): number {
  const number = Number(value);
  if (number > 0) return number;
  throw new RangeError(`Option ${name}: expected more than 0, got ${describeValue(value)}`);
}
