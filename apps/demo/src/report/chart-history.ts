import type { Client } from "pipit";
import type { ChartLimits, ChartSummary, Charts } from "../contracts/index.ts";
import { progressIfLong } from "../progress.ts";

/** A characteristic's charts. Each array has an element per point, of which a file may have millions. */
export interface ChartHistory {
  readonly limits: ChartLimits | undefined;
  readonly location: Float64Array;
  /** NaN for the first individual value, which has no moving range. */
  readonly spread: Float64Array;
  /** The alarms of the location chart: bit n is set if Nelson rule n raised one. */
  readonly alarms: Uint16Array;
}

/** Reads all events of a characteristic's charts, up to the latest one. */
export async function readChartHistory(
  charts: Client<typeof Charts>,
  { characteristic, lastEvent, pointCount, limits }: ChartSummary,
  signal: AbortSignal,
): Promise<ChartHistory> {
  const history = {
    limits,
    location: new Float64Array(pointCount),
    spread: new Float64Array(pointCount),
    alarms: new Uint16Array(pointCount),
  };
  if (lastEvent === 0) return history;
  const progress = progressIfLong(pointCount, "points");
  const options = { signal, timeoutMs: Number.POSITIVE_INFINITY };
  for await (const { number, event } of charts.watch({ characteristic, after: 0 }, options)) {
    if (event.type === "point") {
      const index = event.value.number - 1;
      history.location[index] = event.value.location;
      history.spread[index] = event.value.spread ?? Number.NaN;
      progress?.advance();
    } else if (event.type === "alarm" && event.value.chart === "location") {
      const index = event.value.point - 1;
      history.alarms[index] = (history.alarms[index] ?? 0) | (1 << event.value.rule);
    }
    if (number >= lastEvent) break;
  }
  progress?.end();
  return history;
}
