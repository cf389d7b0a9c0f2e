import { quote } from "../unusable-file.ts";
import type { PlannedChart } from "./plan-for-file.ts";

/** Says how the readings were divided into charts and subgroups. Charts that were formed alike share a sentence. */
export function arrangementNotes(charts: readonly PlannedChart[]): string[] {
  const alike = Map.groupBy(charts, ({ arrangement }) => arrangement);
  const notes = Array.from(alike, ([arrangement, own]) => {
    const subject = own.length > 1 && alike.size === 1 ? "Each chart" : own.map(quotedName).join(", ");
    return `${subject}: ${arrangement}`;
  });
  const characteristics = new Set(charts.map(({ specification }) => specification.characteristic));
  if (characteristics.size === charts.length) return notes;
  return [
    ...notes,
    "Each station has its own charts, limits and indices. If a sample spans stations, such as the cavities of a mould, " +
      "state its number of readings as subgroupSize in the plan",
  ];
}

function quotedName({ specification, station }: PlannedChart): string {
  return quote(specification.characteristic) + (station === "" ? "" : ` at ${quote(station)}`);
}
