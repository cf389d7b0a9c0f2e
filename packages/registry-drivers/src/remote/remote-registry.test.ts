import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lease } from "@pipit/core";
import { fakeClock, settled } from "../../../registry/test/fake-clock.ts";
import { openWritable, registration, registrySuite, suiteService } from "../../../registry/test/registry-suite.ts";
import { fakeServer } from "../../test/remote/fake-server.ts";
import { outageSuite } from "../../test/remote/outage-suite.ts";
import { type EntrySession, RegistryRefusal, type RemoteEntry } from "./driver.ts";
import { remoteRegistry } from "./remote-registry.ts";

const quiet = { onEvent: () => {} };

registrySuite("remoteRegistry", {
  open: () => {
    const clock = fakeClock();
    return openWritable(remoteRegistry(fakeServer(clock).driver(), { clock }));
  },
});

outageSuite("remoteRegistry", async () => {
  const clock = fakeClock();
  const server = fakeServer(clock);
  return {
    expiryMs: 4_000,
    connect: () => remoteRegistry(server.driver(), { clock, ...quiet }),
    stop: async () => server.setUp(false),
    start: async () => server.setUp(true),
    wipe: async () => server.wipe(),
    deleteEntries: async () => server.deleteEntries(),
    expireSessions: async () => server.expireSessions(),
    setCut: async (isCut) => server.setUp(!isCut),
    pass: (ms) => clock.advance(ms),
    close: async () => {},
  };
});

test("a registry whose server does not answer tells why, until it does", async () => {
  const clock = fakeClock();
  const server = fakeServer(clock);
  server.setUp(false);
  const registry = remoteRegistry(server.driver(), { clock, ...quiet });
  const first = registry.watch("greeter")[Symbol.asyncIterator]().next();
  await clock.advance(1);
  assert.match(registry.unavailableReason?.("greeter") ?? "", /^.+: .+/);
  server.setUp(true);
  await clock.advance(20_000);
  await first;
  assert.equal(registry.unavailableReason?.("greeter"), undefined);
  await registry.close();
});

test("a deleted entry is restored while another entry is refused", async () => {
  const { clock, registry, stored, refuseAfterOutage } = storingRegistry();
  const lease = await registry.register(registration("a"));
  await registry.register(registration("b"));
  await refuseAfterOutage(lease);
  await clock.advance(60_000);
  stored.delete("b");
  await clock.advance(60_000);
  assert.ok(stored.has("b"));
  await registry.close();
});

test("a deleted entry is restored while another entry is updated all the time", async () => {
  const { clock, registry, stored } = storingRegistry();
  const lease = await registry.register(registration("a"));
  await registry.register(registration("b"));
  stored.delete("b");
  for (let weight = 2; weight < 60; weight++) {
    await lease.update({ weight });
    await clock.advance(1_000);
  }
  assert.ok(stored.has("b"));
  await registry.close();
});

test("a refused update rejects, is undone, and does not hinder later changes", async () => {
  const { clock, registry, stored } = storingRegistry();
  const lease = await registry.register(registration("a"));
  await lease.update({ version: "1" });
  const message = 'Cannot update "a" in the fake server: invalid version';
  await assert.rejects(lease.update({ version: "refused", zone: "z" }), { message });
  assert.deepEqual([lease.instance.version, lease.instance.zone], ["1", ""]);
  assert.equal((await registry.list(suiteService)).instances[0]?.version, "1");
  await Promise.all([lease.update({ weight: 3 }), lease.setServing(false), clock.advance(1_000)]);
  assert.deepEqual([stored.get("a")?.instance.weight, stored.get("a")?.draining], [3, true]);
  await registry.close();
});

test("of concurrent updates, exactly those that resolve take effect", async () => {
  const changes = [{ weight: 2 }, { version: "refused" }, { zone: "z" }];
  for (const first of [0, 1, 2]) {
    const { clock, registry, stored } = storingRegistry();
    const lease = await registry.register(registration("a"));
    let expected = lease.instance;
    const updates = [...changes.slice(first), ...changes.slice(0, first)].map((change) =>
      lease.update(change).then(() => (expected = { ...expected, ...change })),
    );
    await Promise.all([Promise.allSettled(updates), clock.advance(60_000)]);
    assert.equal(expected.version, "");
    assert.deepEqual([lease.instance, stored.get("a")?.instance], [expected, expected]);
    await registry.close();
  }
});

