import assert from "node:assert/strict";
import { test } from "node:test";
import { type Handler, type Machine, type Outcome, poolHandler, startLoadTest } from "../support/overload.ts";
import { protocols } from "../support/protocols.ts";

const { native } = protocols;
const targetLatencyMs = 1_000;
const timeoutMs = 10_000;
/** Calls per second that each of the workloads can serve. */
const capacity = 10;

const workloads = {
  "a slow pool": (machine) => poolHandler(machine, 2, 200),
  "CPU-bound handlers": (machine) => () => machine.compute(100),
  "handlers that compute after I/O": (machine) => () => machine.sleep(5).then(() => machine.compute(100)),
} satisfies Record<string, (machine: Machine) => Handler>;

const codesOf = (outcomes: readonly Outcome[]): string[] => [...new Set(outcomes.map(({ code }) => code))].sort();

for (const [name, { transport }] of Object.entries(protocols)) {
  if (name === "http2") continue;
  for (const [workload, handler] of Object.entries(workloads).slice(0, name === "native" ? undefined : 1)) {
    test(`${workload}: answers stay prompt at three times capacity, and no limit is left after it [${name}]`, async () => {
      const load = await startLoadTest(transport, handler, { targetLatencyMs });
      load.offer(3 * capacity, 0, 20_000, timeoutMs);
      load.offer(capacity / 2, 20_000, 30_000, timeoutMs);
      await load.clock.run(32_000);
      const during = load.outcomes.filter(({ sentMs }) => sentMs >= 10_000 && sentMs < 20_000);
      // There is time for one retry. Computing after I/O also keeps each attempt unread in the socket for up to a target.
      const promptMs = (workload.endsWith("after I/O") ? 4 : 2) * targetLatencyMs;
      const prompt = during.filter(({ code, sentMs, endedMs }) => code === "ok" && endedMs - sentMs < promptMs);
      const perSecond = prompt.length / 10;
      assert.ok(perSecond >= 0.7 * capacity, `${perSecond} prompt answers per second`);
      assert.deepEqual(codesOf(during), ["ok", "resource_exhausted"]);
      assert.deepEqual(codesOf(load.outcomes.filter(({ sentMs }) => sentMs >= 24_000)), ["ok"]);
      const { inFlight, queued } = load.server.stats();
      assert.deepEqual({ inFlight, queued }, { inFlight: 0, queued: 0 });
      await load.close();
    });
  }
}

for (const [workload, handler] of Object.entries(workloads)) {
  test(`${workload}: critical calls are served, and sheddable calls are rejected first`, async () => {
    const load = await startLoadTest(native.transport, handler, { targetLatencyMs });
    load.offer(2 * capacity, 0, 30_000, timeoutMs);
    const critical = [];
    const sheddable = [];
    for (await load.clock.advance(10_000); load.clock.now() < 20_000; await load.clock.advance(500)) {
      critical.push(load.call(timeoutMs, { criticality: "critical" }));
      sheddable.push(load.call(timeoutMs, { criticality: "sheddable" }));
    }
    await load.clock.run(40_000);
    assert.deepEqual(codesOf(await Promise.all(critical)), ["ok"]);
    const rejected = (await Promise.all(sheddable)).filter(({ code }) => code === "resource_exhausted");
    assert.ok(rejected.length > 0.6 * sheddable.length, `${rejected.length} of ${sheddable.length} were rejected`);
    await load.close();
  });
}

const healthy = {
  ...workloads,
  "a few very slow calls": (machine) => (_, id) => machine.sleep(id % 10 === 0 ? 8_000 : 100),
} satisfies Record<string, (machine: Machine) => Handler>;

for (const [workload, handler] of Object.entries(healthy)) {
  test(`${workload}: no call is rejected while most calls meet the target`, async () => {
    const load = await startLoadTest(native.transport, handler, { targetLatencyMs });
    load.offer(0.6 * capacity, 0, 30_000, timeoutMs);
    await load.clock.run(40_000);
    assert.deepEqual([codesOf(load.outcomes), load.server.stats().calls.refused], [["ok"], 0]);
    await load.close();
  });
}
