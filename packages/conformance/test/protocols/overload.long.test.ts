import assert from "node:assert/strict";
import { test } from "node:test";
import { type Handler, type Machine, type Outcome, poolHandler, startLoadTest } from "../support/overload.ts";
import { protocols } from "../support/protocols.ts";

const { native } = protocols;
const timeoutMs = 2_000;
/** Calls per second that each of the workloads can serve. */
const capacity = 10;

const workloads = {
  "CPU-bound handlers": (machine) => () => machine.compute(100),
  "a slow pool": (machine) => poolHandler(machine, 2, 200),
  "a pool that drops cancelled calls": (machine) => poolHandler(machine, 2, 200, true),
  "a slow pool behind a cache"(machine) {
    const query = poolHandler(machine, 2, 200);
    return (context, id) => (id % 20 === 0 ? undefined : query(context, id));
  },
  "handlers that compute after a promise": (machine) => () => Promise.resolve().then(() => machine.compute(100)),
  "handlers that compute after I/O": (machine) => () => machine.sleep(5).then(() => machine.compute(100)),
} satisfies Record<string, (machine: Machine) => Handler>;

function countOf(outcomes: readonly Outcome[], code: string): number {
  return outcomes.filter((outcome) => outcome.code === code).length;
}

for (const [name, { transport, cannot }] of Object.entries(protocols)) {
  if (cannot.includes("deadlines") || name === "http2") continue;
  for (const [workload, handler] of Object.entries(workloads).slice(0, name === "native" ? undefined : 2)) {
    test(`${workload}: goodput holds at three times capacity, and recovers after it [${name}]`, async () => {
      const load = await startLoadTest(transport, handler);
      load.offer(3 * capacity, 0, 60_000, timeoutMs);
      load.offer(capacity / 2, 60_000, 70_000, timeoutMs);
      await load.clock.run(73_000);
      const during = load.outcomes.filter(({ endedMs }) => endedMs <= 60_000);
      const goodput = countOf(during, "ok") / 60;
      assert.ok(goodput >= 0.7 * capacity, `${goodput} calls per second succeeded`);
      const after = load.outcomes.filter(({ sentMs }) => sentMs >= 60_000 + 2 * timeoutMs);
      assert.ok(after.length > 10);
      assert.equal(countOf(after, "ok"), after.length);
      // No limit is left behind.
      const burst = await load.clock.runUntil(Promise.all(Array.from({ length: 50 }, () => load.call(10_000))));
      assert.equal(countOf(burst, "ok"), 50);
      const { inFlight, queued } = load.server.stats();
      assert.deepEqual({ inFlight, queued }, { inFlight: 0, queued: 0 });
      await load.close();
    });
  }
}

for (const [name, { transport, cannot }] of Object.entries(protocols)) {
  const skip = name.startsWith("http") && "HTTP does not expose the health service by default";
  test(`a long batch runs in order, and a health check does not wait for it [${name}]`, { skip }, async () => {
    const order: number[] = [];
    const load = await startLoadTest(transport, (machine) => (_, id) => (order.push(id), machine.compute(20)));
    const batch = Promise.all(Array.from({ length: 200 }, () => load.call(10_000)));
    await load.clock.advance(500);
    await load.clock.runUntil(load.checkHealth());
    assert.ok(order.length < 50, `${order.length} calls ran before the health check`);
    assert.equal(countOf(await load.clock.runUntil(batch), "ok"), 200);
    assert.deepEqual(order, [...order.keys()]);
    await load.close();
  });

  if (cannot.includes("deadlines")) continue;
  test(`expired calls are skipped, unless overloadProtection is off [${name}]`, async () => {
    const runs: number[] = [];
    for (const overloadProtection of [true, false]) {
      let count = 0;
      const load = await startLoadTest(transport, (machine) => () => (count++, machine.compute(20)), {
        overloadProtection,
      });
      await load.clock.runUntil(load.call(500));
      for (let index = 0; index < 100; index++) void load.call(500);
      await load.clock.advance(5_000);
      runs.push(count - 1);
      await load.close();
    }
    assert.ok(runs[0] !== undefined && runs[0] >= 20 && runs[0] <= 27, `${runs[0]} calls ran, and 25 had time`);
    // gRPC and Triple count a deadline from the arrival of the batch, and every server refuses a call with no time left.
    assert.equal(runs[1], name === "grpc" || name === "triple" ? 25 : 100);
  });
}

