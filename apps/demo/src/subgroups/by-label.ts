import { maxSubgroup } from "../statistics/constants.ts";
import { byStation, type Group, splitBefore, timeOf, usualSize } from "./groups.ts";

const dayMs = 86_400_000;

/**
 * Forms subgroups by the column `sample`. Stations count their samples separately, and numbers may start again, for example each day.
 *
 * @param rows in the order of time
 * @param plannedSize the subgroup size in the control plan, if there is one
 * @returns undefined if the column does not name subgroups, but numbers the parts
 */
export function groupByLabel(rows: Group, plannedSize: number | undefined): Group[] | undefined {
  if (rows.every(({ sample }) => sample === undefined)) return undefined;
  const stations = byStation(rows);
  const labelled = stations.flatMap(sameLabel);
  if (usualSize(labelled) !== plannedSize) {
    // A sample may also span stations, such as the cavities of a mould.
    const shared = sameLabel(rows);
    if (usualSize(labelled) === 1 || usualSize(shared) === plannedSize) return ifSubgroups(shared);
  }

  const runs = stations.flatMap(runsOf);
  if (runs.length === labelled.length) return ifSubgroups(labelled);

  // Some label returns after another: the rows are shuffled or stacked, or the label is used again.
  const daily = labelled.flatMap((group) => group.groupBy((row) => Math.floor(timeOf(row) / dayMs)));
  const widestFirst = [labelled, daily, runs].filter(ifSubgroups);
  const sizes = widestFirst.map(usualSize);
  // A sample has the planned size, or else that of the narrowest grouping. Equal labels are joined unless that makes a sample larger.
  const size = sizes.find((each) => each === plannedSize) ?? sizes.at(-1) ?? 0;
  const ofSize = widestFirst.filter((_, index) => sizes[index] === size);
  const samples = ofSize.find((groups) => groups.every(({ length }) => length <= size)) ?? ofSize.at(-1);
  if (samples === undefined || usualSize(runs) > 1) return samples;

  // The label changes with every reading, so it may count the pieces of each subgroup, from 1 to n.
  const neverSharesTime = labelled.every((group) => new Set(group.map(timeOf)).size === group.length);
  const countsToSize = new Set(labelled.map(([first]) => first?.sample)).size === plannedSize;
  const isPieceNumber = size === plannedSize ? neverSharesTime && countsToSize : neverSharesTime || countsToSize;
  return isPieceNumber ? undefined : samples;
}

/** Groups consecutive readings with the same label, separately for each station unless a sample spans stations. */
export function groupByRun(rows: Group): Group[] {
  const runs = byStation(rows).flatMap(runsOf);
  return usualSize(runs) > 1 ? runs : runsOf(rows);
}

function runsOf(rows: Group): Group[] {
  return splitBefore(rows, ({ sample }, index) => sample !== rows.at(index - 1)?.sample);
}

/** Groups all readings with the same label, wherever they are. */
export function sameLabel(rows: Group): Group[] {
  return rows.groupBy(({ sample, line }) => sample ?? line);
}

function ifSubgroups(groups: Group[]): Group[] | undefined {
  const size = usualSize(groups);
  return size >= 2 && size <= maxSubgroup ? groups : undefined;
}
