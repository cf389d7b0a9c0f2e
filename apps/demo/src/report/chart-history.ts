import { setImmediate } from "node:timers/promises";
import { addMeasurement, emptyChart } from "../charts/chart.ts";
import type { ChartLimits } from "../contracts/index.ts";
import type { Progress } from "../progress.ts";
import type { PlannedChart } from "./plan-for-file.ts";

/** Readings between two turns of the event loop, in which Ctrl-C is noticed. */
const batchSize = 10_000;

/** A characteristic's charts. Each array has an element per point, of which a file may have millions. */
export interface ChartHistory {
  readonly limits: ChartLimits | undefined;
  readonly location: Float64Array;
  /** NaN for the first individual value, which has no moving range. */
  readonly spread: Float64Array;
  /** The alarms of the location chart: bit n is set if Nelson rule n raised one. */
  readonly alarms: Uint16Array;
}

/** Plots a characteristic's readings with the same code as the live charts. */
export async function chartHistoryOf(
  { specification, charted }: PlannedChart,
  progress: Progress,
  signal: AbortSignal,
): Promise<ChartHistory> {
  const pointCount = charted.length / specification.subgroupSize;
  const location = new Float64Array(pointCount);
  const spread = new Float64Array(pointCount);
  const alarms = new Uint16Array(pointCount);
  const state = emptyChart();
  // The report takes each point's station and time from its row.
  const time = new Date(0);
  let sequence = 0;
  for (let start = 0; start < charted.length; start += batchSize) {
    const batch = charted.slice(start, start + batchSize);
    for (const { value } of batch) {
      const measurement = { station: "", sequence: ++sequence, value, time, verdict: "unspecified" } as const;
      for (const event of addMeasurement(state, specification, measurement) ?? []) {
        if (event.type === "point") {
          location[event.value.number - 1] = event.value.location;
          spread[event.value.number - 1] = event.value.spread ?? Number.NaN;
        } else if (event.type === "alarm" && event.value.chart === "location") {
          const index = event.value.point - 1;
          alarms[index] = (alarms[index] ?? 0) | (1 << event.value.rule);
        }
      }
    }
    progress.advance(batch.length);
    await setImmediate(undefined, { signal });
  }
  return { limits: state.limits, location, spread, alarms };
}
