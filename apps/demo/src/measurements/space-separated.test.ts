import assert from "node:assert/strict";
import { test } from "node:test";
import { type FileFormat, parseMeasurements } from "./measurements-file.ts";

/* "/" separates the lines. */

function read(table: string, format: FileFormat = {}) {
  const { rows, bad } = parseMeasurements(table.replaceAll("/", "\n"), "m.txt", format);
  return { rows: [...rows], badLines: bad.map(({ line }) => line) };
}

const tables: Readonly<Record<string, readonly [spaces: string, commas: string, format?: FileFormat]>> = {
  "one space": ["Sample x1 x2/1 10.1 10.2/2 10.3 10.4", "Sample,x1,x2/1,10.1,10.2/2,10.3,10.4"],
  "colors and no-break spaces": ["\x1b[32mlot\u00a0\u00a0value\x1b[0m/a    1\u00a0074.5", "lot,value/a,1074.5"],
  "a comma in a heading": ["lot  Width, left/a    10.1/b    10.2", 'lot,"Width, left"/a,10.1/b,10.2'],
  "no header": ["10.1 10.2/10.3 10.4", "10.1,10.2/10.3,10.4", { value: ["B"] }],
  "decimal commas": ["lot   value/A    10,1/B    10,2", "lot,value/A,10.1/B,10.2"],
  "a label in the last column": ["value station/10.1 left/10.2 right", "value,station/10.1,left/10.2,right"],
  "titles and an underlined header": [
    "Report/Part 4711/Order 12//No  value/--  -----/1   10.1/2   10.2/3   10.3",
    "////No,value//1,10.1/2,10.2/3,10.3",
  ],
  "quoted row names": [
    '"station" "value"/"1" "Line 1, left" 10.1/"2" "2\\" pipe" 10.2/"3" "b" NA',
    'station,value/"Line 1, left",10.1/"2"" pipe",10.2/b,NA',
  ],
  "a summary among the row names": [
    '"x1" "x2"/"1" 10.1 10.2/"2" 10.3 10.4/"3" 10.2 10.3/"Mean" 10.2 10.3',
    "x1,x2/10.1,10.2/10.3,10.4/10.2,10.3/Mean,",
  ],
  "row names left of the headings": ["  lot value/1   a 10.15/2   b  9.95", "lot,value/a,10.15/b,9.95"],
  "aligned labels and headings with spaces": [
    "Sample No  Reading 1  Reading 2/Sample 1   10.1       10.2/Sample 2   10.3       10.4",
    "Sample No,Reading 1,Reading 2/Sample 1,10.1,10.2/Sample 2,10.3,10.4",
  ],
  units: ["No value (mm)/1 10.1 mm/2 10.2 mm", "No,value (mm)/1,10.1/2,10.2"],
  "columns for date and time": ["date time value/2026-03-02 06:00 10.1", "date,time,value/2026-03-02,06:00,10.1"],
  "units in one column": ["Measured value/10.1 mm/10.2 mm", "value (mm)/10.1/10.2"],
  "more titles than readings": ["Part 4711/Line 2/Order 17/Shift 1/value/10.1/10.2/10.3", "////value/10.1/10.2/10.3"],
  "more titles than rows": [
    "Part 4711/Line 2/Order 17/Shift 1/lot;value/a;10.1/b;10.2/c;10.3",
    "////lot,value/a,10.1/b,10.2/c,10.3",
  ],
  "more titles than readings with thousands": [
    "Part 4711/Line 2/Order 17/Shift 1/value/17 500/18 499/17 400",
    "////value/17500/18499/17400",
  ],
  "spaces only in labels": ["Lot No,value/Lot 1,5/Lot 2,6", 'lot,value/"Lot 1",5/"Lot 2",6'],
};

for (const [name, [spaces, commas, format]] of Object.entries(tables)) {
  test(`a table with spaces gives the rows of its CSV form: ${name}`, () => {
    assert.deepEqual(read(spaces, format), read(commas, format));
  });
}

test("a row whose spaces do not show its columns is named, with the cause", () => {
  for (const [table, line] of [
    ["station value/Line 1 10.1/b 10.2/c 10.3", 2],
    ["Sample No value/1 10.1/2 10.2", 2],
    ["No x1 x2/1 10.1 10.2/2 10.3/3 10.1 10.2", 3],
    [`station value/${"a 10.1/".repeat(300)}Line 2 10.2`, 302],
  ] as const) {
    assert.throws(
      () => read(table),
      new RegExp(`m.txt line ${line}: expected . fields, .* a field with a space needs quotes`),
      table,
    );
  }
});

test("a sign with a space after it is not dropped as a label", () => {
  assert.throws(() => read("Measured value/- 0.1/+ 0.2/- 0.3"), /expected numbers below a header/);
});

test("a space that may separate columns or thousands stops the run until --separator says which", () => {
  const table = "Lot weight/17 500/18 499";
  for (const each of [table, `${table}/1 30`, "  value/1 500.5/2 501.5"]) {
    assert.throws(() => read(each), /line 2: the space in .* --separator none or --separator space$/);
  }
  const first = (separator: "none" | "space") => read(table, { separator }).rows[0]?.value;
  assert.deepEqual([first("space"), first("none")], [500, 17_500]);
});

test("quoted headings show that a space separates columns", () => {
  const { rows } = read('"sample" "value"/1 100.2/1 100.4/2 100.1/2 100.3');
  assert.deepEqual(
    rows.map(({ value }) => value),
    [100.2, 100.4, 100.1, 100.3],
  );
});
