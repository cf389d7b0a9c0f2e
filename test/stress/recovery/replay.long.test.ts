import assert from "node:assert/strict";
import { test } from "node:test";
import { run } from "../../../tooling/run.ts";
import { scenarioOf } from "./draw.ts";
import type { Scenario } from "./scenario.ts";
import { Search } from "./search.ts";
import { simulate } from "./simulation.ts";
import { Registries } from "./system/registries.ts";

test("a seed always has the same history", async () => {
  for (let seed = 1; seed <= 50; seed++) {
    const { lines } = await simulate(scenarioOf(seed));
    assert.deepEqual((await simulate(scenarioOf(seed))).lines, lines, `seed ${seed}`);
  }
});

test("a registry that keeps crashed servers is found, and shrinks to one event that the command replays", async (t) => {
  const planted = t.mock.method(Registries.prototype, "onCrash", () => undefined);
  const search = new Search();
  let report: string | undefined;
  for (let seed = 1; seed <= 200 && report === undefined; seed++) report = await search.run(seed);
  const json = /^npm run recovery -w test -- --replay '(.+)'$/m.exec(report ?? "")?.[1] ?? assert.fail("No seed fails");
  const scenario = JSON.parse(json) as Scenario;
  assert.equal(scenario.events.length, 1);
  assert.notDeepEqual((await simulate(scenario)).failures, []);

  planted.mock.restore();
  const { output } = await run("npm", ["run", "recovery", "-w", "test", "--", "--replay", json]);
  assert.ok(output.includes((await simulate(scenario)).lines.join("\n")), output);
});
