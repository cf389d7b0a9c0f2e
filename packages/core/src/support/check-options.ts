/** The names of all options of `T`: with `{ host: 1, port: 1 } satisfies OptionNames<…>` the compiler checks that none is missing. */
export type OptionNames<T> = Readonly<Record<keyof T, 1>>;

/**
 * Refuses unknown options, and values that are no objects, as in `server.listen(50051)`. Without this a misspelled option would silently
 * have its default. Types do not catch that in plain JavaScript, nor for an object that was made elsewhere.
 *
 * @param where the function and option that they belong to, such as `createClient({ connection })`
 * @param elsewhere options that belong to another function, with the text that says where
 * @throws TypeError that names the option and lists the known ones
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
 * Refuses an option that lacks the method it must have, such as `transport: tcp` in place of `tcp()`.
 *
 * @throws TypeError that says what was expected
 */
export function assertHas(method: string, option: string, wanted: string, value: unknown): void {
  if (typeof (value as Record<string, unknown> | null | undefined)?.[method] === "function") return;
  throw new TypeError(`Option ${option}: expected ${wanted}, got ${describeValue(value)}`);
}

/** @throws RangeError unless `value` is an integer in the range */
export function checkedInteger(
  name: string,
  value: number,
  least: number,
  most: number = Number.POSITIVE_INFINITY,
): number {
  if (Number.isInteger(value) && value >= least && value <= most) return value;
  const to = most === Number.POSITIVE_INFINITY ? "" : ` to ${most}`;
  throw new RangeError(`Option ${name}: expected a whole number from ${least}${to}, got ${describeValue(value)}`);
}

/**
 * Converts to a number, since untyped programs pass strings from the environment.
 *
 * @throws RangeError unless the number is positive
 */
export function checkedPositive(name: string, value: unknown): number {
  const number = Number(value);
  if (number > 0) return number;
  throw new RangeError(`Option ${name}: expected more than 0, got ${describeValue(value)}`);
}
