import type { Cell, Refuse } from "./refuse.ts";

/** The order of day, month and year in dates such as 03/02/2026. */
export type DateOrder = "dmy" | "mdy" | "ymd";

const dateOrders = ["dmy", "mdy", "ymd"] as const satisfies DateOrder[];

const months = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

/** The first of January 1970 as Excel counts days. */
const unixEpochDay = 25_569;

/** No time is longer. This bounds what the expressions below take. */
const maxLength = 60;

/** 20260302T060000 */
const compact = /^(\d{4})(\d\d)(\d\d)(?:T(\d\d)(\d\d)(\d\d))?/i;
/** A date, and perhaps a time of day and a zone. */
const parts =
  /^(.+?)(?:[T\s,]+(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?\s*(?:([ap])\.?\s?m\.?)?\s*(Z|UTC|GMT|[+-]\d\d:?(?:\d\d)?)?)?$/i;
/** The zone at the end of a valid time. */
const zoneSuffix = /(?::\d\d|T\d{6})[^+-]*?(Z|UTC|GMT|[+-]\d\d:?(?:\d\d)?)$/i;
const yearFirst = /^(\d{4})([-/.])(\d\d?)\2(\d\d?)$/;
const numeric = /^(\d\d?)([-/.])(\d\d?)\2(\d{4}|\d\d)$/;
/** A numeric date whose day and month order must be inferred from other dates. With points, the day is always first. */
const unorderedDate = /^\d\d?([-/])\d\d?\1(?:\d{4}|\d\d)(?!\d)/;
/** 02-Mar-26, 2 March 2026 */
const dayAndName = /^(\d\d?)[-.\s]*([a-z]{3})[a-z]*[-.\s]*(\d{4}|\d\d)$/i;
/** Mar 2, 2026 */
const nameAndDay = /^([a-z]{3})[a-z]*\.? (\d\d?),? (\d{4})$/i;

/** Finds out from all times of a file in which order their dates are: the one in which each is a day of the calendar. */
export function dateOrderOf(cells: readonly Cell[], refuse: Refuse): DateOrder {
  let possible: readonly DateOrder[] = dateOrders;
  const dates = cells.map(({ text }) => unorderedDate.exec(text)?.[0]);
  for (const [index, date] of dates.entries()) {
    if (date === undefined) continue;
    const readable = dateOrders.filter((order) => !Number.isNaN(readDate(date, order)));
    if (readable.length === 0) continue;
    possible = possible.filter((order) => readable.includes(order));
    if (possible.length === 0)
      refuse(cells[index] as Cell, "has day and month in another order than the dates above it");
  }
  const [order = "dmy", ...others] = possible;
  const unclear = dates.findIndex(
    (date) => date !== undefined && others.some((other) => readDate(date, other) !== readDate(date, order)),
  );
  if (unclear === -1) return order;
  const days = possible.map((each) => new Date(readDate(dates[unclear] ?? "", each)).toISOString().slice(0, 10));
  return refuse(
    cells[unclear] as Cell,
    `may be ${days.join(" or ")}: say which with ${possible.map((each) => `--dates ${each}`).join(" or ")}`,
  );
}

/**
 * Reads a time as ISO 8601, Excel or a gauge writes it. One without a zone is taken as UTC, so that reports show it as written in the file.
 *
 * @returns milliseconds since 1970, or NaN
 */
export function readTime(text: string, order: DateOrder): number {
  if (text.length > maxLength) return Number.NaN;
  // A cell that Excel shows as a number has the days since 1900.
  if (/^[2-7]\d{4}([.,]\d+)?$/.test(text)) {
    const seconds = (Number(text.replace(",", ".")) - unixEpochDay) * 86_400;
    return Math.round(seconds) * 1000;
  }
  const spaced = text.replace(compact, (_, y, m, d, hour, minute, second) =>
    [`${y}-${m}-${d}`, ...(hour === undefined ? [] : [`${hour}:${minute}:${second}`])].join(" "),
  );
  const [, date = "", hour = "0", minute = "0", second = "0", fraction = "0", half, zone = ""] =
    parts.exec(spaced) ?? [];
  if (Number(minute) > 59 || Number(second) > 59 || Number(hour) > (half === undefined ? 23 : 12)) return Number.NaN;
  const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (half.toLowerCase() === "p" ? 12 : 0);
  const timeMs =
    ((hours * 60 + Number(minute)) * 60 + Number(second)) * 1000 + Math.floor(Number(`0.${fraction}`) * 1000);
  return readDate(date, order) + timeMs - offsetMinutes(zone) * 60_000;
}

/** The minutes by which the zone of a valid time is ahead of UTC; undefined if the time names no zone. */
export function zoneOffsetOf(text: string): number | undefined {
  const zone = zoneSuffix.exec(text)?.[1];
  return zone === undefined ? undefined : offsetMinutes(zone);
}

/** Whether a cell has a complete date in any order. "06:15" and "Sep/28" do not. */
export function hasDate(text: string): boolean {
  return dateOrders.some((order) => !Number.isNaN(readTime(text, order)));
}

function readDate(text: string, order: DateOrder): number {
  // The date is one of Excel's numbers, and the time of day has its own column.
  if (/^[2-7]\d{4}$/.test(text)) return (Number(text) - unixEpochDay) * 86_400_000;
  const [, year, , month, day] = yearFirst.exec(text) ?? [];
  if (year !== undefined) return dayOf(year, Number(month), day);
  const [, first, mark, second, third] = numeric.exec(text) ?? [];
  if (first !== undefined) {
    const at = (part: string): string | undefined =>
      [first, second, third][(mark === "." ? "dmy" : order).indexOf(part)];
    return dayOf(at("y"), Number(at("m")), at("d"));
  }
  const [, dayBefore, nameAfter = "", yearAfter] = dayAndName.exec(text) ?? [];
  if (dayBefore !== undefined) return dayOf(yearAfter, months.indexOf(nameAfter.toLowerCase()) + 1, dayBefore);
  const [, name = "", dayAfter, lastYear] = nameAndDay.exec(text) ?? [];
  return dayOf(lastYear, months.indexOf(name.toLowerCase()) + 1, dayAfter);
}

/** The beginning of a day; NaN if the calendar does not have it. */
function dayOf(year: string | undefined, month: number, day: string | undefined): number {
  const ms = Date.UTC(Number(year) + (year?.length === 2 ? 2000 : 0), month - 1, Number(day));
  const date = new Date(ms);
  return date.getUTCMonth() === month - 1 && date.getUTCDate() === Number(day) ? ms : Number.NaN;
}

function offsetMinutes(zone: string): number {
  const [, sign, hours, minutes = "0"] = /^([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? [];
  return sign === undefined ? 0 : (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
}
