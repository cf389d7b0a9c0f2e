import assert from "node:assert/strict";
import { test } from "node:test";
import type { PlanRow } from "../control-plan.ts";
import { type FileFormat, parseMeasurements } from "../measurements/measurements-file.ts";
import { planForFile } from "./plan-for-file.ts";

/* Which columns are read, and how their readings are grouped and ordered. In the tables, " / " separates the lines. */

const pairs: PlanRow = { characteristic: "width", unit: "mm", chart: "xbar-r", subgroupSize: 2, baselinePoints: 25 };
const pairsByDefault: PlanRow = { ...pairs, hasDefaultSize: true };

function chart(table: string, format: FileFormat = {}, row: PlanRow = pairsByDefault) {
  const file = parseMeasurements(table.replaceAll(" / ", "\n"), "m.csv", { planned: ["width"], ...format });
  const [planned] = planForFile(new Map([["width", row]]), file, "m.csv");
  assert.ok(planned);
  const { characteristic, subgroupSize } = planned.specification;
  const values = planned.charted.map(({ value }) => value).join(" ");
  return {
    ...planned,
    columns: file.columns,
    summary: `${characteristic.toLowerCase()} by ${subgroupSize}: ${values}`,
  };
}

const twoPairs: readonly (readonly [table: string, format?: FileFormat])[] = [
  ["Subgroup,Observation,Width / 1,1,5 / 1,2,6 / 2,1,7 / 2,2,8"],
  ["width / 5 / 6 / 7 / 8"],
  ["Machine:,Lathe / Part:,4711 / , / Width (mm), / 5, / 6, / 7, / 8,"],
  ["width / 5,0 / 6,0 / 7 / 8,0"],
  ["width / 5 / 6 /  / 9 / 7 / 8 /  / "],
  ["width / [mm] / 5 / 6 / 7 / 8"],
  ["width /  / 9 / 5 / 6 / 7 / 8"],
  ["5 / 6 / x / 9 / 7 / 8"],
  ["5,0 / 6,0 / 7,0 / 8,0", { decimal: "," }],
  ["sample,value / SN4711,5 / SN4712,6 / SN4713,7 / SN4714,8"],
  ["date,sample,value / 2026-03-02,1,5 / 2026-03-03,2,6 / 2026-03-04,3,7 / 2026-03-05,4,8"],
  ["Subgroup,Observation,Width / 1,104,5 / 1,101,6 / 2,109,7 / 2,107,8"],
  ["sample,width,reading / 1,6,5 / 1,6,6 / 2,6,7 / 2,6,8"],
  ["lot,x1,x2 / 2,5,6 / 1,7,8", { subgroup: "lot" }],
  ["Time,x1,x2,, / 23:10,5,6,,Lathe 2 / 06:15,7,8,,4711 / ,,,,Signed"],
  ["width, / 5,new tool / 6, / 7, / 8, / 6.5,Mean / 3,Range"],
  ["day,x1,x2 / 30,5,6 / 1,7,8"],
  ["date,hour,x1,x2 / 2026-03-02,23,5,6 / 2026-03-02,1,7,8"],
  ["sample,x1,x2 / Sep/30,5,6 / Oct/1,7,8"],
  ["date,x1,x2 / Sep/30,5,6 / Oct/1,7,8"],
  ["Week,x1,x2 / 52,5,6 / 1,7,8 / Mean,6,7"],
  ["time,value / 23:15,5 / ,6 / 06:15,7 / ,8"],
  ["Charge;Maß;Temperatur / 9;5,0;20 / 9;6,0;20 / 3;7,0;20 / 3;8,0;20", { value: ["maß"], subgroup: "Charge" }],
  ["coil,size / b,5 / a,7 / b,6 / a,8", { value: ["size"], subgroup: "coil" }],
  ["left,right,value / 5,6,1 / 7,8,1", { value: ["left,right"] }],
  ['"a, b",c / 5,6 / 7,8', { value: ["a, b", "c"] }],
  ["B,5,6 / C,7,8", { value: ["B,C"] }],
  ["Title / B\t5 / B\t6 / A\t7 / A\t8", { value: ["B"], subgroup: "A" }],
  ["x,x / 5,6 / 7,8", { value: ["A,B"] }],
  ["Sample 1,Sample 2 / 4,5 / 3,6 / 2,7 / 1,8", { value: ["Sample 2"] }],
  ["station,value / a,5 / b,7 / a,6 / b,8", { subgroup: 2 }],
];

for (const [table, format] of twoPairs) {
  test(`two subgroups in the order of the file: ${table}`, () => {
    const { summary, arrangement } = chart(table, format);
    assert.equal(summary, "width by 2: 5 6 7 8");
    assert.match(arrangement, /in the order of the file$/);
  });
}