test("without overloadProtection, a slow pool collapses and no call is rejected", async () => {
  const load = await startLoadTest(native.transport, workloads["a slow pool"], { overloadProtection: false });
  load.offer(3 * capacity, 0, 10_000, timeoutMs);
  await load.clock.run(13_000);
  const late = load.outcomes.filter(({ sentMs }) => sentMs > 3_000);
  assert.equal(countOf(late, "deadline_exceeded"), late.length);
  assert.equal(load.server.stats().calls.refused, 0);
  await load.close();
});

for (const workload of ["CPU-bound handlers", "a slow pool"] as const) {
  test(`${workload}: a burst that takes most of its timeout is served, as are the calls behind it`, async () => {
    const load = await startLoadTest(native.transport, workloads[workload]);
    load.offer(capacity / 2, 0, 25_000, 10_000);
    load.clock.at(5_000, () => {
      for (let index = 0; index < 8 * capacity; index++) void load.call(10_000);
    });
    // Calls with a short timeout expire meanwhile, which is no reason to shed the others.
    for (let atMs = 6_000; atMs < 12_000; atMs += 1_000) load.clock.at(atMs, () => void load.call(300));
    await load.clock.run(36_000);
    assert.equal(countOf(load.outcomes, "ok"), load.outcomes.length - 6);
    assert.equal(countOf(load.outcomes, "resource_exhausted"), 0);
    await load.close();
  });
}

test("the backlog of a stalled pool is shed, instead of making every later call time out", async () => {
  const load = await startLoadTest(native.transport, (machine) => {
    const query = poolHandler(machine, 2, 200);
    return async (context, id) => {
      const nowMs = machine.clock.now();
      if (nowMs > 5_000 && nowMs < 35_000) await machine.sleep(35_000 - nowMs);
      await query(context, id);
    };
  });
  load.offer(0.8 * capacity, 0, 80_000, 10_000);
  await load.clock.run(91_000);
  const after = load.outcomes.filter(({ sentMs }) => sentMs >= 65_000);
  assert.equal(countOf(after, "ok"), after.length);
  await load.close();
});

const aborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => signal.addEventListener("abort", () => resolve()));

const polls = {
  "hear that nothing is new": (machine) => () => machine.sleep(5_000),
  "get a broadcast": (machine) => () => machine.sleep(6_000 - (machine.clock.now() % 6_000)),
  "end at their deadline": () => (context) => aborted(context.signal),
  "outlast their deadline": (machine) => () => machine.sleep(15_000),
  "race with their deadline": (machine) => () => machine.sleep(9_950 + 100 * machine.random()),
  "rarely get an event": (machine) => (context) =>
    Promise.race([aborted(context.signal), machine.sleep(-40_000 * Math.log(machine.random()))]),
} satisfies Record<string, (machine: Machine) => Handler>;

for (const [kind, createPoll] of Object.entries(polls)) {
  test(`long polls that ${kind} are not rejected`, async () => {
    const load = await startLoadTest(native.transport, (machine) => {
      const poll: Handler = createPoll(machine);
      return (context, id) => (id < 20 ? machine.sleep(5) : poll(context, id));
    });
    const repeat = async (): Promise<void> => {
      while (load.clock.now() < 40_000) await load.call(10_000);
    };
    for (let index = 0; index < 150; index++) load.clock.at(index * 30, () => void repeat());
    await load.clock.run(51_000);
    assert.ok(load.outcomes.length >= 600);
    assert.equal(load.server.stats().calls.refused, 0);
    await load.close();
  });
}
