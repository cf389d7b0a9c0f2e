import type { MeasurementRow } from "../measurements/measurements-file.ts";
import { maxSubgroup } from "../statistics/constants.ts";
import { groupByLabel } from "./by-label.ts";
import { groupByTime } from "./by-time.ts";
import { byStation, type Group, splitBefore, timeOf, usualSize } from "./groups.ts";

/** The readings of one characteristic, arranged for its charts. */
export interface Subgroups {
  /** Readings per point; 1 for individual values. */
  readonly size: number;
  /** The readings of all complete subgroups, oldest first. Each `size` consecutive readings are one subgroup. */
  readonly charted: Group;
  /** Subgroups with too few or too many readings. Control limits depend on the size, so these are not charted. */
  readonly leftOut: readonly Group[];
  /** Whether the file does not show which readings belong together, so that consecutive readings were counted. */
  readonly isCounted: boolean;
}

/** Options of {@link formSubgroups}. */
export interface SubgroupOptions {
  /** The subgroup size in the control plan; undefined if the plan omits the characteristic. */
  readonly plannedSize: number | undefined;
  /** Whether each line of the file is one subgroup. */
  readonly isWide: boolean;
  /** Rejects an ambiguous file. `why` continues a sentence that begins with the characteristic. */
  readonly refuse: (why: string) => never;
}

/**
 * Arranges the readings of one characteristic into subgroups: by line, by the column `sample`, or else by time.
 *
 * @param inFile in the order of the file; a missing reading has the value NaN
 */
export function formSubgroups(inFile: Group, { plannedSize, isWide, refuse }: SubgroupOptions): Subgroups {
  const rows = inTimeOrder(inFile);
  const present = withoutMissing(rows);
  if (plannedSize !== 1) {
    const stated = isWide
      ? splitBefore(present, ({ line }, index) => line !== present[index - 1]?.line)
      : groupByLabel(present, plannedSize);
    if (stated !== undefined) {
      const size = usualSize(stated);
      if (size > maxSubgroup) refuse(`has ${size} readings in a row, but a subgroup has at most ${maxSubgroup}`);
      return arrange(stated, size, false);
    }
  }
  if (plannedSize === undefined || plannedSize === 1)
    return arrange(
      present.map((row) => [row]),
      1,
      false,
    );

  const timed = groupByTime(rows, plannedSize);
  const remedy = 'add a column "subgroup" that numbers the subgroups';
  if (typeof timed === "number") {
    return refuse(
      `was measured ${timed} at a time, but its subgroupSize is ${plannedSize}: correct the control plan, or ${remedy}`,
    );
  }
  const tied = timed.isCounted && isShuffled(inFile) ? tieBetween(timed.groups) : undefined;
  if (tied !== undefined) {
    refuse(`has several subgroups at the time of line ${tied.line}, and its rows are not in order: ${remedy}`);
  }
  const groups = timed.groups.map(withoutMissing).filter(({ length }) => length > 0);
  return arrange(groups, plannedSize, timed.isCounted);
}

/** Sorts by time. Rows of the same time keep their order, which is reversed if the file has the newest row first. */
function inTimeOrder(rows: Group): Group {
  const stations = byStation(rows);
  const hasStep = (sign: 1 | -1): boolean =>
    stations.some((own) => own.some((row, index) => index > 0 && sign * (timeOf(row) - timeOf(own[index - 1])) > 0));
  const direction = hasStep(-1) && !hasStep(1) ? -1 : 1;
  return rows.toSorted((a, b) => timeOf(a) - timeOf(b) || direction * (a.line - b.line));
}

/** Whether a station's rows of one time are scattered, so that their order means nothing. Whole days may be in any order. */
function isShuffled(rows: Group): boolean {
  return byStation(rows).some((own) => {
    const runs = splitBefore(own, (row, index) => timeOf(row) !== timeOf(own[index - 1]));
    return runs.length > new Set(own.map(timeOf)).size;
  });
}

/** A reading that begins a group at the same time and station at which the previous group ends. */
function tieBetween(groups: readonly Group[]): MeasurementRow | undefined {
  return groups.find(([first], index) => {
    const previous = groups[index - 1]?.at(-1);
    return first?.station === previous?.station && timeOf(first) === timeOf(previous);
  })?.[0];
}

function withoutMissing(rows: Group): Group {
  const isPresent = ({ value }: MeasurementRow): boolean => !Number.isNaN(value);
  return rows.every(isPresent) ? rows : rows.filter(isPresent);
}

function arrange(groups: readonly Group[], size: number, isCounted: boolean): Subgroups {
  const ordered = inChartOrder(groups);
  return {
    size,
    charted: ordered.filter(({ length }) => length === size).flat(),
    leftOut: ordered.filter(({ length }) => length !== size),
    isCounted,
  };
}

/** Sorts subgroups by time, and those of the same time by their sample numbers, unless a number is used twice. */
function inChartOrder(groups: readonly Group[]): Group[] {
  const byTime = (a: Group, b: Group): number => timeOf(a[0]) - timeOf(b[0]);
  const inTime = groups.toSorted(byTime);
  if (inTime.every((group, index) => index === 0 || byTime(group, inTime[index - 1] ?? []) > 0)) return inTime;
  const numbered = inTime.map((group) => ({
    group,
    number: Number(/^\D*(\d+)$/.exec(group[0]?.sample ?? "")?.[1] ?? 0),
    station: group[0]?.station ?? "",
  }));
  type Numbered = (typeof numbered)[number];
  const compare = (a: Numbered, b: Numbered): number =>
    byTime(a.group, b.group) || a.number - b.number || a.station.localeCompare(b.station);
  numbered.sort(compare);
  const hasRepeats = numbered.some(
    (each, index) => index > 0 && each.number > 0 && compare(each, numbered[index - 1] as Numbered) === 0,
  );
  return hasRepeats ? inTime : numbered.map(({ group }) => group);
}