test("undoing a refused update undoes neither a drain nor a release", async () => {
  for (const [end, expected] of [
    ["drain", true],
    ["release", undefined],
  ] as const) {
    const { clock, registry, stored } = storingRegistry();
    const lease = await registry.register(registration("a"));
    await Promise.all([assert.rejects(lease.update({ version: "refused" })), lease[end](), clock.advance(60_000)]);
    assert.equal(stored.get("a")?.draining, expected);
    await registry.close();
  }
});

test("an update during an outage resolves, and is written afterwards", async () => {
  const { clock, registry, session, stored } = storingRegistry();
  const lease = await registry.register(registration("a"));
  const { put } = session;
  session.put = () => Promise.reject(new Error("timed out"));
  await lease.update({ weight: 2 });
  session.put = put;
  await clock.advance(60_000);
  assert.equal(stored.get("a")?.instance.weight, 2);
  await registry.close();
});

test("an update that is refused after an outage does not keep an instance in or out of rotation", async () => {
  const { registry, stored, refuseAfterOutage } = storingRegistry();
  const lease = await registry.register(registration("a"));
  await refuseAfterOutage(lease);
  for (const serving of [false, true]) {
    await assert.rejects(async () => lease.setServing(serving), /invalid version/);
    assert.equal(stored.get("a")?.draining, !serving);
  }
  await lease.drain();
  assert.deepEqual([stored.get("a")?.draining, stored.get("a")?.instance.version], [true, ""]);
  await registry.close();
});

test("an update that is refused after an outage does not keep a deleted entry from being restored", async () => {
  const { clock, registry, stored, refuseAfterOutage } = storingRegistry();
  await refuseAfterOutage(await registry.register(registration("a")));
  stored.delete("a");
  await clock.advance(60_000);
  assert.equal(stored.get("a")?.instance.version, "");
  await registry.close();
});

test("a drain resolves although updates arrive faster than they are written", async () => {
  const { clock, registry, session } = storingRegistry();
  const lease = await registry.register(registration("a"));
  session.put = () => new Promise((resolve) => clock.after(150, resolve));
  let isDrained = false;
  void lease.drain().then(() => (isDrained = true));
  for (let weight = 2; weight < 10; weight++) {
    void lease.update({ weight });
    await clock.advance(100);
  }
  assert.ok(isDrained);
  await registry.close();
});

test("a second close also waits until the entries are removed", async () => {
  const { clock, registry, session } = storingRegistry();
  await registry.register(registration("a"));
  let isRemoved = false;
  session.close = () => new Promise<void>((resolve) => clock.after(50, resolve)).then(() => void (isRemoved = true));
  void registry.close();
  const second = registry.close().then(() => isRemoved);
  await clock.advance(100);
  assert.ok(await second);
});

test("no server is announced at an address that leads each machine to itself", async () => {
  const clock = fakeClock();
  const registry = remoteRegistry(fakeServer(clock).driver(), { clock, ...quiet });
  for (const host of ["0.0.0.0", "::"]) {
    await assert.rejects(registry.register({ id: "a", service: "greeter", host, port: 1 }), /as `advertise` to listen/);
  }
  await registry.close();
});

test("a driver's ttlMs and the options are checked", () => {
  const driver = fakeServer(fakeClock()).driver();
  for (const ttlMs of [0, Number.NaN]) assert.throws(() => remoteRegistry({ ...driver, ttlMs }), /driver.ttlMs is/);
  assert.throws(() => remoteRegistry(driver, { maxInstance: 1 } as object), /maxInstance/);
});

