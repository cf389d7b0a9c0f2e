import { maxSubgroup } from "../statistics/constants.ts";
import { byStation, type Group, splitBefore, timeOf, usualSize } from "./groups.ts";

/** Intervals between readings that differ by less than this factor count as equal. This bounds the search to about a hundred steps. */
const intervalResolution = 1.25;
/** A pause this many times as long as the median interval ends a sample, whatever the control plan says. */
const pauseFactor = 5;
/** Readings that are usually this far apart were not taken together, even if nights separate them into shifts. */
const separateReadingsMs = 15 * 60_000;
/** Many gauges and spreadsheets save times without seconds, so an interval of a minute need not be a pause. */
const clockResolutionMs = 60_000;
/** Readings are on a fixed schedule if more than this fraction of their intervals is the same. */
const scheduledFraction = 0.9;

/** Subgroups found without a column `sample`. */
export interface TimedGroups {
  readonly groups: Group[];
  /** Whether the times did not suffice, so that consecutive readings were counted. */
  readonly isCounted: boolean;
}

/**
 * Forms subgroups of `size` readings that were taken together at one station. If the times show no samples, counts consecutive readings.
 *
 * @param rows in the order of time
 * @returns the size of the samples instead, if the times show samples of another size
 */
export function groupByTime(rows: Group, size: number): TimedGroups | number {
  const stations = byStation(rows);
  // Without times there are no pauses to search for, unless the readings are so few that they may be one sample.
  if (rows.at(0)?.time === undefined && stations.length === 1 && rows.length > size) {
    return { groups: countOff(rows, size), isCounted: true };
  }
  const samples = samplesOfSize(stations, size) ?? (stations.length > 1 ? samplesOfSize([rows], size) : undefined);
  const bursts = samples ?? burstsOf(stations, size);
  if (bursts === undefined) return { groups: stations.flatMap((own) => countOff(own, size)), isCounted: true };
  if (samples === undefined && usualSize(bursts) % size !== 0) return usualSize(bursts);
  // Several samples may share a date. With a reading too few, nothing shows where each ends, so they stay one oversized group.
  const groups = bursts.flatMap((burst) =>
    burst.length > size && burst.length % size === 0 ? countOff(burst, size) : [burst],
  );
  return { groups, isCounted: groups.length > bursts.length };
}

/** The samples that the times show, if most of them have the same size. For a characteristic that has no planned size. */
export function samplesByTime(rows: Group): Group[] | undefined {
  if (rows.at(0)?.time === undefined) return undefined;
  const bursts = burstsOf(byStation(rows)) ?? [];
  const size = usualSize(bursts);
  const completeCount = bursts.filter(({ length }) => length === size).length;
  return size <= maxSubgroup && completeCount * size > rows.length / 2 ? bursts : undefined;
}

/** Splits at the pause that yields the most groups of `size`, provided that these have most of the readings. */
function samplesOfSize(series: readonly Group[], size: number): Group[] | undefined {
  const intervals = series.map(intervalsOf);
  const longestOfClass = new Map<number, number>();
  for (const ms of intervals.flat()) {
    const lengthClass = Math.floor(Math.log(ms) / Math.log(intervalResolution));
    longestOfClass.set(lengthClass, Math.max(ms, longestOfClass.get(lengthClass) ?? 0));
  }
  const [best] = [...longestOfClass.values()]
    .map((withinMs) => ({
      withinMs,
      complete: intervals.reduce((sum, own) => sum + countComplete(own, withinMs, size), 0),
    }))
    .sort((a, b) => b.complete - a.complete || b.withinMs - a.withinMs);
  const total = series.reduce((sum, { length }) => sum + length, 0);
  return best !== undefined && best.complete * size > total / 2 ? splitAtPauses(series, best.withinMs) : undefined;
}

/** How many groups have exactly `size` readings, if intervals longer than `withinMs` separate them. */
function countComplete(intervals: readonly number[], withinMs: number, size: number): number {
  let complete = 0;
  let length = 1;
  for (const ms of intervals) {
    if (ms > withinMs && length === size) complete++;
    length = ms > withinMs ? 1 : length + 1;
  }
  return length === size ? complete + 1 : complete;
}

/** The readings between long pauses, unless they are continuous production, which also has pauses. */
function burstsOf(series: readonly Group[], plannedSize?: number): Group[] | undefined {
  const intervals = series.flatMap(intervalsOf);
  const medianMs = median(intervals);
  const withinMs = pauseFactor * medianMs;
  const bursts = splitAtPauses(series, withinMs);
  const size = usualSize(bursts);
  if (bursts.length <= 2 * series.length || size === 1 || (size > maxSubgroup && medianMs > 0)) return undefined;
  if (medianMs >= separateReadingsMs && (plannedSize === undefined || size % plannedSize !== 0)) return undefined;
  // Parts that arrive at random give groups of all sizes, between pauses that barely count as such.
  const haveOneSize = bursts.filter(({ length }) => length === size).length * size > intervals.length / 2;
  const pauseMs = median(intervals.filter((ms) => ms > withinMs));
  return haveOneSize || pauseMs > Math.max(2 * withinMs, clockResolutionMs) ? bursts : undefined;
}

/** Takes `size` consecutive readings at a time. If the count does not work out, a skipped time of a fixed schedule is a missing reading. */
function countOff(rows: Group, size: number): Group[] {
  const intervals = rows.length % size === 0 ? [] : intervalsOf(rows);
  const stepMs = median(intervals);
  const isScheduled =
    stepMs > 0 && intervals.filter((ms) => ms === stepMs).length > scheduledFraction * intervals.length;
  let position = 0;
  return splitBefore(rows, (_, index) => {
    const subgroup = Math.floor(position / size);
    position += isScheduled && intervals[index - 1] === 2 * stepMs ? 2 : 1;
    return Math.floor(position / size) > subgroup;
  });
}

function splitAtPauses(series: readonly Group[], withinMs: number): Group[] {
  return series.flatMap((rows) =>
    splitBefore(rows, (row, index) => timeOf(row) - timeOf(rows.at(index - 1)) > withinMs),
  );
}

function intervalsOf(rows: Group): number[] {
  return rows.slice(1).map((row, index) => timeOf(row) - timeOf(rows.at(index)));
}

function median(values: readonly number[]): number {
  return Float64Array.from(values).sort()[(values.length - 1) >> 1] ?? 0;
}
