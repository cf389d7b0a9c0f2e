import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { ReplyClaim, ReplyClaimRequest } from "pipit";
import { memoryReplyStore, type ReplyStore } from "pipit/server";
import { Database, type Transaction } from "./database.ts";
import { type Scenario, scenarioOf, ttlMs } from "./scenario.ts";
import { simulate } from "./simulation.ts";
import { testExactlyOnce } from "./suite.ts";
import { verdictOf } from "./verdict.ts";

// As many seeds as fit into half a minute of CPU time.
testExactlyOnce(1, 1500);

test("a seed always has the same history", async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const { lines } = await simulate(scenarioOf(seed));
    assert.deepEqual((await simulate(scenarioOf(seed))).lines, lines, `seed ${seed}`);
  }
});

test("both clients get receipts from both methods", async () => {
  const served = new Set<string>();
  for (let seed = 1; seed <= 500 && served.size < 4; seed++) {
    const scenario = scenarioOf(seed);
    if (scenario.orders.every(({ method }) => method === "buy")) continue;
    for (const { order, reply } of (await simulate(scenario)).calls)
      if (reply !== undefined) served.add(`${order.client} ${order.method}`);
  }
  assert.equal(served.size, 4);
});

/** Makes the clients take the servers' memory stores for a shared one. */
function withWrongOption(drawn: Scenario): Scenario | false {
  return drawn.system.store === "memory" && { ...drawn, system: { ...drawn.system, sharedReplyStore: true } };
}

test("no order is doubled if clients take memory stores for a shared one", async () => {
  for (let seed = 1; seed <= 300; seed++) {
    const scenario = withWrongOption(scenarioOf(seed));
    if (scenario !== false)
      assert.deepEqual(verdictOf(scenario, await simulate(scenario)).failures, [], `seed ${seed}`);
  }
});

test("the search finds a memory store that ignores the retry mark", async (t) => {
  const prototype = Object.getPrototypeOf(memoryReplyStore()) as ReplyStore;
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its store
  const { claim } = prototype;
  t.mock.method(prototype, "claim", function (this: ReplyStore, request: ReplyClaimRequest) {
    return claim.call(this, { ...request, [Symbol.for("pipit.mayHaveRunElsewhere.1")]: false });
  });
  await assertFinds(/both take effect/, withWrongOption);
});

test("the search finds a store that commits a rejected order's charge", async (t) => {
  plantInStore(t, async (request, claimKey) => {
    const claim = await claimKey(request);
    if (claim.type !== "claimed") return claim;
    return {
      ...claim,
      commit(reply, thrown) {
        if (reply.type === "error" && reply.error === "soldOut")
          for (const write of (claim.transaction as Transaction).writes) write();
        return claim.commit(reply, thrown);
      },
    };
  });
  await assertFinds(/half committed/, (drawn) => drawn.system.store === "database" && drawn);
});

for (const [part, ignored] of Object.entries({
  user: { caller: "" },
  method: { method: "" },
  request: { requestDigest: "" },
})) {
  test(`the search finds a store that ignores a key's ${part}`, async (t) => {
    plantInStore(t, (request, claimKey) => claimKey({ ...request, ...ignored }));
    await assertFinds(/receipt of another/, (drawn) => hasOwnKeysAndDatabase(drawn) && drawn);
  });
}

test("with a database and own keys, no doubled order is excused before its key expires", async (t) => {
  let claims = 0;
  plantInStore(t, (request, claimKey) => claimKey({ ...request, key: String(claims++) }));
  let doubled = 0;
  for (let seed = 1; seed <= 200; seed++) {
    const scenario = { ...scenarioOf(seed), returnMs: ttlMs - 1000 };
    if (!hasOwnKeysAndDatabase(scenario)) continue;
    const { failures, admittedBy } = verdictOf(scenario, await simulate(scenario));
    assert.deepEqual(admittedBy, [], `seed ${seed}`);
    if (failures.some((failure) => failure.endsWith("both take effect"))) doubled++;
  }
  assert.ok(doubled >= 10, `Only ${doubled} histories have a doubled order`);
});

function hasOwnKeysAndDatabase({ system, orders }: Scenario): boolean {
  return system.store === "database" && orders.every(({ hasOwnKey }) => hasOwnKey);
}

/** Searches until a failure matches. `adapt` returns the scenario to run for a drawn one, or false to skip it. */
async function assertFinds(expected: RegExp, adapt: (drawn: Scenario) => Scenario | false): Promise<void> {
  for (let seed = 1; seed <= 1000; seed++) {
    const scenario = adapt(scenarioOf(seed));
    if (scenario === false) continue;
    const { failures } = verdictOf(scenario, await simulate(scenario));
    if (failures.some((failure) => expected.test(failure))) return;
  }
  assert.fail(`No failure matches ${expected}`);
}

type ClaimKey = (request: ReplyClaimRequest) => ReplyClaim | PromiseLike<ReplyClaim>;

/** Wraps the `claim` of every database store, until the test ends. */
function plantInStore(
  t: TestContext,
  fault: (request: ReplyClaimRequest, claimKey: ClaimKey) => ReturnType<ClaimKey>,
): void {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its database
  const { createStore } = Database.prototype;
  t.mock.method(Database.prototype, "createStore", function (this: Database, ...args: Parameters<typeof createStore>) {
    const store = createStore.apply(this, args);
    return { ...store, claim: (request: ReplyClaimRequest) => fault(request, (changed) => store.claim(changed)) };
  });
}
