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
  assert.equal(arrangement, '2 subgroups of 2, by "Sample"; rows were reordered by sample number');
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

test("a column that counts the pieces is not charted, in any order", () => {
  const rows = [3, 1, 2, 2, 1, 3].map((piece, at) => `${at < 3 ? 1 : 2},${piece},${at + 4}`);
  assert.equal(chart(`Subgroup,Observation,Width / ${rows.join(" / ")}`).summary, "width by 3: 4 5 6 7 8 9");
});

test("a column of readings beside the planned column stops the run until --value says which", () => {
  const table = "date,width,reading / 2026-03-02,5,5.1 / 2026-03-02,5,5.9";
  assert.throws(() => chart(table), { message: /may be in "reading" or "width"/, example: "reading" });
  assert.match(chart(table, { value: ["reading"] }).summary, /: 5.1 5.9$/);
});

test("cells that an unquoted separator has shifted are not taken for notes", () => {
  assert.throws(() => chart("sample,value, / 1,5, / 1,5,3 / 1,5,3, / 1,6,new tool"), {
    option: "--skip",
    example: "3-4",
  });
});

test("each column that is named after a characteristic of the plan gets its own chart", () => {
  const plan = new Map(["width", "M 2"].map((characteristic) => [characteristic, { ...pairs, characteristic }]));
  for (const [table, format] of [
    ["Sample,Width (mm),Temp,M 2 / 1,1,20,5 / 1,2,21,6 / 2,3,20,7 / 2,4,20,8"],
    ["Sample,Width,M 2 / 1,1,5 / ,2,6 / 2,3,7 / ,4,8", { value: ["Width,M 2"] }],
    ["Sample,Width 1,Width 2,M 2 #1,M 2 #2 / 1,1,2,5,6 / 2,3,4,7,8"],
  ] as const) {
    const file = parseMeasurements(table.replaceAll(" / ", "\n"), "m.csv", { planned: [...plan.keys()], ...format });
    assert.deepEqual(
      planForFile(plan, file, "m.csv").map(
        ({ specification: { characteristic, subgroupSize }, charted }) =>
          `${characteristic} by ${subgroupSize}: ${charted.map(({ value }) => value).join(" ")}`,
      ),
      ["Width by 2: 1 2 3 4", "M 2 by 2: 5 6 7 8"],
      table,
    );
    assert.deepEqual(file.assumptions, []);
  }
});

test("an unread column that may name the stations stops the run until --station says whether it does", () => {
  const rows = "1,A,5 / 1,A,6 / 1,B,7 / 1,B,8";
  for (const [heading, table] of [
    ["Line", `Sample,Line,width / ${rows}`],
    ["Line", "Line,value / 1,5 / 1,6 / 2,7 / 2,8"],
    ["Tour", `Sample,Tour,width / ${rows}`],
  ] as const) {
    assert.throws(() => chart(table), { option: "--station", example: heading });
    assert.equal(chart(table, { station: heading }).rows.length, 2);
  }
  assert.equal(chart(`Sample,Line,width / ${rows}`, { station: "none" }).rows.length, 4);
  assert.equal(chart("Sample,Verdict,width / 1,OK,5 / 1,OK,6 / 1,OK,7 / 1,NOK,8").rows.length, 4);
  assert.equal(chart("Line,width / 1,5 / 2,6 / 3,7 / 4,8").rows.length, 4);
});

test("whole numbers beside the readings are no characteristics if they are a condition, or if the user has named the columns", () => {
  const rows = "1,21,5 / 1,23,6 / 2,21,7 / 2,22,8";
  for (const { summary } of [
    chart(`Sample,Temp,Value / ${rows}`),
    chart(`Sample,Feed (mm),Value / ${rows}`),
    chart(`Sample,Feed,Value / ${rows}`, { value: ["Value"], subgroup: "Sample" }),
  ]) {
    assert.equal(summary, "width by 2: 5 6 7 8");
  }
  assert.throws(() => chart(`Sample,Test,Value / ${rows}`), { option: "--characteristic" });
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
  assert.throws(() => chart("1,5 / 1,6"), /say which with --separator none or --separator comma/);
  assert.throws(() => chart("lot,width / 1,5", { subgroup: "lit" }), {
    message: /no column is named "lit"/,
    example: "lot",
  });
  assert.throws(() => chart("width,height / 1,5", { value: ["width,height"] }), /different characteristics/);
});

