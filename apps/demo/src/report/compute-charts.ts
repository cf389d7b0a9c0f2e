import { Progress } from "../progress.ts";
import { chartHistoryOf } from "./chart-history.ts";
import type { ReportedCharacteristic } from "./html-report.ts";
import type { PlannedChart } from "./plan-for-file.ts";
import { countOutside, signalsOf } from "./violations.ts";

/** Computes the charts of all characteristics, and counts their violations. */
export async function computeCharts(
  planned: readonly PlannedChart[],
  signal: AbortSignal,
): Promise<{ reported: ReportedCharacteristic[] }> {
  const total = planned.reduce((sum, { charted }) => sum + charted.length, 0);
  const progress = new Progress(total, "measurements");
  const reported: ReportedCharacteristic[] = [];
  for (const chart of planned) {
    const history = await chartHistoryOf(chart, progress, signal);
    let signalCount = 0;
    for (const _ of signalsOf(history)) signalCount++;
    reported.push({ ...chart, history, signalCount, outsideCount: countOutside(chart.rows, chart.specification) });
  }
  progress.end();
  return { reported };
}
