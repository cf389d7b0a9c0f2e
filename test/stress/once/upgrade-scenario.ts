import { seededRandom } from "@pipit/simulation";
import { RandomChoices } from "../fuzz/support/random-choices.ts";
import {
  type Fault,
  moments,
  type Order,
  type Scenario,
  scenarioOf,
  type Tier,
  ttlMs,
  type Version,
} from "./scenario.ts";

const versions: readonly Version[] = ["earlier", "today"];

/**
 * Draws a scenario in which one tier is being upgraded, or rolled back. The callers and the other tiers are before or
 * after their own upgrade, so every order of the tiers occurs. The application keeps to the manuals of both releases,
 * which then admit no exception.
 */
export function upgradeScenarioOf(seed: number): Scenario {
  const drawn = scenarioOf(seed);
  const { tiers, store } = drawn.system;
  // Another sequence than those of the scenario and the simulation.
  const choose = new RandomChoices(seededRandom(seed + 2 ** 30));
  const rolling = choose.of(tiers);
  const [from, to] = choose.chance(0.75) ? (["earlier", "today"] as const) : (["today", "earlier"] as const);
  const versionsOfHosts = tiers.flatMap((tier) => {
    const version = choose.of(versions);
    return tier.hosts.map((host, index): [string, Version[]] => {
      if (tier !== rolling) return [host, [version]];
      return [host, index > 0 && choose.chance(0.5) ? [to] : [from, to]];
    });
  });
  return {
    ...drawn,
    system: { ...drawn.system, versions: Object.fromEntries(versionsOfHosts) },
    orders: drawn.orders.map((order) => safeOrder({ ...order, version: choose.of(versions) }, store)),
    faults: [...drawn.faults, ...restartsOf(rolling, choose)],
    returnMs: choose.chance(0.1) ? ttlMs - 1000 : undefined,
  };
}

/** Replies in memory protect only the retries within one call. */
function safeOrder(order: Order, store: Scenario["system"]["store"]): Order {
  return store === "memory" ? { ...order, caller: "single call", hasOwnKey: false } : order;
}

function restartsOf({ hosts }: Tier, choose: RandomChoices): Fault[] {
  return hosts.map((host, index) => ({
    moment: choose.of(moments),
    occurrence: 1 + index,
    delayMs: choose.of([0, 0, 2, 30]),
    host,
    mishap: { kind: "shutdown", graceMs: choose.of([0, 0, 50, 1000]), downMs: choose.of([1, 50]) },
  }));
}
