/**
 * Rejects unknown options, so that a typo is not silently ignored. Also rejects a non-object in place of the options.
 *
 * @throws TypeError that names the unknown option and lists the valid options
 */
export function assertOptions(what: string, options: object, ...known: readonly string[]): void {
  for (const name of typeof options === "object" ? Object.keys(options) : [options]) {
    if (!known.includes(name)) throw new TypeError(`${what} has no option "${name}"; it has ${known.join(", ")}`);
  }
}
