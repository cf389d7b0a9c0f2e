import { ChangeSignal } from "nodes/change-signal";
import { type Client, createClient, createServer } from "pipit";
import { ChartStore } from "../charts/chart-store.ts";
import { chartHandlers } from "../charts/handlers.ts";
import { type ChartSummary, Charts } from "../contracts/index.ts";
import { judge } from "../inspection/judge.ts";
import { Progress } from "../progress.ts";
import { readChartHistory } from "./chart-history.ts";
import type { ReportedCharacteristic } from "./html-report.ts";
import type { PlannedChart } from "./plan-for-file.ts";
import { countOutside, signalsOf } from "./violations.ts";

/** Readings per call. */
const batchSize = 1000;

/**
 * Serves `demo.Charts` in this process, sends it the readings over TCP, and reads the charts back. `isComplete` says whether the
 * service's counts match the file's.
 */
export async function computeCharts(
  planned: readonly PlannedChart[],
  signal: AbortSignal,
): Promise<{ reported: ReportedCharacteristic[]; isComplete: boolean }> {
  const plan = new Map(planned.map(({ specification }) => [specification.characteristic, specification]));
  // Without a path, SQLite spills to a temporary file, which it deletes.
  const store = await ChartStore.open("");
  const server = createServer().handle(
    Charts,
    chartHandlers({ owner: "charts", plan, store, changes: new ChangeSignal() }),
  );
  const { host, port } = await server.listen();
  const client = createClient({ target: `${host}:${port}` });
  try {
    const charts = client.service(Charts);
    await record(charts, planned, signal);
    console.log("Drawing the charts …");
    const summaries = new Map((await charts.list({})).charts.map((summary) => [summary.characteristic, summary]));
    const reported: ReportedCharacteristic[] = [];
    let isComplete = true;
    for (const chart of planned) {
      const { specification, rows, charted } = chart;
      const summary = summaries.get(specification.characteristic) as ChartSummary;
      isComplete &&=
        summary.measurementCount === charted.length &&
        summary.outOfSpecification === countOutside(charted, specification);
      const history = await readChartHistory(charts, summary, signal);
      let signalCount = 0;
      for (const _ of signalsOf(history)) signalCount++;
      reported.push({ ...chart, history, signalCount, outsideCount: countOutside(rows, specification) });
    }
    return { reported, isComplete };
  } finally {
    await client.close();
    await server.close({ graceMs: 0 });
    store.close();
  }
}

async function record(
  charts: Client<typeof Charts>,
  planned: readonly PlannedChart[],
  signal: AbortSignal,
): Promise<void> {
  const total = planned.reduce((sum, { charted }) => sum + charted.length, 0);
  const progress = new Progress(total, "measurements");
  for (const { specification, charted } of planned) {
    for (let start = 0; start < charted.length; start += batchSize) {
      // The file is the only sender. The report takes each reading's own station from its row.
      const measurements = charted.slice(start, start + batchSize).map(({ value, time = new Date(0) }, index) => ({
        station: "",
        sequence: start + index + 1,
        value,
        time,
        verdict: judge(value, specification),
      }));
      await charts.record({ characteristic: specification.characteristic, measurements }, { signal });
      progress.advance(measurements.length);
    }
  }
  progress.end();
}
