/** An object with the names of all options in `T`. The compiler reports a missing one. */
export type OptionNames<T> = Readonly<Record<keyof T, 1>>;

/**
 * Rejects unknown options, so that a misspelled option is not silently ignored.
 *
 * @throws TypeError that names the unknown option and lists the valid options.
 */
export function checkOptions(where: string, options: object, names: object): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || Object.hasOwn(names, name)) continue;
    throw new TypeError(`${where} has no option "${name}"; it has ${Object.keys(names).join(", ")}`);
  }
}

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
