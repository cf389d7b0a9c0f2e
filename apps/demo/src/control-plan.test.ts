import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { readControlPlan } from "./control-plan.ts";
import { parseMeasurements } from "./measurements/measurements-file.ts";
import { type MeasurementRow, ReadingColumns } from "./measurements/reading-columns.ts";
import { Readings } from "./measurements/readings.ts";
import { planForFile } from "./report/plan-for-file.ts";
import { planHint, refuseUnmatched } from "./report/plan-notes.ts";

const folder = mkdtempSync(join(tmpdir(), "pipit-demo-test-"));
process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
let planCount = 0;

function file(content: string | Buffer): string {
  const path = join(folder, `plan-${planCount++}.json`);
  writeFileSync(path, content);
  return path;
}

function plan(rows: object): string {
  return file(JSON.stringify(rows));
}

test("a row with only limits gets X̄ and R charts of five", () => {
  const read = readControlPlan(plan({ width: { unit: "mm", lower: 1, upper: 2 } }));
  assert.deepEqual(
    [...read.values()],
    [
      {
        characteristic: "width",
        unit: "mm",
        lower: 1,
        upper: 2,
        chart: "xbar-r",
        subgroupSize: 5,
        baselinePoints: 25,
        hasDefaultSize: true,
      },
    ],
  );
});

test("a wrong row is refused with the characteristic's name", () => {
  const wrong: readonly (readonly [row: object, words: RegExp])[] = [
    [{ unit: "mm", lower: 2, upper: 1 }, /row "width": expected lower < upper/],
    [{ unit: 1 }, /row "width": unit: expected string/],
    [{ unit: "mm", uper: 2 }, /row "width": "uper" is none of unit, lower, upper, chart, subgroupSize, baselinePoints/],
    [{ unit: "mm", lower: "1,2" }, /row "width": write lower as a number .* without quotes.* instead of "1,2"$/],
    [{ subgroupSize: "5" }, /write subgroupSize as a number/],
    [{ unit: "mm", chart: "pie" }, /row "width": chart: expected one of "xbar-r", "xbar-s", "i-mr", got string "pie"/],
    [{ unit: "mm", subgroupSize: 11 }, /row "width": expected a subgroupSize from 2 to 10/],
    [{ unit: "mm", chart: "xbar-s", subgroupSize: 26 }, /expected a subgroupSize from 2 to 25/],
    [{ unit: "mm", baselinePoints: 1 }, /expected baselinePoints of at least 2/],
  ];
  for (const [row, words] of wrong) assert.throws(() => readControlPlan(plan({ width: row })), words);
  assert.throws(() => readControlPlan("/nowhere/plan.json"), /Cannot read \/nowhere\/plan.json: there is no such file/);
});

test("a plan is read as editors save it and people type it; what is no JSON is named with its line", () => {
  const text = '{\n  // of the shaft\n  "width": { "unit": "µm", "upper": 2 },\n}\n';
  const expected = readControlPlan(file(text));
  assert.equal(expected.get("width")?.unit, "µm");
  const saved: readonly string[] = [`\uFEFF${text}`, text.replaceAll("\n", "\r\n")];
  for (const each of saved) assert.deepEqual(readControlPlan(file(each)), expected);
  assert.throws(() => readControlPlan(file(Buffer.from(text, "latin1"))), /save the control plan as UTF-8$/);
  assert.throws(
    () => readControlPlan(file("{\n“width”: {} }")),
    /line 2: the control plan is not JSON: invalid character '“'$/,
  );
  assert.throws(() => readControlPlan(file("")), /line 1: the control plan is not JSON: invalid end of input$/);
  assert.throws(() => readControlPlan(file("[1]")), /expected an object with a row for each characteristic$/);
});

function rowsOf(characteristic: string, count: number, unit?: string): MeasurementRow[] {
  const row = { line: 7, time: new Date(0), station: "a", characteristic, value: 1, unit };
  return Array.from({ length: count }, () => row);
}

test("a plan is fitted to a file: fewer points for the baseline, and single values for characteristics that are not in it", () => {
  const given = readControlPlan(plan({ width: { unit: "µm", lower: 1, upper: 2 } }));
  const fit = (rows: MeasurementRow[]) => {
    const columns = new ReadingColumns(rows.length);
    for (const row of rows) columns.add(row);
    return planForFile(
      given,
      { withMissing: Readings.of(columns), isWide: false, showsRowsAsSubgroups: false },
      "m.csv",
    );
  };
  const fitted = fit([...rowsOf("Width", 52, "um"), ...rowsOf("colour", 9, "nm")]);
  assert.deepEqual(
    fitted.map(({ specification: { characteristic, chart, baselinePoints, unit } }) => [
      characteristic,
      chart,
      baselinePoints,
      unit,
    ]),
    [
      ["Width", "xbar-r", 10, "µm"],
      ["colour", "i-mr", 9, "nm"],
    ],
  );
  assert.throws(() => fit(rowsOf("width", 1, "mm")), {
    message: 'm.csv line 7: "width" is in mm here, and in µm in the control plan',
  });
});

