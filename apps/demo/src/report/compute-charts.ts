import { Progress } from "../progress.ts";
import { processCapability } from "../statistics/chart-statistics.ts";
import { chartHistoryOf } from "./chart-history.ts";
import type { ReportedCharacteristic } from "./html-report.ts";
import { worstFirst } from "./overview.ts";
import type { PlannedChart } from "./plan-for-file.ts";
import { countOutside, signalsOf } from "./violations.ts";

/** Computes all charts with their indices, and counts their violations. The worst comes first. */
export async function computeCharts(
  planned: readonly PlannedChart[],
  signal: AbortSignal,
): Promise<{ reported: ReportedCharacteristic[] }> {
  const total = planned.reduce((sum, { charted }) => sum + charted.length, 0);
  const progress = new Progress(total, "measurements");
  const reported: ReportedCharacteristic[] = [];
  for (const chart of planned) {
    const { specification, rows } = chart;
    const history = await chartHistoryOf(chart, progress, signal);
    let signalCount = 0;
    for (const _ of signalsOf(history)) signalCount++;
    const values = rows.map(({ value }) => value);
    reported.push({
      ...chart,
      history,
      signalCount,
      measurementCount: rows.length,
      outsideCount: countOutside(rows, specification),
      capability: processCapability(specification, values, history.limits && history.spread.filter(Number.isFinite)),
    });
  }
  progress.end();
  return { reported: reported.sort(worstFirst) };
}
