import type { Limits } from "../statistics/control-limits.ts";

const minDigits = 6;
/** Further digits of a double are rounding noise. */
const maxDigits = 15;

/**
 * Formats a computed number with six significant digits, or with more if `distance` needs them.
 *
 * @param distance a difference between such numbers, of which two digits must remain visible
 */
export function formatNumber(value: number, distance = 0): string {
  if (!Number.isFinite(value)) return "–";
  const needed = distance > 0 ? exponentOf(value) - exponentOf(distance) + 2 : minDigits;
  return String(Number(value.toPrecision(Math.min(maxDigits, Math.max(minDigits, needed)))));
}

/** Formats a limit or a point of a control chart, with enough digits to distinguish the limits from the centre line. */
export function formatCharted(value: number, limits: Limits | undefined): string {
  return formatNumber(value, limits === undefined ? 0 : limits.upper - limits.centre);
}

/** Formats Cp, Cpk, Pp or Ppk. Three decimals are enough: with 125 measurements an index is not more precise. */
export function formatIndex(index: number | undefined): string {
  return index === undefined ? "–" : index.toFixed(3);
}

function exponentOf(value: number): number {
  return Math.floor(Math.log10(Math.abs(value)));
}
