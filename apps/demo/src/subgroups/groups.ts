import type { MeasurementRow } from "../measurements/measurements-file.ts";

/** Readings that belong together. A missing reading has the value NaN. */
export type Group = readonly MeasurementRow[];

/** Groups items by a key, in the order of their first appearance. */
export function groupBy<T, K>(items: readonly T[], keyOf: (item: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}

/** Splits consecutive readings before each reading for which `startsGroup` holds. */
export function splitBefore(rows: Group, startsGroup: (row: MeasurementRow, index: number) => boolean): Group[] {
  const groups: Group[] = [];
  let start = 0;
  for (let index = 1; index <= rows.length; index++) {
    const row = rows[index];
    if (row !== undefined && !startsGroup(row, index)) continue;
    groups.push(rows.slice(start, index));
    start = index;
  }
  return groups;
}

/** The readings of each station. */
export function byStation(rows: Group): Group[] {
  return [...groupBy(rows, ({ station }) => station).values()];
}

/** The most frequent size of the groups, and the larger one in a tie. 0 without any group. */
export function usualSize(groups: readonly Group[]): number {
  const sizes = [...groupBy(groups, ({ length }) => length)];
  return sizes.sort(([a, ofA], [b, ofB]) => ofB.length - ofA.length || b - a)[0]?.[0] ?? 0;
}

/** The time of a reading in milliseconds; 0 if the file has no times. */
export function timeOf(row: MeasurementRow | undefined): number {
  return row?.time?.getTime() ?? 0;
}
