/** All option names of `T`. `{ host: 1, port: 1 } satisfies OptionNames<…>` checks that none is missing. */
export type OptionNames<T> = Readonly<Record<keyof T, 1>>;

/**
 * Rejects unknown options and non-objects, as in `server.listen(50051)`. A misspelled option would otherwise be ignored
 * silently, which types do not always catch.
 *
 * @param where names the options in errors, such as `createClient({ connection })`
 * @param elsewhere hints for options that belong to another function
 * @throws TypeError that names the option and lists the known options
 */
export function checkOptions(
  where: string,
  options: unknown,
  names: object,
  elsewhere: ReadonlyMap<string, string> = new Map(),
): void {
  if (typeof options !== "object" || options === null) {
    throw new TypeError(`${where}: expected an object of options, got ${describeValue(options)}`);
  }
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || Object.hasOwn(names, name)) continue;
    const place = elsewhere.get(name);
    const hint = place === undefined ? `it has ${Object.keys(names).join(", ")}` : `write ${place}`;
    throw new TypeError(`${where} has no option "${name}"; ${hint}`);
  }
}

/** Describes a value for an error message: `50051`, `string "50051"`, `function`. */
export function describeValue(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (typeof value === "string") return `string ${JSON.stringify(value.slice(0, 80))}`;
  return typeof value === "number" ? String(value) : typeof value;
}

/**
 * Checks that an option has the given method, which catches `transport: tcp` instead of `tcp()`.
 *
 * @throws TypeError that says what was expected
 */
export function assertHas(method: string, option: string, wanted: string, value: unknown): void {
  if (typeof (value as Record<string, unknown> | null | undefined)?.[method] === "function") return;
  throw new TypeError(`Option ${option}: expected ${wanted}, got ${describeValue(value)}`);
}

/** Returns the value of option `name`. @throws RangeError unless it is an integer from `least` to `most` */
export function checkedInteger(
  name: string,
  value: number,
  least: number,
  most: number = Number.POSITIVE_INFINITY,
): number {
  if (Number.isInteger(value) && value >= least && value <= most) return value;
  const range = most === Number.POSITIVE_INFINITY ? `of at least ${least}` : `from ${least} to ${most}`;
  throw new RangeError(`Option ${name}: expected an integer ${range}, got ${describeValue(value)}`);
}

/**
 * Returns the value of option `name` as a number, since untyped programs pass strings from the environment.
 *
 * @throws RangeError unless the number is positive
 */
export function checkedPositive(name: string, value: unknown): number {
  const number = Number(value);
  if (number > 0) return number;
  throw new RangeError(`Option ${name}: expected more than 0, got ${describeValue(value)}`);
}