test("a driver may omit has, reject without an error, reject ended, and close asynchronously", async () => {
  const clock = fakeClock();
  const log: string[] = [];
  const nothing: unknown = undefined;
  let lose = (): void => {};
  const openSession = async (): Promise<EntrySession> => ({
    ended: new Promise((_, reject) => (lose = () => reject(new Error("lost")))),
    put: () => (log.push("put") === 1 ? Promise.reject(nothing) : Promise.resolve()),
    remove: async () => {},
    close: async () => {},
  });
  const close = (): Promise<void> => settled().then(() => void log.push("closed"));
  const registry = remoteRegistry({ ...fakeServer(clock).driver(), openSession, close }, { clock, ...quiet });
  await Promise.all([registry.register(registration("a")), clock.advance(60_000)]);
  assert.deepEqual(log, ["put", "put"]);
  lose();
  await clock.advance(1);
  await registry.close();
  assert.deepEqual(log, ["put", "put", "put", "closed"]);
});

test("an entry is written again if its session ends during the write", async () => {
  const clock = fakeClock();
  const writtenIn: number[] = [];
  let sessions = 0;
  async function openSession(): Promise<EntrySession> {
    const session = ++sessions;
    let end = (): void => {};
    return {
      ended: new Promise((resolve) => (end = resolve)),
      async put() {
        writtenIn.push(session);
        if (session === 1) end();
        await settled();
      },
      remove: async () => {},
      close: async () => {},
    };
  }
  const registry = remoteRegistry({ ...fakeServer(clock).driver(), openSession }, { clock, ...quiet });
  await registry.register(registration("a"));
  assert.deepEqual(writtenIn, [1, 2]);
  await registry.close();
});

test("an entry that is released while its write moves to the next session does not stay listed", async () => {
  const clock = fakeClock();
  let isListed = false;
  async function openSession(): Promise<EntrySession> {
    let end = (): void => {};
    return {
      ended: new Promise((resolve) => (end = resolve)),
      async put({ instance }) {
        if (instance.weight === 2) end();
        await settled();
        isListed = true;
      },
      remove: async () => void (isListed = false),
      close: async () => {},
    };
  }
  const registry = remoteRegistry({ ...fakeServer(clock).driver(), openSession }, { clock, ...quiet });
  const lease = await registry.register(registration("a"));
  const updated = lease.update({ weight: 2 });
  await Promise.all([updated, lease.release(), clock.advance(60_000)]);
  assert.equal(isListed, false);
  await registry.close();
});

test("an entry that is still wanted is not removed when its write outlasts the session", async (t) => {
  const clock = fakeClock();
  const remove = t.mock.fn(async () => {});
  let puts = 0;
  async function openSession(): Promise<EntrySession> {
    let end = (): void => {};
    return {
      ended: new Promise((resolve) => (end = resolve)),
      async put() {
        if (++puts === 1) end();
        await settled();
      },
      remove,
      close: async () => {},
    };
  }
  const registry = remoteRegistry({ ...fakeServer(clock).driver(), openSession }, { clock, ...quiet });
  await registry.register(registration("a"));
  assert.deepEqual([puts, remove.mock.callCount()], [2, 0]);
  await registry.close();
});

test("an entry that was written only to an ended session is removed at once, and only there", async () => {
  const clock = fakeClock();
  const removedIn: number[] = [];
  let sessions = 0;
  let endFirst = (): void => {};
  async function openSession(): Promise<EntrySession> {
    const session = ++sessions;
    return {
      // The second session ends as it opens, before its first write begins.
      ended: new Promise((resolve) => (session === 1 ? (endFirst = resolve) : session === 2 && resolve())),
      put: () => new Promise((resolve) => clock.after(100, resolve)),
      remove: async () => void removedIn.push(session),
      close: async () => {},
    };
  }
  const registry = remoteRegistry({ ...fakeServer(clock).driver(), openSession }, { clock, ...quiet });
  const registered = [registry.register(registration("a")), registry.register(registration("b"))] as const;
  const [lease] = await Promise.all([...registered, clock.advance(1_000)]);
  endFirst();
  // By now "a" is written in the second session, and "b" is being written in the third.
  await clock.advance(150);
  let isReleased = false;
  void lease.release().then(() => (isReleased = true));
  await clock.advance(100);
  assert.deepEqual([isReleased, sessions, removedIn], [true, 3, [2]]);
  await registry.close();
});

