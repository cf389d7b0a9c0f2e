import type { MeasurementRow } from "../measurements/reading-columns.ts";
import type { Readings } from "../measurements/readings.ts";

/** Readings that belong together. A missing reading has the value NaN. */
export type Group = Readings;

/** Splits consecutive readings before each reading for which `startsGroup` holds. */
export function splitBefore(rows: Group, startsGroup: (row: MeasurementRow, index: number) => boolean): Group[] {
  const groups: Group[] = [];
  let start = 0;
  for (let index = 1; index <= rows.length; index++) {
    const row = rows.at(index);
    if (row !== undefined && !startsGroup(row, index)) continue;
    groups.push(rows.slice(start, index));
    start = index;
  }
  return groups;
}

/** The readings of each station. */
export function byStation(rows: Group): Group[] {
  return rows.groupBy(({ station }) => station);
}

/** The most frequent size of the groups, and the larger one in a tie. 0 without any group. */
export function usualSize(groups: readonly Group[]): number {
  const counts = new Map<number, number>();
  for (const { length } of groups) counts.set(length, (counts.get(length) ?? 0) + 1);
  return [...counts].sort(([a, ofA], [b, ofB]) => ofB - ofA || b - a)[0]?.[0] ?? 0;
}

/** The time of a reading in milliseconds; 0 if the file has no times. */
export function timeOf(row: MeasurementRow | undefined): number {
  return row?.time?.getTime() ?? 0;
}
