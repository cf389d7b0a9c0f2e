/** The time of a reading. */
export interface ZonedTime {
  readonly time: Date | undefined;
  /** How far the file's zone is ahead of UTC; undefined if the file names no zone. */
  readonly offsetMinutes?: number | undefined;
}

/**
 * Formats a reading's time in the file's own zone: `2026-03-02 06:31:20`, followed by the zone only if the file names one. A date without
 * a time of day stays a date. Empty if the reading has no time.
 */
export function formatTime({ time, offsetMinutes }: ZonedTime): string {
  if (time === undefined) return "";
  const iso = new Date(time.getTime() + (offsetMinutes ?? 0) * 60_000).toISOString();
  const local = iso.replace("T", " ").replace(/(?:\.000)?Z$/, "");
  return offsetMinutes === undefined ? local.replace(/ 00:00:00$/, "") : `${local} ${formatZone(offsetMinutes)}`;
}

function formatZone(offsetMinutes: number): string {
  if (offsetMinutes === 0) return "UTC";
  const hoursAndMinutes = new Date(Math.abs(offsetMinutes) * 60_000).toISOString().slice(11, 16);
  return `${offsetMinutes < 0 ? "-" : "+"}${hoursAndMinutes}`;
}
