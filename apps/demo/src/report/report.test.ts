import assert from "node:assert/strict";
import { test } from "node:test";
import type { Specification } from "../contracts/index.ts";
import { parseMeasurements } from "../measurements/measurements-file.ts";
import { htmlReport } from "./html-report.ts";
import { escapeHtml } from "./html.ts";
import { overview, type Summary, worstFirst } from "./overview.ts";
import { controlChart, histogramChart } from "./svg.ts";
import { outOfSpecification, ruleViolation, signalsOf, violationsCsv } from "./violations.ts";

const time = new Date("2026-03-02T06:00:00Z");
const specification: Specification = {
  characteristic: "width",
  unit: "mm",
  lower: 1,
  upper: 2,
  chart: "i-mr",
  subgroupSize: 1,
  baselinePoints: 2,
};
const row = { line: 7, time, station: "a", characteristic: "width", value: 2.5 };

test("violations are written with their line, quoted where they have a comma, a quote or a formula", () => {
  const outside = outOfSpecification(row, specification);
  assert.ok(outside);
  assert.equal(outOfSpecification({ ...row, value: 2 }, specification), undefined);
  const alarm = ruleViolation(
    { chart: "location", rule: 1, point: 3, value: -1.5, description: "one point beyond three sigma" },
    { ...row, line: 12, station: "b, left", characteristic: '=HYPERLINK("a")' },
  );
  assert.equal(
    [...violationsCsv([outside, alarm])].join(""),
    [
      "\uFEFFline,timestamp,station,characteristic,value,kind,detail",
      "7,2026-03-02 06:00:00,a,width,2.5,specification,above the upper limit 2",
      `12,2026-03-02 06:00:00,"b, left","'=HYPERLINK(""a"")",-1.5,location chart,"rule 1, point 3: one point beyond three sigma"`,
      "",
    ].join("\n"),
  );
});

test("no text becomes a formula, even where Excel splits lines at semicolons", () => {
  const violation = { ...row, time: "06:00", kind: "specification", detail: "" };
  const fieldOf = (station: string): string | undefined =>
    /:00,(.*),width/s.exec([...violationsCsv([{ ...violation, station }])].join(""))?.[1];
  assert.deepEqual(["+1+1", " @A1", "a;=1+1", "a\n-1+1", 'a;"=1', "a-1; b=2"].map(fieldOf), [
    "'+1+1",
    "' @A1",
    "a;'=1+1",
    `"a\n'-1+1"`,
    `"a;'""=1"`,
    "a-1; b=2",
  ]);
});

test("the worst characteristic is chosen by readings outside, then Cpk, then alarms, and equals have none", () => {
  const markedOf = (...figures: readonly Partial<Summary>[]): string[] => {
    const healthy = { specification, measurementCount: 100, outsideCount: 0, signalCount: 0, capability: {} };
    const summaries = figures.map((each, index) => ({ ...healthy, station: String(index), ...each }));
    return overview(summaries.sort(worstFirst)).match(/\d(?=<\/a> <strong)/g) ?? [];
  };
  assert.deepEqual(
    markedOf(
      { outsideCount: 2, capability: { cpk: 0.5 } },
      { outsideCount: 1, measurementCount: 10, capability: { cpk: 1 } },
    ),
    ["1"],
  );
  assert.deepEqual(markedOf({ signalCount: 9 }, { capability: { cpk: 2 } }, { capability: { cpk: 1.1 } }), ["2"]);
  assert.deepEqual(markedOf({}, { signalCount: 1 }, { signalCount: 1 }), ["1", "2"]);
  assert.deepEqual(markedOf({}, {}), []);
  assert.deepEqual(markedOf({ outsideCount: 1 }), []);
});

test("a point without a moving range is not drawn", () => {
  const svg = controlChart("", Float64Array.of(Number.NaN, Number.NaN, 1, Number.NaN, 2), undefined, []);
  assert.equal(svg.match(/class="value"/g)?.length, 2);
  assert.doesNotMatch(svg, /NaN/);
});

