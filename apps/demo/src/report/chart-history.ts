import type { Client } from "pipit";
import type { Alarm, ChartLimits, ChartSummary, Charts, Point } from "../contracts/index.ts";

/** All events of a characteristic's charts. */
export interface ChartHistory {
  readonly limits: ChartLimits | undefined;
  readonly points: readonly Point[];
  readonly alarms: readonly Alarm[];
}

/** Reads all events of a characteristic's charts, up to the latest one. Without a `summary`, nothing was charted. */
export async function readChartHistory(
  charts: Client<typeof Charts>,
  summary: ChartSummary | undefined,
): Promise<ChartHistory> {
  if (summary === undefined) return { limits: undefined, points: [], alarms: [] };
  const { characteristic, lastEvent } = summary;
  const points: Point[] = [];
  const alarms: Alarm[] = [];
  let limits: ChartLimits | undefined;
  let last = 0;
  while (last < lastEvent) {
    // If the stream fails, another one begins after the last event seen.
    for await (const { number, event } of charts.watch({ characteristic, after: last }, { hashKey: characteristic })) {
      last = number;
      if (event.type === "point") points.push(event.value);
      else if (event.type === "alarm") alarms.push(event.value);
      else if (event.type === "limits") limits = event.value;
      if (number >= lastEvent) break;
    }
  }
  return { limits, points, alarms };
}
