import { UnusableFile } from "../unusable-file.ts";
import type { MeasurementRow } from "./reading-columns.ts";
import type { Readings } from "./readings.ts";

const dayMs = 86_400_000;

/** A clock that goes back at least this far has passed midnight. A shorter step is a row out of order. */
const minStepBackMs = dayMs / 2;

/** A row that was measured after the midnight that ends its date. */
interface LateRow {
  readonly line: number;
  readonly time: Date;
  /** Whether no sample number shows that the rows after midnight follow those before it. */
  readonly isAmbiguous: boolean;
}

/**
 * Finds night shifts that were written below the date on which they began.
 *
 * @returns the real time of each line that was measured after midnight
 * @throws UnusableFile if the file has no sample numbers that tell a night shift from rows out of order
 */
export function timesAfterMidnight(rows: Readings, path: string): Map<number, Date> {
  const lateRows = rows
    .groupBy(({ characteristic, station }) => `${characteristic}\n${station}`)
    .flatMap((series) => {
      const [forwards, backwards] = [lateRowsOf(series, 1), lateRowsOf(series, -1)];
      if (forwards?.length === 0 || backwards?.length === 0) return [];
      return forwards ?? backwards ?? [];
    });
  const ambiguous = lateRows.find(({ isAmbiguous }) => isAmbiguous);
  if (ambiguous !== undefined) {
    throw new UnusableFile(
      `${path} line ${ambiguous.line}: the time passes midnight, but the date stays the same. ` +
        "In a night shift, give the rows after midnight the next date. Otherwise, sort the rows by time",
    );
  }
  return new Map(lateRows.map(({ line, time }) => [line, time]));
}

/**
 * The rows that must move to a later day for a series to be in the order of time; undefined if night shifts do not explain its order.
 *
 * @param direction -1 reads the series from its last row, for a file that has the newest row first
 */
function lateRowsOf(series: Readings, direction: 1 | -1): LateRow[] | undefined {
  const lateRows: LateRow[] = [];
  let previous: MeasurementRow | undefined;
  let latestMs = Number.NEGATIVE_INFINITY;
  let firstOfDateMs = 0;
  let days = 0;
  let isAmbiguous = false;
  for (let index = 0; index < series.length; index++) {
    const row = series.at(direction === 1 ? index : -1 - index) as MeasurementRow;
    const ms = timeMs(row);
    if (previous === undefined || dateOf(row) !== dateOf(previous)) {
      firstOfDateMs = ms;
      days = 0;
      isAmbiguous = false;
    } else if (timeMs(previous) - ms >= minStepBackMs) {
      days++;
      isAmbiguous ||= !(numberOf(row) >= numberOf(previous));
    }
    // The same hours come again, as they do where columns were stacked.
    if (isAmbiguous && ms >= firstOfDateMs) return undefined;
    if (ms + days * dayMs < latestMs) return undefined;
    latestMs = ms + days * dayMs;
    if (days > 0) lateRows.push({ line: row.line, time: new Date(latestMs), isAmbiguous });
    previous = row;
  }
  return lateRows;
}

function timeMs({ time }: MeasurementRow): number {
  return time?.getTime() ?? 0;
}

/** The date as the file has it, in days since 1970. */
function dateOf(row: MeasurementRow): number {
  return Math.floor((timeMs(row) + (row.offsetMinutes ?? 0) * 60_000) / dayMs);
}

/** NaN if the row has no sample number. */
function numberOf({ sample = "" }: MeasurementRow): number {
  return Number(/^\D*(\d+)(?:[.,]0+)?$/.exec(sample)?.[1]);
}
