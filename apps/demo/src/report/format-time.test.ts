import assert from "node:assert/strict";
import { test } from "node:test";
import { parseMeasurements } from "../measurements/measurements-file.ts";
import { timeFormatOf } from "./format-time.ts";

for (const [typed, shown] of [
  ["2026-03-02 06:31:20", "2026-03-02 06:31:20"],
  ["2026-03-02 00:00:00.25", "2026-03-02 00:00:00.250"],
  ["02.03.2026 6:31", "2026-03-02 06:31:00"],
  ["2026-03-02", "2026-03-02"],
  ["02-Oct-26", "2026-10-02"],
  ["2026-03-02T06:31:20Z", "2026-03-02 06:31:20 UTC"],
  ["2026-03-02T00:31:20+08:00", "2026-03-02 00:31:20 +08:00"],
  ["20260302T233120-0330", "2026-03-02 23:31:20 -03:30"],
] as const) {
  test(`the time ${typed} is shown as ${shown}`, () => {
    const { rows } = parseMeasurements(`timestamp,value\n${typed},1.5`, "m.csv");
    assert.deepEqual(rows.map(timeFormatOf(rows)), [shown]);
  });
}

test("midnight keeps its time of day among other times", () => {
  const { rows } = parseMeasurements("timestamp,value\n2026-03-02 23:00,1.5\n2026-03-03 00:00,1.6", "m.csv");
  assert.deepEqual(rows.map(timeFormatOf(rows)), ["2026-03-02 23:00:00", "2026-03-03 00:00:00"]);
});
