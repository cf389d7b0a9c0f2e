import assert from "node:assert/strict";
import { test } from "node:test";
import { scenarioOf } from "./scenario.ts";
import { simulate } from "./simulation.ts";
import { testExactlyOnce } from "./suite.ts";
import { verdictOf } from "./verdict.ts";

// As many seeds as fit into a minute of CPU time.
testExactlyOnce(1, 2000);

test("a seed always has the same history", async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const { lines } = await simulate(scenarioOf(seed));
    assert.deepEqual((await simulate(scenarioOf(seed))).lines, lines, `seed ${seed}`);
  }
});

test("the search finds a doubled order if clients take memory stores for a shared one", async () => {
  for (let seed = 1; seed <= 200; seed++) {
    const drawn = scenarioOf(seed);
    const scenario = { ...drawn, system: { ...drawn.system, sharedReplyStore: true } };
    const { failures } = verdictOf(scenario, await simulate(scenario));
    if (failures.some((failure) => failure.endsWith("both take effect"))) return;
  }
  assert.fail("No order was doubled");
});
