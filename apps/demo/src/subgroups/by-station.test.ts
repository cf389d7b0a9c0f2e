import assert from "node:assert/strict";
import { test } from "node:test";
import { type FileFormat, parseMeasurements } from "../measurements/measurements-file.ts";
import { seriesByStation } from "./by-station.ts";

/** Each station with its subgroup size and charted values, under a plan that states subgroups of two. */
function seriesOf(lines: readonly string[], format: FileFormat = {}): string[] {
  const file = parseMeasurements(lines.join("\n"), "m.csv", format);
  const options = { ...file, plannedSize: 2, hasDefaultSize: false, isSizeStated: true, refuse: assert.fail };
  return seriesByStation(file.withMissing, options).map(
    ({ station, subgroups }) =>
      `${station} by ${subgroups.size}: ${subgroups.charted.map(({ value }) => value).join(" ")}`,
  );
}

test("--subgroup N counts the consecutive readings of each station", () => {
  assert.deepEqual(seriesOf(["station,value", "a,5", "b,7", "a,6", "b,8"], { subgroup: 2 }), [
    "a by 2: 5 6",
    "b by 2: 7 8",
  ]);
});

test("stations that take their samples at the same times stay apart, in any order of the rows", () => {
  const rows = ["02,a,1", "02,b,5", "02,a,1", "02,b,5", "03,a,2", "03,b,6", "03,a,2", "03,b,6"].map(
    (row) => `2026-03-${row}`,
  );
  for (const ordered of [rows, rows.toReversed()]) {
    assert.deepEqual(seriesOf(["date,station,value", ...ordered]).sort(), ["a by 2: 1 1 2 2", "b by 2: 5 5 6 6"]);
  }
});

test("a station without any reading gets no chart", () => {
  assert.deepEqual(seriesOf(["sample,station,value", "1,a,5", "1,a,6", "1,b,", "1,b,"]), ["a by 2: 5 6"]);
});

test("samples that are larger than the plan states stop the run, until their stations are named", () => {
  const lines = ["sample,spindle,value", "1,a,5", "1,a,6", "1,b,7", "1,b,8"];
  assert.throws(
    () => seriesOf(lines, { characteristic: "none", station: "none" }),
    /samples of 4 readings, as in line 2, but its subgroupSize is 2.*--station/,
  );
  assert.deepEqual(seriesOf(lines, { station: "spindle" }), ["a by 2: 5 6", "b by 2: 7 8"]);
});
