import assert from "node:assert/strict";
import { test } from "node:test";
import { simulate } from "../stress/once/simulation.ts";
import { upgradeScenarioOf } from "../stress/once/upgrade-scenario.ts";
import { verdictOf } from "../stress/once/verdict.ts";
import { loadEarlier, testOnceDuringUpgrade } from "./once-upgrade.ts";
import { peer } from "./sources.ts";

// As many seeds as fit into 20 s of CPU time.
testOnceDuringUpgrade(600);

test(`the search runs the code of ${peer}, whose hedging interceptor doubles an order without its own key`, async () => {
  const earlier = await loadEarlier();
  for (let seed = 1; seed <= 100; seed++) {
    const drawn = upgradeScenarioOf(seed);
    const hedging = { version: "earlier", caller: "single call", interceptor: "hedging", hasOwnKey: false } as const;
    const orders = drawn.orders.map((order) => ({ ...order, ...hedging, client: "createClient" as const }));
    const scenario = { ...drawn, orders };
    const { failures } = verdictOf(scenario, await simulate(scenario, earlier));
    if (failures.some((failure) => failure.endsWith("both take effect"))) return;
  }
  assert.fail("No order was doubled");
});