test("text from the file cannot become markup", () => {
  const hostile = "<script>alert('x')</script>";
  const { rows } = parseMeasurements(`station,value\n${`${hostile},2.5\n`.repeat(1001)}`, "m.csv");
  const chunks = htmlReport({
    file: hostile,
    notes: [hostile],
    hint: { step: hostile, json: hostile },
    characteristics: [
      {
        specification: { ...specification, characteristic: hostile, unit: hostile },
        history: {
          limits: undefined,
          location: Float64Array.of(),
          spread: Float64Array.of(),
          alarms: Uint16Array.of(),
        },
        station: hostile,
        measurementCount: rows.length,
        capability: { mean: 2.5, sigmaOverall: 0 },
        rows,
        charted: rows,
        signalCount: 0,
        outsideCount: 1001,
        arrangement: hostile,
        notes: [hostile],
        leftOut: [{ line: 3, reason: hostile }],
      },
    ],
    badCount: 1,
    bad: [{ line: 2, reason: hostile }],
  });
  const html = [...chunks].join("");
  assert.ok(!html.includes("<script"));
  assert.ok(html.includes(escapeHtml(hostile)));
  assert.match(html, /1001 measurements of 1 characteristic, 1001 violations, 1 row that/);
});

test("a chart has its limits, a mark per violation, and a bounded number of points", () => {
  const values = Float64Array.from({ length: 100_000 }, (_, i) => (i === 50_000 ? 99 : i % 7));
  const svg = controlChart("X̄", values, { lower: 0, centre: 3, upper: 6 }, [{ index: 50_000, title: "rule 1" }]);
  assert.match(svg, /UCL 6/);
  assert.equal(svg.match(/class="mark"/g)?.length, 1);
  assert.ok((svg.match(/points="([^"]*)"/)?.[1]?.split(" ").length ?? 0) <= 1600);
  // The outlier is still drawn: thinning keeps the lowest and highest value of each part.
  assert.ok(svg.includes(`,${(12).toFixed(1)}`));
});

test("consecutive points beyond the limits are all listed once, although only the first raises an alarm", () => {
  const limits = { lower: -3, centre: 0, upper: 3 };
  const signals = signalsOf({
    location: Float64Array.of(0, 4, 9, -4, 0),
    spread: Float64Array.of(Number.NaN, 2, 3, 4, 5),
    limits: { location: limits, spread: limits, sigmaWithin: 1, basedOn: 2 },
    alarms: Uint16Array.of(0, 1 << 1, 1 << 5, 0, 0),
  });
  assert.deepEqual(
    [...signals].map(({ point, chart, rule }) => `${point} ${chart} ${rule}`),
    ["2 location 1", "3 location 1", "3 location 5", "4 location 1", "4 spread 1", "5 spread 1"],
  );
});

test("the horizontal axis has round point numbers, each with its label", () => {
  const svg = controlChart("", new Float64Array(20).fill(1), undefined, [], (index) => `lot ${index + 101}`);
  const texts = [...svg.matchAll(/>([^<]+)<\/text>/g)].map(([, text]) => text);
  assert.equal(texts.join(), "5,lot 105,10,lot 110,15,lot 115,20,lot 120");
});

test("the label of a specification limit at the left edge extends to the right", () => {
  assert.match(histogramChart("", { from: 74, to: 75, counts: [1] }, 73.9705, 76), /text-anchor="start">LSL 73.9705/);
});

test("a tick at the end of the axis is not lost to rounding", () => {
  assert.match(histogramChart("", { from: 10, to: 10.05, counts: [1] }, 9.9, 10.1), /"middle">10.1</);
});

test("the control limits are drawn over the points and marks", () => {
  const chart = controlChart("X", Float64Array.of(1, 4), { lower: 0, centre: 1, upper: 2 }, [
    { index: 1, title: "rule 1" },
  ]);
  assert.match(chart, /class="values".*class="mark".*class="limit".*class="centre".*class="limit"/);
});

test("marks are small when there are hundreds", () => {
  const marks = Array.from({ length: 300 }, (_, index) => ({ index, title: "rule 1" }));
  assert.match(controlChart("X", new Float64Array(300), undefined, marks), /class="mark"[^>]* r="2"/);
  assert.match(controlChart("X", new Float64Array(300), undefined, marks.slice(0, 9)), /class="mark"[^>]* r="4.5"/);
});