test("a night shift below one date keeps the order of its sample numbers", () => {
  const night = ["22:00,1,1,2", "23:00,2,3,4", "0:00,3,5,6", "1:00,4,7,8"];
  const dated = night.map((row) => `2026-03-02,${row}`);
  const datedOnce = [dated[0], ...night.slice(1).map((row) => `,${row}`)];
  const asNumbers = night.map((row) => `46083,${row.replace(/,\d/, "$&.0")}`);
  for (const rows of [datedOnce, dated, dated.toReversed(), asNumbers]) {
    const { summary, charted } = chart(`date,time,subgroup,x1,x2 / ${rows.join(" / ")}`);
    assert.equal(summary, "width by 2: 1 2 3 4 5 6 7 8");
    assert.deepEqual(charted.at(-1)?.time, new Date("2026-03-03T01:00Z"));
  }
  assert.throws(
    () => chart("date,time,x1,x2 / 2026-03-02,22:00,1,2 / 2026-03-02,23:00,3,4 / 2026-03-02,0:00,5,6"),
    /line 4: the time passes midnight, but the date stays the same/,
  );
});

test("rows of one day that are newest first, stacked or numbered by shift are no night shift", () => {
  for (const rows of [
    ["20:00,2,7", "20:00,2,8", "6:00,1,5", "6:00,1,6"],
    ["6:00,1,5", "20:00,2,7", "6:00,1,6", "20:00,2,8"],
    ["1:00,9,5", "1:00,9,6", "22:00,1,7", "22:00,1,8"],
  ]) {
    const { charted } = chart(`date,time,subgroup,value / ${rows.map((row) => `2026-03-02,${row}`).join(" / ")}`);
    assert.deepEqual(
      charted.map(({ value, time }) => [value > 6, time?.getUTCDate()]),
      [
        [false, 2],
        [false, 2],
        [true, 2],
        [true, 2],
      ],
    );
  }
});

test("sample numbers that contradict the times get a note", () => {
  const table = "date,time,subgroup,x1,x2 / 2026-03-02,14:00,1,1,2 / 2026-03-02,15:00,2,3,4 / 2026-03-02,6:00,3,5,6";
  assert.match(chart(table).notes.join(), /has sample "3" in line 4 at an earlier time than the sample above it/);
  assert.doesNotMatch(chart(table.replace("6:00", "16:00")).notes.join(), /earlier time/);
});

test("a table with a subgroup in each column is refused, unless --subgroup confirms its rows", () => {
  for (const table of [
    "Subgroup,1,2,3 / x1,1,2,3 / x2,4,5,6 / x3,7,8,9",
    "Lot 1,Lot 2,Lot 3 / 1,2,3 / 4,5,6 / 7,8,9",
    "Sample 1,Sample 2,Sample 3 / 1,2,3 / 4,5,6",
  ]) {
    assert.throws(() => chart(table), /a subgroup in each column.*--subgroup columns.*--subgroup 3$/);
    assert.match(chart(table, { subgroup: 3 }).summary, /by 3: 1 2 3 4 5 6/);
  }
  const numbers = Array.from({ length: 12 }, (_, index) => index + 1);
  const wide = `Sample,${numbers.join()} / ${[1, 2, 3].map((row) => `${row},${numbers.map((number) => number + 0.5).join()}`).join(" / ")}`;
  assert.throws(() => chart(wide), /since it has 3 rows of 12 readings/);
  assert.equal(chart(wide, {}, { ...pairs, chart: "xbar-s", subgroupSize: 12 }).specification.subgroupSize, 12);
  assert.match(chart("date,Shift 1,Shift 2 / 2026-03-02,5,6 / 2026-03-03,7,8").summary, /by 2: 5 6 7 8/);
});