test("without a plan, one note has a plan for all characteristics, which keeps their charts", () => {
  const tables = [
    "value\n10.1\n10.2",
    "date,Width (mm)\n2026-03-02,10.1",
    "x1,x2\n10.1,10.2\n10.2,10.3",
    "characteristic,sample,value\na,1,5\na,1,6\nb,1,7\nb,2,8",
  ];
  for (const text of tables) {
    const measurements = parseMeasurements(text, "m.csv");
    const before = planForFile(new Map(), measurements, "m.csv");
    const example = planHint(before, false)?.json ?? "";
    const filled = readControlPlan(file(example.replaceAll('"upper":null', '"upper":11')));
    const after = planForFile(filled, measurements, "m.csv");
    assert.deepEqual(
      after.map(({ specification: { lower, upper }, arrangement }) => [lower, upper, arrangement]),
      before.map(({ arrangement }) => [undefined, 11, arrangement]),
    );
    assert.equal(planHint(after, true), undefined);
  }
});

test("a misspelt row of the plan stops the run, and other spacing or letter case is no misspelling", () => {
  const given = readControlPlan(plan({ "Bore diamter": { upper: 1 }, "flange  thickness": { upper: 2 } }));
  const measurements = parseMeasurements("characteristic,value\nBore diameter,5\nFlange thickness,6", "m.csv");
  const charts = planForFile(given, measurements, "m.csv");
  assert.deepEqual(
    charts.map(({ specification }) => specification.upper),
    [undefined, 2],
  );
  assert.throws(
    () => refuseUnmatched(given, charts, "plan.json"),
    /plan.json: the file has no readings of "Bore diamter", and the plan has no row for "Bore diameter".*\n\{"Bore diameter":\{[^{]*\}\}$/,
  );
});

test("a plan may cover more than the file, or less, and the rows that a refusal offers settle it", () => {
  const measurements = parseMeasurements("characteristic,value\nbore,5\ncolour,6", "m.csv");
  const check = (rows: object): void => {
    const given = readControlPlan(plan(rows));
    refuseUnmatched(given, planForFile(given, measurements, "m.csv"), "plan.json");
  };
  check({ bore: {}, colour: {}, length: {} });
  check({ bore: {} });
  assert.throws(
    () => check({ bore: {}, length: {} }),
    ({ message }: Error) => {
      check({ bore: {}, length: {}, ...(JSON.parse(message.slice(message.indexOf("\n"))) as object) });
      return true;
    },
  );
});

test("a file that names no characteristic needs a plan with one row", () => {
  const given = readControlPlan(plan({ bore: {}, length: {} }));
  const charts = planForFile(given, parseMeasurements("value\n5\n6", "m.csv"), "m.csv");
  assert.throws(
    () => refuseUnmatched(given, charts, "plan.json"),
    /rows "bore", "length", and the file does not say which/,
  );
});

test("a note says whether the plan's subgroup size is the default", () => {
  const measurements = parseMeasurements("x1,x2\n10.1,10.2\n10.2,10.3", "m.csv");
  const sizes = [{}, { chart: "xbar-s" }, { subgroupSize: 5 }].map((row) => {
    const given = readControlPlan(plan({ width: { unit: "mm", upper: 11, ...row } }));
    return planForFile(given, measurements, "m.csv")[0]?.notes[0]?.split("subgroupSize is ")[1];
  });
  assert.deepEqual(sizes, ["5 by default", "5 by default", "5"]);
});

test("a row without a unit takes the file's unit, if it has one", () => {
  const given = readControlPlan(plan({ width: { upper: 11, chart: "i-mr" } }));
  const fit = (text: string) => planForFile(given, parseMeasurements(text, "m.csv"), "m.csv")[0]?.specification;
  assert.equal(fit("width\n10.1\n10.2")?.upper, 11);
  assert.equal(fit("width (mm)\n10.1\n10.2")?.unit, "mm");
  assert.throws(() => fit("width\n10.1 mm\n1.2 cm"), /is in cm here, and in mm above/);
});

test("limits without a characteristic are not taken for rows with default values", () => {
  assert.throws(() => readControlPlan(plan({ lower: 1, upper: 2 })), /row "lower": expected an object/);
});