test("a registry has no report method if its driver would ignore reports", async () => {
  const clock = fakeClock();
  const registry = remoteRegistry(fakeServer(clock).driver(), { clock, ...quiet });
  assert.equal("report" in registry, false);
  await registry.close();
});

test("a list fails only after each server has had a try", async () => {
  const clock = fakeClock();
  let tries = 0;
  const watch = (): Promise<void> => Promise.reject(new Error(`server ${++tries} is down`));
  const registry = remoteRegistry({ ...fakeServer(clock).driver(), serverCount: 3, watch }, { clock, ...quiet });
  await Promise.all([assert.rejects(registry.list("greeter"), /server 3 is down/), clock.advance(5_000)]);
  await registry.close();
});

test("a list that one server refuses fails at once", async () => {
  const clock = fakeClock();
  const watch = (): Promise<void> => Promise.reject(new RegistryRefusal("wrong password"));
  const registry = remoteRegistry({ ...fakeServer(clock).driver(), serverCount: 3, watch }, { clock, ...quiet });
  await assert.rejects(registry.list("greeter"), /wrong password/);
  await registry.close();
});

test("an entry whose write took effect without an answer is removed after register has failed", async () => {
  const clock = fakeClock();
  let isStored = false;
  let removals = 0;
  const openSession = async (): Promise<EntrySession> => ({
    ended: new Promise(() => {}),
    async put() {
      isStored = true;
      throw new Error("timed out");
    },
    async remove() {
      if (++removals === 1) throw new Error("timed out");
      isStored = false;
    },
    close: async () => {},
  });
  const registry = remoteRegistry({ ...fakeServer(clock).driver(), openSession }, { clock, ...quiet });
  await Promise.all([assert.rejects(registry.register(registration("a")), /timed out/), clock.advance(120_000)]);
  assert.deepEqual([isStored, removals], [false, 2]);
  await registry.close();
});

test("an entry that can be neither written nor removed does not keep others from registering", async () => {
  const clock = fakeClock();
  const write: EntrySession["put"] = async ({ instance }) => {
    if (instance.id === "bad") throw new Error("invalid name");
  };
  const session: EntrySession = { ended: new Promise(() => {}), put: write, remove: write, close: async () => {} };
  const driver = { ...fakeServer(clock).driver(), openSession: async () => session };
  const registry = remoteRegistry(driver, { clock, ...quiet });
  await Promise.all([assert.rejects(registry.register(registration("bad")), /invalid name/), clock.advance(30_000)]);
  await assert.doesNotReject(Promise.all([registry.register(registration("good")), clock.advance(30_000)]));
  await registry.close();
});

test("removals that time out delay a registration by only one timeout, and are repeated later", async () => {
  const clock = fakeClock();
  const stored = new Set<string>();
  let isRemovalHanging = true;
  const session: EntrySession = {
    ended: new Promise(() => {}),
    async put({ instance }) {
      stored.add(instance.id);
      if (instance.id !== "good") throw new Error("timed out");
    },
    async remove({ instance }) {
      if (isRemovalHanging) await new Promise((_, reject) => clock.after(5_000, () => reject(new Error("timed out"))));
      stored.delete(instance.id);
    },
    close: async () => {},
  };
  const driver = { ...fakeServer(clock).driver(), openSession: async () => session };
  const registry = remoteRegistry(driver, { clock, ...quiet });
  for (const id of "abcde")
    await Promise.all([assert.rejects(registry.register(registration(id))), clock.advance(60_000)]);
  await Promise.all([registry.register(registration("good")), clock.advance(10_001)]);
  isRemovalHanging = false;
  await clock.advance(120_000);
  assert.deepEqual([...stored], ["good"]);
  await registry.close();
});

