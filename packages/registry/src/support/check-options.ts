/**
 * Validates durations. 0 and Infinity are allowed.
 *
 * @throws RangeError that names a negative or NaN option.
 */
export function checkTimes(times: Readonly<Record<string, number | undefined>>): void {
  for (const [name, value] of Object.entries(times)) {
    if (value === undefined || value >= 0) continue;
    throw new RangeError(`Option ${name}: expected a number of milliseconds, at least 0, got ${String(value)}`);
  }
}