test("the columns, the grouping and any reordering are stated", () => {
  const { summary, columns, arrangement } = chart("Sample,Piece,Width / 2,1,7 / 2,2,8 / 1,1,5 / 1,2,6");
  assert.equal(summary, "width by 2: 5 6 7 8");
  assert.equal(columns, 'Columns, read from line 2: "Width" (readings); "Sample" (label); "Piece" (ignored)');
  assert.equal(arrangement, '"Width": subgroups of 2, by "Sample"; rows were reordered by sample number');
  assert.equal(chart("sample,x1,x2 / 2,7,8 / 1,5,6 / signed,,").summary, summary);
  assert.match(chart("date,x1,x2 / 2026-03-03,7,8 / 2026-03-02,5,6").arrangement, /reordered by time$/);
});

test("rows of numbered lots are sorted, with or without gaps", () => {
  for (const table of ["lot,x1,x2 / 2,5,6 / 3,7,8 / 1,3,4", "Batch No,x1,x2 / B27,7,8 / B10,5,6 / B9,3,4"]) {
    const { summary, arrangement } = chart(table);
    assert.equal(summary, "width by 2: 3 4 5 6 7 8");
    assert.match(arrangement, /reordered by sample number$/);
  }
});

test("subgroups of one stay single, unless the plan groups numbered parts", () => {
  const rows = "value / 1,5 / 2,6 / 3,7 / 4,8";
  assert.equal(chart(`sample,${rows}`).summary, "width by 1: 5 6 7 8");
  assert.equal(chart(`subgroup,${rows}`, {}, pairs).summary, "width by 1: 5 6 7 8");
  assert.equal(chart(`sample,${rows}`, {}, pairs).summary, "width by 2: 5 6 7 8");
  assert.equal(chart("time,value / 6:00,5 / 7:00,6 / 6:00,7 / 7:00,8").summary, "width by 1: 5 6 7 8");
});

test("--subgroup overrides the plan and the layout", () => {
  const table = "lot,x1,x2 / a,5,6 / a,7,8";
  assert.equal(chart(table, { subgroup: 1 }).summary, "width by 1: 5 6 7 8");
  const { specification } = chart(table, { subgroup: "lot" }, { ...pairs, chart: "i-mr", subgroupSize: 1 });
  assert.deepEqual([specification.chart, specification.subgroupSize], ["xbar-r", 4]);
});

test("a column of readings that cannot be a counter is charted beside the planned column", () => {
  assert.equal(chart("date,width,reading / 2026-03-02,5,5.1 / 2026-03-02,6,5.9").summary, "width by 2: 5.1 5.9");
  const whole = "date,width,reading / 2026-03-02,50,51 / 2026-03-02,50,49 / 2026-03-03,52,51 / 2026-03-03,52,53";
  assert.equal(chart(whole).summary, "width by 2: 51 49 51 53");
});

test("piece numbers are not charted, whatever their order and first number", () => {
  for (const pieces of ["3 1 2 2 1 3", "2 1 0 2 1 0", "11 12 13 11 12 13"]) {
    const rows = pieces.split(" ").map((piece, at) => `${at < 3 ? 1 : 2},${piece},${at + 4}`);
    assert.equal(chart(`Subgroup,Observation,Width / ${rows.join(" / ")}`).summary, "width by 3: 4 5 6 7 8 9");
  }
});

test("cells that an unquoted separator has shifted are not taken for notes", () => {
  const { bad } = parseMeasurements("sample,value,\n1,5,\n1,5,3\n1,5,3,\n1,6,new tool", "m.csv");
  assert.deepEqual(
    bad.map(({ line }) => line),
    [3, 4],
  );
});

test("a chosen column does not get the limits of another column", () => {
  assert.equal(chart("width,height / 1,5 / 1,6", { value: ["height"] }).summary, "height by 1: 5 6");
});

test("ambiguous or unknown columns are refused with the columns that exist", () => {
  assert.throws(() => chart("Subgroup,Observation,Bore / 1,1,5 / 1,2,6"), {
    message: /The columns in line 1 are "Subgroup", "Observation", "Bore"/,
    option: "--value",
    example: "Bore",
  });
  assert.throws(() => chart("1.5,2.5 / 1.6,2.6"), /Without a header, the columns are A, B\./);
  assert.throws(() => chart("1,5 / 1,6"), /say which with --decimal comma or --decimal point/);
  assert.throws(() => chart("lot,width / 1,5", { subgroup: "lit" }), {
    message: /no column is named "lit"/,
    example: "lot",
  });
  assert.throws(() => chart("width,height / 1,5", { value: ["width,height"] }), /different characteristics/);
});
