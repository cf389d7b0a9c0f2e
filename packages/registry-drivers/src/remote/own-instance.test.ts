import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { registration, suiteService } from "../../../registry/test/registry-suite.ts";
import type { EntrySession, RegistryDriver, RemoteEntry, WatchListener } from "./driver.ts";
import { remoteRegistry } from "./remote-registry.ts";

const inMaintenance = (entry: RemoteEntry): RemoteEntry => ({ ...entry, draining: true });

test("a process obeys what an operator does to its own instance, also while it updates it", async (t) => {
  const { lease, send, stored, seen } = await open(t);
  send([inMaintenance(stored())]);
  assert.equal(await seen(), "draining 1");
  await lease.update({ weight: 2 });
  assert.equal(await seen(), "draining 2");
  send([{ ...stored(), instance: { ...stored().instance, weight: 0 } }]);
  await lease.update({ weight: 3 });
  assert.equal(await seen(), "up 0");
  send([stored()]);
  assert.equal(await seen(), "up 3");
});

test("maintenance that began while an instance was not serving outlasts its return", async (t) => {
  const { clock, lease, send, stored, seen } = await open(t);
  for (const isServing of [false, true]) {
    await lease.setServing(isServing);
    send([inMaintenance(stored())]);
  }
  await clock.advance(5_000);
  assert.equal(await seen(), "draining 1");
});

test("a process's own changes show at once, and outdated lists do not undo them", async (t) => {
  const { clock, lease, send, stored, seen } = await open(t);
  const first = stored();
  send([first]);
  await lease.update({ weight: 2 });
  send([first]);
  assert.equal(await seen(), "up 2");
  send([stored()]);
  await lease.update({ weight: 3 });
  await clock.advance(600_000);
  assert.equal(await seen(), "up 3", "no list has arrived since the update");
  await lease.drain();
  await clock.advance(600_000);
  send([first]);
  assert.equal(await seen(), "draining 1");
  await lease.release();
  assert.equal(await seen(), "");
});

test("an update costs no more after many recent updates", async (t) => {
  const { lease, send, stored } = await open(t);
  const stringify = t.mock.method(JSON, "stringify");
  const counts: number[] = [];
  for (let load = 0; load < 30; load++) {
    stringify.mock.resetCalls();
    await lease.update({ metadata: { load: String(load) } });
    send([stored()]);
    counts.push(stringify.mock.callCount());
  }
  assert.equal(counts.at(-1), counts[2]);
});

test("an own instance that the server omits is listed, unless it was removed on purpose", async (t) => {
  const { send, stored, seen } = await open(t);
  assert.equal(await seen(), "up 1");
  for (const [entries, leaving, expected] of [
    [[stored()], [], "up 1"],
    [[], [], "up 1"],
    [[], ["a"], ""],
    [[], [], ""],
    [[stored()], [], "up 1"],
  ] as const) {
    send(entries, new Set(leaving));
    assert.equal(await seen(), expected);
  }
});

for (const omitsDraining of [true, false]) {
  test(`a removal ${omitsDraining ? "ends with" : "outlasts"} a drain, if omitsDraining is ${omitsDraining}`, async (t) => {
    const { clock, lease, send, stored, seen } = await open(t, { omitsDraining });
    send([stored()]);
    await lease.setServing(false);
    send([], new Set(["a"]));
    await lease.setServing(true);
    assert.equal(await seen(), omitsDraining ? "up 1" : "");
    await clock.advance(5_000);
    assert.equal(await seen(), "", "the server still omits it");
  });
}

test("the removal of an instance does not hide its successor", async (t) => {
  const { registry, lease, send, seen } = await open(t, { reportsHidden: true });
  await lease.release();
  send([], new Set(["a"]));
  await registry.register(registration("a"));
  assert.equal(await seen(), "up 1");
});

test("a removal that arrives after the successor's registration does not hide it", async (t) => {
  const { registry, lease, send, stored, seen } = await open(t);
  send([stored()]);
  await lease.release();
  await registry.register(registration("a"));
  send([], new Set(["a"]));
  assert.equal(await seen(), "up 1");
});

test("an own instance that was never listed is hidden if the server reports it as hidden", async (t) => {
  const { send, seen } = await open(t, { reportsHidden: true });
  send([], new Set(["a"]));
  assert.equal(await seen(), "");
});

test("the server's copy of an unchanged instance gives no new snapshot", async (t) => {
  const { registry, lease, send, stored } = await open(t);
  await lease.update({ metadata: { b: "1", a: "2" } });
  const before = await registry.list(suiteService);
  send([{ ...stored(), instance: { ...stored().instance, metadata: { a: "2", b: "1" } } }]);
  assert.equal(await registry.list(suiteService), before);
});

/** Registers and watches the instance "a", at a server whose lists the test sends. */
async function open(t: TestContext, traits?: Partial<RegistryDriver>) {
  const clock = fakeClock();
  let stored: RemoteEntry;
  let listener: WatchListener;
  const session: EntrySession = {
    ended: new Promise(() => {}),
    put: async (entry) => void (stored = entry),
    remove: async () => {},
    close: async () => {},
  };
  const driver: RegistryDriver = {
    server: "the server",
    ttlMs: 10_000,
    ...traits,
    openSession: async () => session,
    watch(_service, given) {
      listener = given;
      listener.onEntries([]);
      return new Promise(() => {});
    },
    close() {},
  };
  const registry = remoteRegistry(driver, { clock });
  t.after(() => registry.close());
  await registry.watch(suiteService)[Symbol.asyncIterator]().next();
  return {
    clock,
    registry,
    lease: await registry.register(registration("a")),
    stored: () => stored,
    send: (entries: readonly RemoteEntry[], leaving?: ReadonlySet<string>) => listener.onEntries(entries, leaving),
    seen: async () =>
      (await registry.list(suiteService)).instances.map(({ state, weight }) => `${state} ${weight}`).join(),
  };
}
