import type { Measurement, Source } from "../contracts/index.ts";
import type { MeasurementSource } from "./stream-station.ts";

/** Measurements by their position, which need not be in memory as objects. */
export type MeasurementList = Pick<readonly Measurement[], "at" | "length">;

/** A source of existing measurements, which are available at once. */
export function fileSource(measurements: MeasurementList): MeasurementSource {
  return { take: (index) => measurements.at(index - 1), acknowledged() {} };
}

/** How many of `measurements`, counted from the first, are recorded without a gap. */
export function recordedPrefix(measurements: MeasurementList, sources: readonly Source[]): number {
  const last = new Map(sources.map((source) => [keyOf(source), source.lastSequence]));
  for (let count = 0; ; count++) {
    const next = measurements.at(count);
    if (next === undefined || next.sequence > (last.get(keyOf(next)) ?? 0)) return count;
  }
}

function keyOf({ station, characteristic }: { readonly station: string; readonly characteristic: string }): string {
  return JSON.stringify([station, characteristic]);
}
