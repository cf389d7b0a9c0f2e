import type { Client } from "pipit";
import type { Alarm, ChartLimits, ChartSummary, Charts, Point } from "../contracts/index.ts";

type PlottedPoint = Pick<Point, "number" | "location" | "spread">;

/** All events of a characteristic's charts. */
export interface ChartHistory {
  readonly limits: ChartLimits | undefined;
  readonly points: readonly PlottedPoint[];
  readonly alarms: readonly Alarm[];
}

/** Reads all events of a characteristic's charts, up to the latest one. */
export async function readChartHistory(
  charts: Client<typeof Charts>,
  { characteristic, lastEvent }: ChartSummary,
  signal: AbortSignal,
): Promise<ChartHistory> {
  const points: PlottedPoint[] = [];
  const alarms: Alarm[] = [];
  let limits: ChartLimits | undefined;
  if (lastEvent === 0) return { limits, points, alarms };
  const options = { signal, timeoutMs: Number.POSITIVE_INFINITY };
  for await (const { number, event } of charts.watch({ characteristic, after: 0 }, options)) {
    if (event.type === "point") points.push(plotted(event.value));
    else if (event.type === "alarm") alarms.push(event.value);
    else if (event.type === "limits") limits = event.value;
    if (number >= lastEvent) break;
  }
  return { limits, points, alarms };
}

/** Drops the fields that the report does not use, since a file may have millions of points. */
function plotted({ number, location, spread }: Point): PlottedPoint {
  return { number, location, spread };
}
