import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { PlanRow } from "../control-plan.ts";
import { parseMeasurements } from "../measurements/measurements-file.ts";
import { Progress } from "../progress.ts";
import { processCapability } from "../statistics/chart-statistics.ts";
import { computeCharts } from "./compute-charts.ts";
import type { ReportedCharacteristic } from "./html-report.ts";
import { planForFile } from "./plan-for-file.ts";
import { signalsOf } from "./violations.ts";

const individuals: PlanRow = {
  characteristic: "width",
  unit: "",
  chart: "i-mr",
  subgroupSize: 1,
  baselinePoints: 25,
};

async function chartOf(
  t: TestContext,
  lines: readonly string[],
  row: Partial<PlanRow> = {},
): Promise<ReportedCharacteristic> {
  t.mock.method(Progress.prototype, "advance", () => {});
  const file = parseMeasurements(["station,width", ...lines].join("\n"), "m.csv");
  const planned = planForFile(new Map([["width", { ...individuals, ...row }]]), file, "m.csv");
  const [chart] = (await computeCharts(planned, new AbortController().signal)).reported;
  assert.ok(chart);
  return chart;
}

/** A process that drifts, so that σ overall differs from σ within. */
const micrometres = Array.from({ length: 240 }, (_, i) => 10_000 + ((i ** 3 * 31 + i * 7) % 61) + Math.floor(i / 8));
const oneStation = micrometres.map((value) => `A,${value / 1000}`);
const twoStations = micrometres.map((value, i) => (i % 2 === 0 ? `A,${value / 1000}` : `B,${(value + 50) / 1000}`));

const limits = { lower: 9.9, upper: 10.2 };

// Cp, Cpk, Pp and Ppk as test/capability-reference.py computes them, with NumPy 2.4.6 and SciPy 1.17.1.
const references: readonly (readonly [
  name: string,
  lines: string[],
  row: Partial<PlanRow>,
  indices: (number | undefined)[],
])[] = [
  [
    "ranges of 5",
    oneStation,
    { ...limits, chart: "xbar-r", subgroupSize: 5 },
    [2.779995, 2.658911, 2.262698, 2.164145],
  ],
  [
    "deviations of 12",
    oneStation,
    { ...limits, chart: "xbar-s", subgroupSize: 12 },
    [2.455745, 2.348784, 2.262698, 2.164145],
  ],
  ["individual values", oneStation, limits, [2.448989, 2.342322, 2.262698, 2.164145]],
  ["upper limit only", oneStation, { upper: 10.2 }, [undefined, 2.555656, undefined, 2.361251]],
  ["individual values of two stations", twoStations, limits, [2.972048, 2.606156, 1.501844, 1.316951]],
  [
    "ranges of two stations",
    twoStations,
    { ...limits, chart: "xbar-r", subgroupSize: 5 },
    [2.740417, 2.403041, 1.501844, 1.316951],
  ],
];

for (const [name, lines, row, expected] of references) {
  test(`Cp, Cpk, Pp and Ppk agree with SciPy: ${name}`, async (t) => {
    const { specification, rows, history } = await chartOf(t, lines, row);
    const values = rows.map(({ value }) => value);
    const { cp, cpk, pp, ppk } = processCapability(specification, values, history.spread.filter(Number.isFinite));
    for (const [at, index] of [cp, cpk, pp, ppk].entries()) {
      const reference = expected[at];
      if (reference === undefined) assert.equal(index, undefined);
      else assert.ok(Math.abs(Number(index) - reference) < 1e-5, `${index} is not ${reference}`);
    }
  });
}

test("a jump at one station is marked, although it is smaller than the difference between the stations", async (t) => {
  const lines = Array.from({ length: 20 }, (_, i) => [`A,${i === 19 ? 30 : 10 + (i % 2)}`, `B,${50 + (i % 2)}`]);
  const { history, notes } = await chartOf(t, lines.flat());
  const jumps = [...signalsOf(history)].filter(({ chart }) => chart === "spread");
  assert.deepEqual(
    jumps.map(({ point, value }) => [point, value]),
    [[39, 20]],
  );
  assert.match(
    notes.join(),
    /pools 2 stations, with the means "A" 11.45, "B" 50.5. Moving ranges stay within a station/,
  );
});

test("a file with fewer values than the baseline has control limits, also with several stations", async (t) => {
  const { history } = await chartOf(t, twoStations.slice(0, 10));
  assert.equal(history.limits?.basedOn, 10);
});

test("subgroups of several stations get a note, and those of one station none", async (t) => {
  const row = { chart: "xbar-r", subgroupSize: 5 } as const;
  assert.match((await chartOf(t, twoStations, row)).notes.join(), /pools 2 stations.*Subgroups stay within a station/);
  assert.doesNotMatch((await chartOf(t, oneStation, row)).notes.join(), /station/);
});