test("a table whose headings do not say whether rows or columns are the subgroups is refused", () => {
  const rows = "1,2 / 3,4 / 5,6";
  const ambiguous = /in each row or in each column, since it has 3 rows of 2 readings.*--subgroup 2\./;
  for (const table of [
    `Sample 1,Sample 2 / ${rows}`,
    "Subgroup,1,2 / A,1,2 / B,3,4 / C,5,6",
    "No.,Run 1,Run 2 / 1,1,2 / 2,3,4 / 3,5,6",
    "Sample,Set 1,Set 2 / 1,1,2 / 2,3,4 / 3,5,6",
  ]) {
    assert.throws(() => chart(table), ambiguous);
    assert.throws(() => chart(table, {}, { ...pairs, subgroupSize: 3 }), ambiguous);
    assert.throws(() => chart(table, { subgroup: 3 }), /a subgroup in each column.*--subgroup is 3/);
    assert.match(chart(table, { subgroup: 2 }).summary, /by 2: 1 2 3 4 5 6$/);
  }
  assert.throws(() => chart("Sample 1,Sample 2 / 1,2 / 3,4", {}, pairs), /2 rows of 2 readings/);
});

test("the plan, the headings, --value or the number of rows show that rows are the subgroups", () => {
  const rows = "1,2 / 3,4 / 5,6";
  for (const { summary } of [
    chart(`Sample 1,Sample 2 / ${rows}`, {}, pairs),
    chart(`Sample 1,Sample 2 / ${rows}`, { value: ["A,B"] }),
    chart(`Sample 1,Sample 2 / ${Array(9).fill(rows).join(" / ")}`),
    chart(`Reading 1,Reading 2 / ${rows}`),
    chart(`Width 1,Width 2 / ${rows}`),
    chart("Lot,Sample 1,Sample 2 / A,1,2 / B,3,4 / C,5,6"),
  ]) {
    assert.match(summary, /^width by 2: 1 2 3 4 5 6/);
  }
});

test("an unread column of categories is refused, unless the characteristic is known", () => {
  const rows = [...Array(300).fill("Blei,1.5"), "Zink,7.5", "Zink,7.6"].join(" / ");
  assert.throws(() => chart(`Stoff,value / ${rows}`), /rows differ in "Stoff" \("Blei", "Zink"\)/);
  assert.equal(chart(`Stoff,value / ${rows}`, { characteristic: "Stoff" }).rows.length, 300);
  assert.equal(chart(`Stoff,value / ${rows}`, { characteristic: "none" }).rows.length, 302);
  assert.equal(chart(`Stoff,width / ${rows}`).rows.length, 302);
  assert.equal(chart(`Operator,value / ${rows}`).rows.length, 302);
  assert.equal(chart("Serial,Gauge,value / A1,G,5 / A2,G,6 / A3,G,7").rows.length, 3);
});

test("an unread column of codes is refused, but not piece numbers, statistics, dates or other readings", () => {
  const read = (heading: string, a: string, b: string) =>
    parseMeasurements(`${heading},value\n${a},1.5\n${b},7.5\n${a},1.6\n${b},7.6`, "m.csv");
  assert.throws(() => read("Code", "01051", "01092"), /rows differ in "Code" \("01051", "01092"\)/);
  assert.throws(() => read("CAS", "7439-92-1", "7440-66-6"), /rows differ in "CAS"/);
  for (const { rows } of [
    read("Piece", "1", "2"),
    read("Range", "3", "5"),
    read("Received", "2026-03-02", "2026-03-03"),
    read("Received", "2-Mar-26", "3-Mar-26"),
    read("Temperature", "20.5", "21"),
  ]) {
    assert.equal(rows.length, 4);
  }
});

