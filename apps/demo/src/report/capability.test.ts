import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { PlanRow } from "../control-plan.ts";
import { parseMeasurements } from "../measurements/measurements-file.ts";
import { Progress } from "../progress.ts";
import { arrangementNotes } from "./chart-notes.ts";
import { computeCharts } from "./compute-charts.ts";
import type { ReportedCharacteristic } from "./html-report.ts";
import { overview, textOverview } from "./overview.ts";
import { planForFile } from "./plan-for-file.ts";
import { signalsOf } from "./violations.ts";

const individuals: PlanRow = {
  characteristic: "width",
  unit: "",
  chart: "i-mr",
  subgroupSize: 1,
  baselinePoints: 25,
};

async function chartsOf(
  t: TestContext,
  lines: readonly string[],
  row: Partial<PlanRow> = {},
  header = "station,width",
): Promise<ReportedCharacteristic[]> {
  t.mock.method(Progress.prototype, "advance", () => {});
  const file = parseMeasurements([header, ...lines].join("\n"), "m.csv");
  const planned = planForFile(new Map([["width", { ...individuals, ...row }]]), file, "m.csv");
  return (await computeCharts(planned, t.signal)).reported;
}

/** A process that drifts, so that σ overall differs from σ within. */
const micrometres = Array.from({ length: 240 }, (_, i) => 10_000 + ((i ** 3 * 31 + i * 7) % 61) + Math.floor(i / 8));
const oneStation = micrometres.map((value) => `A,${value / 1000}`);
const twoStations = micrometres.map((value, i) => (i % 2 === 0 ? `A,${value / 1000}` : `B,${(value + 50) / 1000}`));

const fourCavities = micrometres.map((value, i) => `${Math.floor(i / 4) + 1},cavity ${i % 4},${value / 1000}`);

const limits = { lower: 9.9, upper: 10.2 };
const ranges = { ...limits, chart: "xbar-r", subgroupSize: 5 } as const;
const bySample = "sample,station,width";

type Indices = readonly (number | undefined)[];

// Cp, Cpk, Pp and Ppk of each station, the worst first, as test/capability-reference.py computes them with NumPy 2.6.0 and SciPy 1.18.1.
const references: readonly (readonly [
  name: string,
  lines: string[],
  row: Partial<PlanRow>,
  stations: Record<string, Indices>,
  header?: string,
])[] = [
  ["ranges of 5", oneStation, ranges, { A: [2.779995, 2.658911, 2.262698, 2.164145] }],
  [
    "deviations of 12",
    oneStation,
    { ...limits, chart: "xbar-s", subgroupSize: 12 },
    { A: [2.455745, 2.348784, 2.262698, 2.164145] },
  ],
  ["individual values", oneStation, limits, { A: [2.448989, 2.342322, 2.262698, 2.164145] }],
  ["upper limit only", oneStation, { upper: 10.2 }, { A: [undefined, 2.555656, undefined, 2.361251] }],
  [
    "individual values of two stations",
    twoStations,
    limits,
    { B: [2.926703, 2.081536, 2.355221, 1.675085], A: [3.01882, 2.890353, 2.171924, 2.079496] },
  ],
  [
    "ranges of two stations",
    twoStations,
    ranges,
    { B: [2.717736, 1.932914, 2.355221, 1.675085], A: [2.76348, 2.645879, 2.171924, 2.079496] },
  ],
  [
    "samples that span four cavities",
    fourCavities,
    { ...ranges, subgroupSize: 4 },
    { "": [2.692351, 2.575084, 2.262698, 2.164145] },
    bySample,
  ],
];

for (const [name, lines, row, expected, header] of references) {
  test(`Cp, Cpk, Pp and Ppk agree with SciPy: ${name}`, async (t) => {
    const charts = await chartsOf(t, lines, row, header);
    assert.deepEqual(
      charts.map(({ station }) => station),
      Object.keys(expected),
    );
    for (const { station, capability } of charts) {
      for (const [at, index] of [capability.cp, capability.cpk, capability.pp, capability.ppk].entries()) {
        const reference = expected[station]?.[at];
        if (reference === undefined) assert.equal(index, undefined);
        else assert.ok(Math.abs(Number(index) - reference) < 1e-5, `${index} is not ${reference}`);
      }
    }
  });
}

test("both overviews have a row for each station, with Cpk and Ppk, and the worst first", async (t) => {
  const charts = await chartsOf(t, twoStations, ranges);
  assert.match(textOverview(charts), /Cpk +Ppk.*\nwidth at B +120 +1.933 +1.675 .*\nwidth at A +120 +2.646 +2.079 /);
  assert.match(
    overview(charts).replace(/(?:<[^>]*>| )+/g, " "),
    /Cpk Ppk .* width at B worst 1.933 1.675 .*\n width at A 2.646 2.079 /,
  );
});

test("each station has its own limits, so its jump is marked, and the difference between stations is not", async (t) => {
  const lines = Array.from({ length: 12 }, (_, i) => [`A,${i === 11 ? 30 : 10 + (i % 2)}`, `B,${50 + (i % 2)}`]);
  const charts = await chartsOf(t, lines.flat());
  assert.deepEqual(
    charts.map(({ station, history }) => [
      station,
      history.limits?.basedOn,
      [...signalsOf(history)].filter(({ rule }) => rule === 1).map(({ chart, point }) => `${chart} ${point}`),
    ]),
    [
      ["A", 12, ["location 12", "spread 12"]],
      ["B", 12, []],
    ],
  );
});

test("samples span stations only if the plan states their size", async (t) => {
  const [mould] = await chartsOf(t, fourCavities, { ...ranges, subgroupSize: 4 }, bySample);
  assert.match(String(mould?.notes), /span 4 stations, with the means "cavity 0" 10\./);
  for (const row of [{ ...ranges, subgroupSize: 4, hasDefaultSize: true }, ranges, limits] as const) {
    const charts = await chartsOf(t, fourCavities, row, bySample);
    assert.deepEqual(
      charts.map(({ rows }) => rows.length),
      [60, 60, 60, 60],
    );
    assert.match(
      arrangementNotes(charts).join("\n"),
      /^Each chart: .*\n.*cavities of a mould.*subgroupSize in the plan$/,
    );
  }
});

test("stations that are measured at the same times keep their own subgroups, each of its own size", async (t) => {
  const lines = [1, 2, 3].flatMap((sample) =>
    ["A", "B", "A", "B", "A"].map((station, i) => `2026-03-0${sample},${sample},${station},${10 + i}`),
  );
  const charts = await chartsOf(t, lines, { chart: "xbar-r", subgroupSize: 3 }, `date,${bySample}`);
  assert.deepEqual(arrangementNotes(charts).slice(0, 2), [
    '"width" at "A": 3 subgroups of 3, by "sample"; in the order of the file',
    '"width" at "B": 3 subgroups of 2, by "sample"; in the order of the file',
  ]);
});

test("a table's direction is settled by all its rows, although each station has few", async (t) => {
  const lines = Array.from({ length: 30 }, (_, i) => `${i % 2 === 0 ? "A" : "B"},10.${i},10.2,10.3`);
  const charts = await chartsOf(t, lines, { ...ranges, hasDefaultSize: true }, "station,Part 1,Part 2,Part 3");
  assert.deepEqual(
    charts.map(({ history }) => history.location.length),
    [15, 15],
  );
});
