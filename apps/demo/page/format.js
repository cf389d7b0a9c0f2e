/* Formats numbers and times. */

const wholeNumber = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const timeOfDay = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });

/** @param {number} value */
export function count(value) {
  return wholeNumber.format(value);
}

/**
 * Formats a number with its noun: "1 error", "2 errors".
 *
 * @param {number} value
 * @param {string} noun
 */
export function countOf(value, noun) {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

/**
 * Formats a latency. Absent if there were no recent calls.
 *
 * @param {number | undefined} value
 */
export function milliseconds(value) {
  if (value === undefined) return "–";
  if (value >= 1000) return `${(value / 1000).toFixed(1)} s`;
  return `${value.toFixed(value < 10 ? 2 : value < 100 ? 1 : 0)} ms`;
}

/**
 * Formats a duration that the tour has measured.
 *
 * @param {number} value
 */
export function duration(value) {
  return value < 1000 ? `${Math.round(value)} ms` : `${(value / 1000).toFixed(1)} s`;
}

/** @param {number} share */
export function percent(share) {
  return `${Math.round(share * 100)} %`;
}

/** @param {number} atMs */
export function clock(atMs) {
  return timeOfDay.format(atMs);
}

/**
 * Number of decimals that are needed to distinguish values which differ by a tenth of `spread`.
 *
 * @param {number} spread
 */
export function decimalsFor(spread) {
  if (!(spread > 0)) return 3;
  return Math.min(6, Math.max(0, Math.ceil(-Math.log10(spread)) + 1));
}

/** @param {string} name */
export function title(name) {
  return name.charAt(0).toUpperCase() + name.slice(1);
}
