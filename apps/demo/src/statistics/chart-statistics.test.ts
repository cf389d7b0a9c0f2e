import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { ChangeSignal } from "@pipit/nodes/change-signal";
import { createClient, createServer } from "pipit";
import { memory } from "pipit/testing";
import { ChartStore } from "../charts/chart-store.ts";
import { chartHandlers } from "../charts/handlers.ts";
import { Charts, type Specification } from "../contracts/index.ts";
import type { Capability, Chart, LiveEvent } from "../gateway/events.ts";
import { followCharts } from "../gateway/follow-charts.ts";
import { LiveState } from "../gateway/live-state.ts";
import { markedPoints } from "../gateway/marked-points.ts";
import { limitsOf } from "../gateway/to-page.ts";
import { judge } from "../inspection/judge.ts";
import { parseMeasurements } from "../measurements/measurements-file.ts";
import { Progress } from "../progress.ts";
import { computeCharts } from "../report/compute-charts.ts";
import { htmlReport, type ReportedCharacteristic } from "../report/html-report.ts";
import { planForFile } from "../report/plan-for-file.ts";
import { signalsOf } from "../report/violations.ts";
import { normalAt } from "../stations/random.ts";

const characteristic = "size";
const row = { characteristic, unit: "mm", lower: 4, upper: 17, baselinePoints: 25 };

/** What the page knows after the gateway has followed a chart of these values. */
async function onPage(
  t: TestContext,
  specification: Specification,
  values: readonly number[],
): Promise<{ chart: Chart; capability: Capability }> {
  const store = await ChartStore.open(":memory:");
  t.after(() => store.close());
  const plan = new Map([[characteristic, specification]]);
  const transport = memory();
  await using server = createServer().handle(
    Charts,
    chartHandlers({ owner: "a", plan, store, changes: new ChangeSignal() }),
  );
  await server.listen({ transport });
  await using client = createClient({ target: transport.address, transport });
  const time = new Date(0);
  const measurements = values.map((value, i) => ({
    station: "s",
    sequence: i + 1,
    value,
    time,
    verdict: judge(value, row),
  }));
  await client.service(Charts).record({ characteristic, measurements });
  // A change of owner marks the end of the events.
  const live = new LiveState();
  const done = new AbortController();
  function emit(event: LiveEvent): void {
    live.apply(event);
    if (event.type === "capability") store.takeOver(characteristic, "b", time);
    if (event.type === "chart" && event.chart.owner === "b") done.abort();
  }
  await followCharts({ client, emit, addToJournal: () => {}, signal: done.signal });
  live.publish();
  const { charts, capability } = live.published;
  return { chart: charts[characteristic] as Chart, capability: capability[characteristic] as Capability };
}

async function inReport(
  t: TestContext,
  specification: Specification,
  values: readonly number[],
): Promise<ReportedCharacteristic & { html: string }> {
  t.mock.method(console, "log", () => {});
  t.mock.method(Progress.prototype, "advance", () => {});
  const file = parseMeasurements([characteristic, ...values].join("\n"), "m.csv");
  const planned = planForFile(new Map([[characteristic, specification]]), file, "m.csv");
  const { reported } = await computeCharts(planned, t.signal);
  const rest = { file: "m.csv", notes: [], bad: [], badCount: 0 };
  return {
    ...(reported[0] as ReportedCharacteristic),
    html: [...htmlReport({ ...rest, characteristics: reported })].join(""),
  };
}

for (const [kind, subgroupSize] of [
  ["xbar-r", 5],
  ["xbar-s", 6],
  ["i-mr", 1],
] as const) {
  test(`the page and the report have equal limits, indices and marked points on an ${kind} chart`, async (t) => {
    const specification = { ...row, chart: kind, subgroupSize };
    // The variation doubles after the baseline, and points 51 to 54 are far too high.
    const values = Array.from({ length: 70 * subgroupSize }, (_, i) => {
      const point = Math.floor(i / subgroupSize) + 1;
      return 10 + normalAt(1, "size", i) * (point > 25 ? 2 : 1) + (point > 50 && point < 55 ? 12 : 0);
    });
    const { chart, capability } = await onPage(t, specification, values);
    const { history, html } = await inReport(t, specification, values);

    assert.ok(history.limits);
    assert.deepEqual(chart.limits, limitsOf(history.limits));
    for (const index of ["cp", "cpk", "pp", "ppk"] as const) {
      const printed = new RegExp(`<dt>${index}</dt><dd>([\\d.]+)<`, "i").exec(html)?.[1];
      assert.equal(capability[index]?.toFixed(3), Number(printed).toFixed(3), index);
    }
    const marks = (["location", "spread"] as const).flatMap((panel) =>
      markedPoints(chart, panel).flatMap(({ number, rules }) => rules.map((rule) => `${panel} ${number} ${rule}`)),
    );
    const signals = Array.from(signalsOf(history), (signal) => `${signal.chart} ${signal.point} ${signal.rule}`);
    assert.deepEqual(marks.sort(), signals.sort());
    for (const point of [51, 52, 53, 54]) assert.ok(marks.includes(`location ${point} 1`));

    const outOfSpecification = values.filter((value) => value < row.lower || value > row.upper).length;
    assert.deepEqual(chart.parts, { measured: values.length, outOfSpecification });
    assert.ok(html.includes(` ${outOfSpecification} measurements out of specification.`));
    assert.equal(chart.subgroupSize, subgroupSize);
  });
}

test("the live Cp describes the latest 500 measurements", async (t) => {
  // Ranges of 4, then 100 ranges of 12, and an incomplete subgroup.
  const values = Array.from({ length: 702 }, (_, i) => 10 + ((i % 5) - 2) * (i < 200 ? 1 : 3));
  const { capability } = await onPage(t, { ...row, chart: "xbar-r", subgroupSize: 5 }, values);
  assert.equal(capability.cp?.toFixed(3), (13 / (6 * (12 / 2.326))).toFixed(3));
});
