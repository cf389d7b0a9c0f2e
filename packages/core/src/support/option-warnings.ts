// Configuration yields values that types forbid, such as "false" and NaN. Running programs may pass them, so they get a
// warning instead of an error. test/stress/options tries such values for every option.
import { printWarning } from "../runtime/system-runtime.ts";

type TypeName = "boolean" | "string" | "number" | "function" | "object";

/** The values that an option takes besides `undefined`, as a union of `typeof` results and literals: `object | true`. */
export type OptionType = TypeName | `${string} | ${string}`;

const warnedNames = /* @__PURE__ */ new Set<string>();

/** Warns that an option has an unexpected value, once per process for each `name`. */
export function warnOfValue(name: string, expected: string, value: unknown): void {
  if (warnedNames.has(name)) return;
  warnedNames.add(name);
  // A misplaced string may be a key, or a URL with a password.
  const got = value === null || typeof value === "boolean" || typeof value === "number" ? value : typeof value;
  printWarning(`Option ${name}: expected ${expected}, got ${got}`);
}

/** Warns unless an option is undefined or has the given type. */
export function warnUnlessType(name: string, type: OptionType, value: unknown): void {
  if (value === undefined || type.includes(value === null ? "null" : typeof value)) return;
  const isLiteral = typeof value === "boolean" || typeof value === "string";
  if (isLiteral && type.includes(JSON.stringify(value))) return;
  warnOfValue(name, `${type} | undefined`, value);
}

/**
 * Converts an option to a number. Returns `fallback` if it is undefined, no number, or less than `least`. Warns of such
 * a value, of a negative one, and of `null` and `""`, which count as 0.
 */
export function numberOr<F>(name: string, value: unknown, fallback: F, least: number = -Infinity): number | F {
  if (value === undefined) return fallback;
  const number = Number(value);
  const leastExpected = Math.max(least, 0);
  const isExpected = number >= leastExpected && value !== null && value !== "";
  if (!isExpected) warnOfValue(name, `a number of at least ${leastExpected}`, value);
  return number >= least ? number : fallback;
}
