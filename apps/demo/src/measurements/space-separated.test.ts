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
  "headings that are closer than their cells": [
    "  lot station  value/0   a  Line 1   10.1/1   b  Line 2   10.2",
    "lot,station,value/a,Line 1,10.1/b,Line 2,10.2",
  ],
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
  "row names beside one column": ['"x"/"1" 10.1/"2" 10.2', "x/10.1/10.2"],
  "row names among numbers": ["x1 x2/1 10.1 10.2/2 10.3 10.4", "x1,x2/10.1,10.2/10.3,10.4"],
  "row names left of the headings": ["  lot value/1   a 10.15/2   b  9.95", "lot,value/a,10.15/b,9.95"],
  "aligned labels and headings with spaces": [
    "Sample No  Reading 1  Reading 2/Sample 1   10.1       10.2/Sample 2   10.3       10.4",
    "Sample No,Reading 1,Reading 2/Sample 1,10.1,10.2/Sample 2,10.3,10.4",
  ],
  "aligned empty cells": [
    "lot  x1    x2    note/a b        10.2/c    10.3  10.4  new tool/d    10.5  10.6",
    "lot,x1,x2,note/a b,,10.2,/c,10.3,10.4,new tool/d,10.5,10.6,",
  ],
  "empty cells between single spaces": ["No x1 x2/1  10.2/2 10.3 /3 10.5 10.6", "No,x1,x2/1,,10.2/2,10.3,/3,10.5,10.6"],
  "times and units": [
    "timestamp value (mm)/2026-03-02 06:00 10.1 mm/2026-03-02 06:01 10.2 mm",
    "timestamp,value (mm)/2026-03-02 06:00,10.1/2026-03-02 06:01,10.2",
  ],
  "columns for date and time": ["date time value/2026-03-02 06:00 10.1", "date,time,value/2026-03-02,06:00,10.1"],
  "numbered readings of three digits": ["No value/1 500.1/2 499.8/3 500.2", "No,value/1,500.1/2,499.8/3,500.2"],
  "thousands in one column": ["Total length/1 999.5/2 001.5", "Total length/1999.5/2001.5"],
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
  "thousands that begin with 1, 2 and 3": ["Lot weight/1 200/1 800/2 500/3 100", "Lot weight/1200/1800/2500/3100"],
  "one reading above a footer": ["Lot weight/17 500/Checked by 7", "Lot weight/17500/Checked by 7"],
  "numbered readings around 100": ["No value/1 99.5/2 99.7/3 100.1/4 100.2", "No,value/1,99.5/2,99.7/3,100.1/4,100.2"],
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
    assert.throws(() => read(table), new RegExp(`m.txt line ${line}: .* separated by spaces, .* in quotes`), table);
  }
});

test("a header that is one field shorter than every row is named, with both possible remedies", () => {
  for (const [table, width] of [
    ["lot value/1 a 5.3/2 a 5.4/3 b 5.1", 2],
    ["lot  value/1    5.3   ok/2    5.4   ok", 2],
    ["station value/Line 1 10.1/Line 2 10.2", 2],
    ["No station value/1 Line A 10.1/2 Line B 10.2", 3],
    ["No value/1 1 074.5/2 1 075.5", 2],
  ] as const) {
    const cause = `m.txt: every row has ${width + 1} fields, but the header has only ${width}`;
    assert.throws(() => read(table), new RegExp(`${cause}. Give each column a heading.* If " " is part of`), table);
  }
});

test("a sign with a space after it is not dropped as a label", () => {
  assert.throws(() => read("Measured value/- 0.1/+ 0.2/- 0.3"), /line 2: value "- 0.1"/);
});

test("--value says whether a space separates columns or thousands", () => {
  const table = "Lot weight/17 500/18 499";
  assert.equal(read(table).rows[0]?.value, 17_500);
  assert.match(
    parseMeasurements(table.replaceAll("/", "\n"), "m.txt").warnings.join(),
    /say which with --value "weight" or --value "Lot weight"$/,
  );
  const first = (name: string) => read(table, { value: [name] }).rows[0]?.value;
  assert.deepEqual([first("weight"), first("Lot weight")], [500, 17_500]);
});

test("quoted headings show that a space separates columns", () => {
  const { rows } = read('"sample" "value"/1 100.2/1 100.4/2 100.1/2 100.3');
  assert.deepEqual(
    rows.map(({ value }) => value),
    [100.2, 100.4, 100.1, 100.3],
  );
});

test("two stray lines do not turn a column with thousands into a table", () => {
  const { rows, badLines } = read("Lot weight/1 200/2 500/1 30/3 100/2 90/2 900/1 800");
  assert.deepEqual(
    [rows.map(({ value }) => value), badLines],
    [
      [1200, 2500, 3100, 2900, 1800],
      [4, 6],
    ],
  );
});

test("the warning about an ambiguous space names all columns with readings", () => {
  const table = "x1 x2 x3\n501 502 499\n500 498 503";
  assert.match(parseMeasurements(table, "m.txt").warnings.join(), /--value "x1,x2,x3" or --value "x1 x2 x3"$/);
  const { rows } = read(table, { value: ["x1", "x2", "x3"] });
  assert.deepEqual(
    rows.map(({ value }) => value),
    [501, 502, 499, 500, 498, 503],
  );
});

test("the widest row names of a printed table are not taken for thousands", () => {
  for (const length of [9, 10, 12, 100, 120]) {
    const readings = Array.from({ length }, (_, at) => 500.5 + (at % 7));
    const width = String(length).length;
    const lines = readings.map((reading, at) => `${String(at + 1).padEnd(width)} ${reading}`);
    const { rows, badLines } = read([`${" ".repeat(width)} value`, ...lines].join("/"));
    assert.deepEqual([rows.map(({ value }) => value), badLines], [readings, []]);
  }
});
