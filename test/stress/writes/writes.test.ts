// Runs in its own process: a simulation replaces the system clock.
import assert from "node:assert/strict";
import { test } from "node:test";
import { scenarioOf } from "./scenario.ts";
import { simulate } from "./simulation.ts";
import { testWrites } from "./suite.ts";

// As many seeds as fit into five seconds of CPU time.
testWrites(150);

test("a seed always has the same history", async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const { lines } = await simulate(scenarioOf(seed));
    assert.deepEqual((await simulate(scenarioOf(seed))).lines, lines, `seed ${seed}`);
  }
});
