import assert from "node:assert/strict";
import { test } from "node:test";
import { ReportThrottle } from "./report-throttle.ts";

test("one hint per id and second passes the gate", () => {
  const gate = new ReportThrottle();
  const passed = (["a", "a", "b"] as const).map((id) => gate.passes(id, 0));
  assert.deepEqual(passed, [true, false, true]);
  assert.deepEqual([gate.passes("a", 999), gate.passes("a", 1_000), gate.passes("a", 1_500)], [false, true, false]);
});

test("a gate remembers a limited number of ids, and then starts anew", () => {
  const gate = new ReportThrottle();
  for (let index = 0; index < 1_024; index += 1) assert.equal(gate.passes(`${index}`, 0), true);
  assert.deepEqual([gate.passes("one more", 0), gate.passes("0", 0)], [true, true]);
});
