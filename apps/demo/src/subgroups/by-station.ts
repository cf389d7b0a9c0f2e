import {
  formSubgroups,
  refuseIfTransposed,
  type SubgroupOptions,
  type Subgroups,
  withoutMissing,
} from "./form-subgroups.ts";
import { byStation, type Group } from "./groups.ts";

/** The readings of a characteristic that share control limits and indices. */
export interface Series {
  /** Empty if the file names no stations, or if the samples span several. */
  readonly station: string;
  /** All its readings, in the order of the file. */
  readonly rows: Group;
  readonly subgroups: Subgroups;
}

/**
 * Divides the readings of one characteristic by station, and forms the subgroups of each.
 *
 * Five cavities of a mould look exactly like five machines with one reading each. So stations stay together only if the plan states a
 * `subgroupSize`, and a sample has that many readings only across stations.
 *
 * @param inFile in the order of the file; a missing reading has the value NaN
 */
export function seriesByStation(inFile: Group, options: SubgroupOptions): Series[] {
  // The direction of a table shows in all its rows, and not in those of one station.
  if (options.isWide && options.byColumn !== true) refuseIfTransposed(inFile, options);
  const stations = byStation(inFile)
    .map((own) => ({ own, rows: withoutMissing(own) }))
    .filter(({ rows }) => rows.length > 0);
  if (stations.length > 1 && options.isSizeStated && options.plannedSize !== 1) {
    const subgroups = formSubgroups(inFile, options);
    if (subgroups.size === options.plannedSize && spansStations(subgroups)) {
      return [{ station: "", rows: withoutMissing(inFile), subgroups }];
    }
  }
  return stations.map(({ own, rows }) => {
    const subgroups = formSubgroups(own, options);
    refuseIfOversized(subgroups, options);
    return { station: rows.at(0)?.station ?? "", rows, subgroups };
  });
}

/** Samples with more readings than the plan states may mix stations, or include a row that is no reading. */
function refuseIfOversized({ size, charted }: Subgroups, options: SubgroupOptions): void {
  const { plannedSize = 1, isSizeStated, subgroup, refuse } = options;
  if (!isSizeStated || subgroup !== undefined || plannedSize === 1 || size <= plannedSize) return;
  refuse(
    `has samples of ${size} readings, as in line ${charted.at(0)?.line}, but its subgroupSize is ${plannedSize}. ` +
      `If they mix stations, name that column by --station. If a sample does have ${size} readings, correct the plan`,
  );
}

function spansStations({ size, charted }: Subgroups): boolean {
  return charted.some(({ station }, index) => station !== charted.at(index - (index % size))?.station);
}
