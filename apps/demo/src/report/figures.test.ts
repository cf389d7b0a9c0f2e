import assert from "node:assert/strict";
import { mock, test } from "node:test";
import type { PlanRow } from "../control-plan.ts";
import { parseMeasurements } from "../measurements/measurements-file.ts";
import { Progress } from "../progress.ts";
import { computeCharts } from "./compute-charts.ts";
import { htmlReport } from "./html-report.ts";
import { planForFile } from "./plan-for-file.ts";

/* The numbers that a report shows. */

async function reportOf(values: readonly (number | string)[], row: Partial<PlanRow>): Promise<string> {
  const planned = { characteristic: "size", unit: "mm", chart: "i-mr", subgroupSize: 1, baselinePoints: 25 } as const;
  const file = parseMeasurements(`size\n${values.join("\n")}`, "m.csv");
  const charts = planForFile(new Map([["size", { ...planned, ...row }]]), file, "m.csv");
  const progressBar = mock.method(Progress.prototype, "advance", () => {});
  const { reported } = await computeCharts(charts, new AbortController().signal).finally(() =>
    progressBar.mock.restore(),
  );
  const rest = { file: "m.csv", notes: [], bad: [], badCount: 0 };
  return [...htmlReport({ ...rest, characteristics: reported })].join("");
}

const figureOf = (html: string, name: string): number =>
  Number(new RegExp(`>${name}(?:</dt><dd>| )([-\\d.e+]+)<`).exec(html)?.[1]);

// The factors d2 and c4 are from Montgomery's appendix VI.
for (const { chart, subgroupSize, sigmaPerOffset } of [
  { chart: "xbar-r", subgroupSize: 4, sigmaPerOffset: 2 / 2.059 },
  { chart: "xbar-s", subgroupSize: 4, sigmaPerOffset: Math.sqrt(4 / 3) / 0.9213 },
  { chart: "i-mr", subgroupSize: 1, sigmaPerOffset: 2 / 1.128 },
] as const) {
  test(`Cp and Cpk of an ${chart} chart use all points, and its limits only the baseline`, async (t) => {
    t.mock.method(console, "log", () => {});
    // Readings alternate around 10, by 1 in the baseline and by 3 after it.
    const values = Array.from(
      { length: 100 * subgroupSize },
      (_, i) => 10 + (i % 2 === 0 ? 1 : -1) * (i < 25 * subgroupSize ? 1 : 3),
    );
    const row = { chart, subgroupSize, lower: 1, upper: 22 };
    const [html, baseline] = [await reportOf(values, row), await reportOf(values.slice(0, 25 * subgroupSize), row)];
    const sigma = 2.5 * sigmaPerOffset;
    for (const [name, expected] of Object.entries({ "σ within": sigma, Cp: 21 / (6 * sigma), Cpk: 9 / (3 * sigma) })) {
      assert.ok(Math.abs(figureOf(html, name) / expected - 1) < 0.005, `${name} is ${figureOf(html, name)}`);
    }
    const limitsOf = (page: string): string[] => page.match(/>[UL]?CL [^<]+/g) ?? [];
    assert.equal(limitsOf(html).length, 6);
    assert.deepEqual(limitsOf(html), limitsOf(baseline));
  });
}

for (const [centre, decimals] of [
  [100, 5],
  [-100, 5],
  [10_000_000, 3],
  [2_400_000_000, 0],
  [0.001, 10],
] as const) {
  test(`limits, ticks and readings keep their digits around ${centre}, with ${decimals} decimals`, async (t) => {
    t.mock.method(console, "log", () => {});
    const step = 10 ** -decimals;
    const at = (steps: number): string => (centre + steps * step).toFixed(decimals);
    const values = [...Array.from({ length: 39 }, (_, i) => at(((i * 7) % 13) - 2)), at(81)];
    const [lower, upper] = [Number(at(-80)), Number(at(80))];
    const html = await reportOf(values, { lower, upper });

    assert.deepEqual([figureOf(html, "LSL"), figureOf(html, "USL")], [lower, upper]);
    // The baseline's mean is 3.76 steps above the centre, and its moving ranges average 6.5 steps.
    const width = (3 * 6.5) / 1.128;
    for (const [name, steps] of Object.entries({ UCL: 3.76 + width, CL: 3.76, LCL: 3.76 - width, mean: 5.925 })) {
      assert.ok(Math.abs((figureOf(html, name) - centre) / step - steps) < 0.6, `${name} is ${figureOf(html, name)}`);
    }
    for (const reason of ["above the upper limit", "rule 1, point 40: one point"]) {
      assert.ok(html.includes(`<td>${Number(at(81))}</td><td>${reason}`), reason);
    }
    const ticks = html.slice(html.lastIndexOf('class="axis"')).match(/>[^<]+<\/text>/g) ?? [];
    assert.ok(ticks.length > 2 && new Set(ticks).size === ticks.length, ticks.join());
  });
}

const goodReadings = Array.from({ length: 124 }, (_, i) => 10 + (((i * 7) % 13) + ((i * 5) % 11) - 11) / 200);
const barsOf = (html: string): string[] => html.match(/(?<=class="bin"[^>]*><title>)\d+/g) ?? [];

test("the histogram has the bars of the good readings, and marks a slipped decimal point", async () => {
  const row = { lower: 9.9, upper: 10.1 };
  const good = await reportOf(goodReadings, row);
  assert.ok(barsOf(good).length > 5);
  assert.doesNotMatch(good, /outlier/);
  for (const [slipped, label] of [
    [[100.2], ">100.2 →<"],
    [[1.002], ">← 1.002<"],
    [[100.2, 1002], ">2 as far as 1002 →<"],
  ] as const) {
    const html = await reportOf([...goodReadings, ...slipped], row);
    assert.deepEqual(barsOf(html), barsOf(good));
    assert.ok(html.includes(label), label);
    assert.ok(figureOf(html, "Ppk") < 0.1);
  }
});

test("an outlier within the specification is marked at its value", async () => {
  const html = await reportOf([...goodReadings, 15], { lower: 0, upper: 20 });
  assert.match(html.slice(html.indexOf("Histogram of")), /class="mark" cx="75.00%"[^>]*><title>15</);
});

test("skewed readings, two peaks, a coarse gauge and a few readings have no outliers", async () => {
  const exponential = Array.from({ length: 500 }, (_, i) => Math.log(500 / (i + 0.5)).toFixed(4));
  const twoPeaks = goodReadings.map((value, i) => value + (i < 30 ? 5 : 0));
  for (const values of [exponential, twoPeaks, [...Array<number>(99).fill(10), 10.1], [10, 10.01, 10.02, 11]]) {
    assert.doesNotMatch(await reportOf(values, {}), /outlier/);
  }
});
