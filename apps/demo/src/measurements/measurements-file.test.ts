import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { UnusableFile } from "../unusable-file.ts";
import { parseMeasurements, readMeasurements } from "./measurements-file.ts";

const header = "timestamp,station,characteristic,value";

test("a row without a reading is reported, and a reading without a time or a name stops the run until --skip names it", () => {
  const text = [
    header,
    "2026-03-02T06:00:00Z,bake-1,flow width,1.3235",
    "2026-03-02T06:00:00Z,bake-1,flow width",
    "",
    "yesterday,bake-1,flow width,1.3",
    "2026-03-02T06:00:00Z,,flow width,1.3",
    "2026-03-02T06:00:00Z,bake-1,,1.3",
    "2026-03-02T06:00:00Z,bake-1,flow width,n/a",
    " 2026-03-02T06:00:10Z , bake-1 , flow width , -2e-1 ",
  ].join("\r\n");
  assert.throws(() => parseMeasurements(text, "m.csv"), {
    message:
      /line 5: timestamp "yesterday" is no time\n.*line 6: station is empty\n.*line 7: characteristic is empty\n/,
    option: "--skip",
    example: "5-7",
  });
  assert.throws(() => parseMeasurements(text, "m.csv", { skip: [[6, 6]] }), { example: "6,5,7" });
  const { rows, bad } = parseMeasurements(text, "m.csv", { skip: [[5, 7]] });
  const common = { station: "bake-1", characteristic: "flow width", sample: undefined, unit: undefined };
  assert.deepEqual(
    [...rows],
    [
      { line: 2, time: new Date("2026-03-02T06:00:00Z"), offsetMinutes: 0, ...common, value: 1.3235 },
      { line: 9, time: new Date("2026-03-02T06:00:10Z"), offsetMinutes: 0, ...common, value: -0.2 },
    ],
  );
  assert.deepEqual(bad, [
    { line: 3, reason: "expected 4 fields, got 3" },
    ...[5, 6, 7].map((line) => ({ line, reason: "left out by --skip" })),
    { line: 8, reason: 'value "n/a" is no number' },
  ]);
});

test("a header that is shorter than every row is named as the cause, and the advice repairs the file", () => {
  for (const separator of [",", ";", "\t", "|"]) {
    // As R's write.table saves a table with row names.
    const text = '"sample","value"\n"1",1,74.03\n"2",1,74.01\n\n"3",2,73.99\n'.replaceAll(",", separator);
    assert.throws(() => parseMeasurements(text, "m.csv"), {
      message: /^m\.csv line 2: expected 2 fields, got 3; each column needs a heading/,
    });
    const { rows } = parseMeasurements(`"row"${separator}${text}`, "m.csv");
    assert.deepEqual(
      Array.from(rows, ({ value }) => value),
      [74.03, 74.01, 73.99],
    );
  }
});

test("a damaged number stops the run, and keeps its position as a missing reading once --skip names it", () => {
  for (const cell of ["1.2.3", "1.3x", "<0.01", "(1.3)", "1.3-"]) {
    const text = `Size\n1.1\n${cell}\n1.2`;
    assert.throws(() => parseMeasurements(text, "m.csv"), {
      message: /^m.csv line 3: value ".+" is no number\n/,
      example: "3",
    });
    const { withMissing, bad } = parseMeasurements(text, "m.csv", { skip: [[3, 3]] });
    assert.deepEqual(
      withMissing.map(({ value }) => value),
      [1.1, Number.NaN, 1.2],
    );
    assert.deepEqual(bad, [{ line: 3, reason: "left out by --skip" }]);
  }
});

test("a missing first reading is not the heading of a single column", () => {
  for (const cell of ["n/a", "NaN", "#DIV/0!", "-"]) {
    assert.equal(parseMeasurements(`Size\n${cell}\n1.1\n1.2`, "m.csv").rows.at(0)?.characteristic, "Size");
  }
  assert.throws(() => parseMeasurements("Size\nabout 1.3\n1.1\n1.2", "m.csv"), { option: "--header" });
  assert.equal(parseMeasurements("Bore 12.5\n12.4\n12.6", "m.csv").rows.length, 2);
});

test("the header of a second table stops the run, and a repeated header does not", () => {
  const stacked = (heading: string) => parseMeasurements(`Sample,value\n1,5.1\n\nSample,${heading}\n2,7.1`, "m.csv");
  assert.throws(() => stacked("Length"), /line 4: seems to be the header of another table/);
  assert.deepEqual(stacked("value").bad, [{ line: 4, reason: "repeats the header" }]);
});

test("names that differ in letter case are one, unless they are symbols or the plan has both", () => {
  const namesOf = (names: readonly string[], planned: readonly string[] = []): string[] => {
    const text = ["station,characteristic,value", ...names.map((name) => `${name},${name},1.5`)].join("\n");
    return parseMeasurements(text, "m.csv", { planned }).rows.map((row) => `${row.station}/${row.characteristic}`);
  };
  assert.deepEqual(namesOf(["Outer wall", "outer  WALL"]), ["Outer wall/Outer wall", "Outer wall/Outer wall"]);
  assert.deepEqual(namesOf(["d1", "D1"]), ["d1/d1", "D1/D1"]);
  assert.deepEqual(namesOf(["dia", "DIA"], ["dia", "DIA"]), ["dia/dia", "dia/DIA"]);
});

test("an unusable file is refused with a message of one line", () => {
  const refusals: readonly (readonly [text: string, words: RegExp])[] = [
    ["", /^m\.csv is empty: expected the header/],
    [
      "a,b\nc,d",
      /^m\.csv: expected numbers below a header such as "timestamp,station,characteristic,value", got "c,d"$/,
    ],
    [`${header}\n`, /^m\.csv: expected numbers below a header/],
    [`${header}\n2026-03-02,7,width,\n`, /^m\.csv has no measurement; line 2: value is empty$/],
  ];
  for (const [text, words] of refusals) {
    assert.throws(
      () => parseMeasurements(text, "m.csv"),
      (error: unknown) => error instanceof UnusableFile && words.test(error.message),
    );
  }
  assert.throws(
    () => readMeasurements({ path: "/nowhere/m.csv" }),
    /^Error: Cannot read \/nowhere\/m\.csv: there is no such file$/,
  );
});

test("the sample holds the published examples: 125 measurements of each, with the book's means and ranges", () => {
  const { rows, bad } = readMeasurements({
    path: fileURLToPath(new URL("../../data/measurements.csv", import.meta.url)),
  });
  assert.deepEqual(bad, []);
  const published = { "flow width": [1.5056, 0.32521], "ring diameter": [74.001, 0.023] } as const;
  for (const [characteristic, [mean, range]] of Object.entries(published)) {
    const values = rows.filter((row) => row.characteristic === characteristic).map(({ value }) => value);
    assert.equal(values.length, 125);
    const samples = Array.from({ length: 25 }, (_, i) => values.slice(i * 5, i * 5 + 5));
    const grandMean = values.reduce((sum, value) => sum + value, 0) / values.length;
    const meanRange =
      samples.reduce((sum, sample) => sum + Math.max(...sample) - Math.min(...sample), 0) / samples.length;
    assert.ok(Math.abs(grandMean - mean) < 0.0005, `${characteristic}: ${grandMean}`);
    assert.ok(Math.abs(meanRange - range) < 0.0005, `${characteristic}: ${meanRange}`);
  }
});