test("labels that do not repeat may be analytes, so their column is named whatever its heading is", () => {
  const assumed = (header: string, format?: FileFormat): string =>
    parseMeasurements(`${header}\nLead,1.5\nZinc,7.5\nIron,1.6`, "m.csv", format).assumptions.join();
  for (const heading of ["Test", "Sample", "Lot", "Remark", "Station"]) {
    const named = new RegExp(`as one characteristic. If the column "${heading}" .* wrong: .*--characteristic$`);
    assert.match(assumed(`${heading},value`), named);
    assert.match(assumed(`${heading},width`, { planned: ["width"] }), named);
    assert.equal(assumed(`${heading},value`, { characteristic: heading }), "");
  }
  assert.match(assumed("Test,value", { characteristic: "none" }), /as one characteristic$/);
});

test("every table that is read by rows says so, and names the option for columns", () => {
  for (const [table, format] of [
    ["No.,Part 1,Part 2 / 1,1,2 / 2,3,4 / 3,5,6"],
    ["date,x1,x2 / 2026-03-02,5,6 / 2026-03-03,7,8"],
    ["Left,Right / 1,2 / 3,4", { value: ["Left,Right"] }],
    ["Lot 1,Lot 2 / 1,2 / 3,4", { subgroup: 2 }],
    ["x1,x2 / 1,2 / 3,4", { subgroup: 1 }],
  ] as const) {
    const [direction = ""] = parseMeasurements(table.replaceAll(" / ", "\n"), "m.csv", format).assumptions;
    assert.match(direction, /row by row, across the 2 columns from ".+" to ".+"\. .* wrong: .*--subgroup columns$/);
  }
});

test("--subgroup columns makes a subgroup of each column", () => {
  for (const [table, format] of [
    ["No.,Part 1,Part 2 / 1,1,4 / 2,2,5 / 3,3,6"],
    ["Lot 1;Lot 2 / 1,0;4,0 / 2,0;5,0 / 3,0;6,0"],
    ["Drawing 4711 / Subgroup,1,2 / x1,1,4 / x2,2,5 / x3,3,6 / Mean,2,5"],
    ["date,time,x1,x2 / 2026-03-03,8:00,1,4 / 2026-03-02,8:00,2,5 / 2026-03-01,8:00,3,6"],
    ["Part 1,Part 2 / ,4 / 1,5 / 2,6 / 3,"],
    ["Early,Early / 1,4 / 2,5 / 3,6", { value: ["A,B"] }],
  ] as const) {
    const { summary, arrangement } = chart(table, { ...format, byColumn: true });
    assert.match(summary, / by 3: 1 2 3 4 5 6$/, table);
    assert.match(arrangement, /^2 subgroups of 3, one per column;/);
  }
});

test("--subgroup columns reports a short column, and refuses a single or overlong one", () => {
  const { summary, leftOut } = chart("Lot 1,Lot 2,Lot 3 / 1,3,5 / 2,,6", { byColumn: true });
  assert.equal(summary, "width by 2: 1 2 5 6");
  assert.match(leftOut[0]?.reason ?? "", /^subgroup "Lot 2" .* has 1 reading instead of 2/);
  assert.throws(() => chart("width / 1 / 2", { byColumn: true }), /needs several columns/);
  assert.throws(() => chart(`x1,x2${" / 1.5,2.5".repeat(26)}`, { byColumn: true }), /26 readings in a column/);
});

test("without a plan, readings that were taken together are subgroups, and evenly spaced ones are not", () => {
  const sizeOf = (minuteOf: (index: number) => number): number | undefined => {
    const rows = Array.from({ length: 20 }, (_, i) => `${new Date(minuteOf(i) * 60_000).toISOString()},${i}.5`);
    const file = parseMeasurements(["timestamp,bore", ...rows].join("\n"), "m.csv");
    return planForFile(new Map(), file, "m.csv")[0]?.specification.subgroupSize;
  };
  assert.equal(
    sizeOf((i) => 120 * Math.floor(i / 4) + (i % 4)),
    4,
  );
  assert.equal(
    sizeOf((i) => i),
    1,
  );
  assert.equal(
    sizeOf((i) => 1440 * Math.floor(i / 4) + 60 * (i % 4)),
    1,
  );
});

