import assert from "node:assert/strict";
import { test } from "node:test";
import { type Handler, type Machine, poolHandler, startLoadTest } from "../support/overload.ts";
import { protocols } from "../support/protocols.ts";

type LoadTest = Awaited<ReturnType<typeof startLoadTest>>;

const { native } = protocols;
/** Calls per second that the pool can serve. */
const capacity = 5;
const pool = (machine: Machine): Handler => poolHandler(machine, 2, 400);

/** Offers half the capacity after a spike. From two timeouts later, all calls must be served, and then a batch too. */
async function assertRecovery(load: LoadTest, spikeEndMs: number, leavesAfterMs: number): Promise<void> {
  const recoveredMs = spikeEndMs + 2 * leavesAfterMs;
  load.offer(capacity / 2, spikeEndMs, recoveredMs + 10_000, Infinity, { leavesAfterMs });
  await load.clock.run(recoveredMs + 10_000 + leavesAfterMs);
  await load.clock.runUntil(Promise.all(Array.from({ length: 12 * capacity }, () => load.call(Infinity))));
  const after = load.outcomes.filter(({ sentMs }) => sentMs >= recoveredMs);
  assert.deepEqual(new Set(after.map(({ code }) => code)), new Set(["ok"]));
  await load.close();
}

for (const name of ["native", "grpc", "http1"] as const) {
  for (const leavesAfterMs of name === "native" ? [8_000, 10_000, 30_000] : [10_000]) {
    test(`a server recovers from a spike of callers who leave after ${leavesAfterMs} ms [${name}]`, async () => {
      const load = await startLoadTest(protocols[name].transport, pool);
      load.offer(3 * capacity, 0, 6 * leavesAfterMs, Infinity, { leavesAfterMs });
      await assertRecovery(load, 6 * leavesAfterMs, leavesAfterMs);
    });
  }
}

test("a server recovers from a spike in which half of the callers have a deadline", async () => {
  const load = await startLoadTest(native.transport, pool);
  load.offer(1.5 * capacity, 0, 60_000, Infinity, { leavesAfterMs: 10_000 });
  load.offer(1.5 * capacity, 0, 60_000, 10_000);
  await assertRecovery(load, 60_000, 10_000);
});

test("a CPU-bound server recovers from a spike of callers who leave", async () => {
  const load = await startLoadTest(native.transport, (machine) => () => machine.compute(1_000 / capacity));
  load.offer(3 * capacity, 0, 30_000, Infinity, { leavesAfterMs: 10_000 });
  await assertRecovery(load, 30_000, 10_000);
});

const others: Record<string, (load: LoadTest) => void> = {
  "calls with a deadline time out": (load) => load.offer(2 * capacity, 0, 40_000, 10_000),
  "many callers leave early": (load) => load.offer(2 * capacity, 0, 40_000, Infinity, { leavesAfterMs: 3_000 }),
  "a few callers give up": (load) => load.offer(capacity / 10, 0, 40_000, Infinity, { leavesAfterMs: 10_000 }),
};

for (const [what, offer] of Object.entries(others)) {
  test(`patient callers are all served while ${what}`, async () => {
    const load = await startLoadTest(native.transport, pool);
    offer(load);
    const patient = [];
    for (; load.clock.now() < 40_000; await load.clock.advance(700 / capacity)) patient.push(load.call(Infinity));
    const outcomes = await load.clock.runUntil(Promise.all(patient));
    assert.deepEqual(new Set(outcomes.map(({ code }) => code)), new Set(["ok"]));
    await load.close();
  });
}
