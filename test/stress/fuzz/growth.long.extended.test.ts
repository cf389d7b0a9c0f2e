import assert from "node:assert/strict";
import { test } from "node:test";
import { run } from "../../../tooling/run.ts";

test("in ten minutes of fuzzing, the cost of each decoder follows the size of its input", async () => {
  const { ok, output } = await run("npm", ["run", "fuzz", "--", "--only", "growth", "--seconds", "600", "--seed", "1"]);
  assert.ok(ok, output);
});
