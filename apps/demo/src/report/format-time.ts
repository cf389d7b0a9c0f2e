import type { MeasurementRow } from "../measurements/reading-columns.ts";
import type { Readings } from "../measurements/readings.ts";

const dayMs = 86_400_000;

type Time = Pick<MeasurementRow, "time" | "offsetMinutes">;

/** Turns a reading's time into text, which is empty if it has no time. */
export type TimeFormat = (row: Time) => string;

/** Formats a time in the file's own zone: `2026-03-02 06:31:20`, followed by the zone only if the file names one. */
export function formatTime({ time, offsetMinutes }: Time): string {
  if (time === undefined) return "";
  const iso = new Date(time.getTime() + (offsetMinutes ?? 0) * 60_000).toISOString();
  const local = iso.replace("T", " ").replace(/(?:\.000)?Z$/, "");
  return offsetMinutes === undefined ? local : `${local} ${formatZone(offsetMinutes)}`;
}

/** The format for the times of `rows`: only dates if no reading has a time of day, and otherwise {@link formatTime}. */
export function timeFormatOf(rows: Readings): TimeFormat {
  const hasOnlyDates = rows.every(
    ({ time, offsetMinutes }) => time !== undefined && offsetMinutes === undefined && time.getTime() % dayMs === 0,
  );
  return hasOnlyDates ? (row) => formatTime(row).slice(0, 10) : formatTime;
}

function formatZone(offsetMinutes: number): string {
  if (offsetMinutes === 0) return "UTC";
  const hoursAndMinutes = new Date(Math.abs(offsetMinutes) * 60_000).toISOString().slice(11, 16);
  return `${offsetMinutes < 0 ? "-" : "+"}${hoursAndMinutes}`;
}