test("a refused write does not keep removals from being repeated", async () => {
  const { clock, registry, session, stored, refuseAfterOutage } = storingRegistry();
  await refuseAfterOutage(await registry.register(registration("a")));
  const { put, remove } = session;
  session.put = (entry) => put(entry).then(() => Promise.reject(new Error("timed out")));
  session.remove = (entry) => (entry.instance.id === "stuck" ? Promise.reject(new Error("failed")) : remove(entry));
  for (const id of ["stuck", "b"])
    await Promise.all([assert.rejects(registry.register(registration(id))), clock.advance(60_000)]);
  assert.deepEqual([...stored.keys()], ["a", "stuck"]);
  await registry.close();
});

for (const isAnswerLost of [true, false]) {
  const name = isAnswerLost
    ? "is repeated after a write without an answer"
    : "is not repeated if every write was refused";
  test(`the refused removal of an entry that failed to register ${name}`, async () => {
    const clock = fakeClock();
    let writes = 0;
    let removals = 0;
    const openSession = async (): Promise<EntrySession> => ({
      ended: new Promise(() => {}),
      async put() {
        writes++;
        throw isAnswerLost && writes === 1 ? new Error("timed out") : new RegistryRefusal("denied");
      },
      async remove() {
        removals++;
        if (removals === 1) throw new RegistryRefusal("denied");
      },
      close: async () => {},
    });
    const registry = remoteRegistry({ ...fakeServer(clock).driver(), openSession }, { clock, ...quiet });
    await Promise.all([assert.rejects(registry.register(registration("a")), /denied/), clock.advance(120_000)]);
    assert.equal(removals, isAnswerLost ? 2 : 1);
    await registry.close();
  });
}

test("a list that failed in one outage does not hide the warning of the next", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  const clock = fakeClock();
  const server = fakeServer(clock);
  const registry = remoteRegistry(server.driver(), { clock });
  server.setUp(false);
  await Promise.all([assert.rejects(registry.list("orders")), clock.advance(15_000)]);
  server.setUp(true);
  await registry.watch("quotes")[Symbol.asyncIterator]().next();
  server.setUp(false);
  await clock.advance(15_000);
  assert.equal(warn.mock.callCount(), 2);
  await registry.close();
});

test("a custom driver registers a service that it cannot look up", async () => {
  const clock = fakeClock();
  const registry = remoteRegistry({ ...fakeServer(clock).driver(), assertService: () => assert.fail() }, { clock });
  await assert.doesNotReject(registry.register({ id: "a", service: "greeter", host: "127.0.0.1", port: 1 }));
  await registry.close();
});

test("an instance that is registered twice at once, with one generation, stays listed", async () => {
  const clock = fakeClock();
  const server = fakeServer(clock);
  const writer = remoteRegistry(server.driver(), { clock });
  const reader = remoteRegistry(server.driver(), { clock });
  const instance = { ...registration("a"), generation: 5 };
  await Promise.all([writer.register(instance), writer.register(instance), clock.advance(1)]);
  assert.equal((await reader.list(instance.service)).instances.length, 1);
  await Promise.all([writer.close(), reader.close()]);
});

/** A registry whose server stores entries by id, and refuses the version "refused". */
function storingRegistry() {
  const clock = fakeClock();
  const stored = new Map<string, RemoteEntry>();
  const session: EntrySession = {
    ended: new Promise(() => {}),
    async put(entry) {
      if (entry.instance.version === "refused") throw new RegistryRefusal("invalid version");
      stored.set(entry.instance.id, entry);
    },
    remove: async ({ instance }) => void stored.delete(instance.id),
    has: async ({ instance }) => stored.has(instance.id),
    close: async () => stored.clear(),
  };
  const driver = { ...fakeServer(clock).driver(), openSession: async () => session };
  /** Makes an update that resolves, because the server is unreachable, and that the server then keeps refusing. */
  async function refuseAfterOutage(lease: Lease): Promise<void> {
    const { put } = session;
    session.put = () => Promise.reject(new Error("timed out"));
    await lease.update({ version: "refused" });
    session.put = put;
    await clock.advance(1_000);
  }
  return { clock, stored, session, refuseAfterOutage, registry: remoteRegistry(driver, { clock, ...quiet }) };
}
