import assert from "node:assert/strict";
import { test } from "node:test";
import { protocols, thriftOverHttp } from "../../../packages/conformance/test/support/protocols.ts";
import { simulation } from "./platform.ts";
import { play } from "./play.ts";
import { scenarioOf } from "./random-scenario.ts";
import { type Scenario, times } from "./scenario.ts";
import { harmIn } from "./search.ts";
import { errors, shop, shopIncidents } from "./shop.ts";

/** The scenarios that show a trade-off of decision 13, with the one check that each fails. */
const tradeOffs: Readonly<Record<number, RegExp>> = {
  // Each client learns by itself which servers fail.
  48: /^9\d\.\d % are served despite capacity$/,
  // A broken server takes load off an overloaded one.
  135: /^breaker costs [56]\.\d points$/,
  // A caller without a deadline may leave while an optional call waits for a restart.
  1016: /^4\d\.\d % are served despite capacity$/,
};

/** Searches the scenarios of these seeds: odd ones over the native protocol, and even ones over gRPC. */
export function testForHarm(firstSeed: number, lastSeed: number): void {
  for (let seed = firstSeed; seed <= lastSeed; seed++) {
    const name = seed % 2 === 1 ? "native" : "grpc";
    test(`the safeguards do no harm in scenario ${seed} [${name}]`, async () => {
      const scenario = scenarioOf(seed);
      const harm = await harmIn(scenario, protocols[name].transport);
      const unexplained = harm.filter((one) => tradeOffs[seed]?.test(one) !== true);
      assert.deepEqual(unexplained, [], `${harm.join("; ")} in ${JSON.stringify(scenario)}`);
    });
  }
}

/** Checks the shop's incidents on average over seeds: `short` of them up to 30 s, and `long` above. */
export function testShop(seedCounts: { short: number; long: number }): void {
  for (const { title, scenario, period, required } of Object.values(shopIncidents)) {
    if (required === undefined) continue;
    test(`${required} % of the users are served: ${title}`, async () => {
      const seedCount = scenario.endMs <= 30_000 ? seedCounts.short : seedCounts.long;
      let served = 0;
      for (let seed = 1; seed <= seedCount; seed++) {
        const report = await play(scenario, simulation(protocols.native.transport, seed), seed);
        served += report.served(...period) / seedCount;
      }
      assert.ok(served >= required, `${served} %`);
    });
  }
}

/** Checks by which factor retries raise the load of a dead leaf, in the shop and in a chain of five services. */
export function testRetryLoad(usersPerSecond: number, endMs: number, maxLoad: { shop: number; chain: number }): void {
  const outage = errors("catalog", 3, "unavailable");
  const names = ["a", "b", "c", "d", "catalog"];
  const links = times(5, (level) => {
    const calls = names.slice(level + 1, level + 2).map((service) => ({ service }));
    return [names[level], { instances: 1, workMs: 5, calls }];
  });
  const chain: Scenario = { services: Object.fromEntries(links), usersPerSecond, incidents: [outage], endMs };
  const graphs = { shop: { ...shop(outage, { usersPerSecond }), endMs }, chain };
  for (const [name, { transport, cannot }] of Object.entries({ ...protocols, thriftOverHttp })) {
    if (cannot.includes("retries")) continue;
    for (const graph of name === "native" ? (["shop", "chain"] as const) : (["chain"] as const)) {
      test(`at ${usersPerSecond} users a second, the ${graph}'s dead leaf gets at most ${maxLoad[graph]} times its load [${name}]`, async () => {
        const load = (await play(graphs[graph], simulation(transport, 1), 1)).load("catalog");
        assert.ok(load > 1 && load <= maxLoad[graph], `${load} times`);
      });
    }
  }
}