test("options name the columns of a laboratory's export", () => {
  const text = [
    "Day,Clock,Instrument,Test,Result,Limit",
    "2026-03-02,7:00,ICP,Lead,1.6,9",
    "2026-03-02,7:00,ICP,Zinc,7.6,9",
    "2026-03-02,6:00,ICP,Lead,1.5,9",
    "2026-03-02,6:00,ICP,Zinc,7.5,9",
  ].join("\n");
  assert.throws(() => parseMeasurements(text, "m.csv"), {
    message: /the values may be in "Result" or "Limit", since/,
    example: "Result",
  });
  const value = ["Result"];
  assert.throws(() => parseMeasurements(text, "m.csv", { value }), {
    message: /its rows differ in "Test" \("Lead", "Zinc"\)\./,
    option: "--characteristic",
    example: "Test",
  });
  const file = parseMeasurements(text, "m.csv", { value, characteristic: "test", station: "C", time: "Day,Clock" });
  assert.deepEqual(file.warnings, []);
  assert.deepEqual(
    planForFile(new Map(), file, "m.csv").map(({ charted }) =>
      charted.map((row) => `${row.station} ${row.characteristic} ${row.value}`),
    ),
    [
      ["ICP Lead 1.5", "ICP Lead 1.6"],
      ["ICP Zinc 7.5", "ICP Zinc 7.6"],
    ],
  );
  assert.throws(() => parseMeasurements(text, "m.csv", { value, characteristic: "Tset" }), {
    message: /no column is named "Tset"/,
    option: "--characteristic",
  });
});

test("an unread column of readings beside a plan's row without a column stops the run, since a name may be misspelt", () => {
  const planned = ["width", "length"];
  const table = (heading: string): string => `sample,width,${heading} / 1,5,1.5 / 1,6,1.6 / 2,7,1.7 / 2,8,1.8`;
  assert.throws(() => chart(table("lenght"), { planned }), {
    message: /no column is named "length".*"lenght"/,
    option: "--value",
    example: "width",
  });
  const healthy = [
    chart(table("lenght"), { planned, value: ["width"] }),
    chart(table("speed")),
    chart(table("Temperature"), { planned }),
    chart(table("Deviation"), { planned }),
  ];
  for (const { summary } of healthy) assert.equal(summary, "width by 2: 5 6 7 8");
});

test("the note on a single characteristic does not claim that stations share a chart", () => {
  const { assumptions } = parseMeasurements("station,value\na,5\nb,6", "m.csv");
  assert.match(assumptions.join(), /^All rows are read as one characteristic\./);
});

test("rows with the same number are one sample wherever they are, unless that makes a sample too large", () => {
  assert.equal(chart("sample,value / 1,1 / 2,3 / 2,4 / 3,5 / 3,6 / 1,2").summary, "width by 2: 1 2 3 4 5 6");
  // The number 3 is used twice, so a number alone does not identify a sample, and the stray readings of 1 and 2 are reported.
  const reused = "sample,value / 1,1 / 2,1 / 3,5 / 3,6 / 4,7 / 4,8 / 5,7 / 5,8 / 1,2 / 2,2 / 6,7 / 6,8 / 3,9 / 3,9";
  assert.deepEqual(
    chart(reused).leftOut.map(({ line }) => line),
    [2, 3, 10, 11],
  );
});

test("the usual German headings need no options", () => {
  const long =
    "Datum;Uhrzeit;Maschine;Merkmal;Stichprobe;Messwert / 02.03.2026;08:00;M1;width;1;5,0 / 02.03.2026;08:00;M1;width;1;6,0";
  assert.match(
    chart(long).columns,
    /"Messwert" .readings.; "Stichprobe" .label.; "Datum", "Uhrzeit" .time.; "Maschine" .station.; "Merkmal"/,
  );
  assert.equal(chart("Stichprobe;Messwert 1;Messwert 2 / 1;5,0;6,0 / 2;7,0;8,0").summary, "width by 2: 5 6 7 8");
});
