import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type Registry, systemRandom } from "@pipit/core";
import { createClient, createServer, service, string, unary } from "pipit";
import { freePort } from "../../../../tooling/free-port.ts";
import { until } from "../../../../tooling/until.ts";
import { etcdRegistry } from "../../src/etcd/index.ts";
import { systemClock } from "@pipit/registry/internal";
import { openWritable, registration, registrySuite, suiteService } from "../../../registry/test/registry-suite.ts";
import { leaseScene, removalSuite, stoppedClock } from "../../../registry/test/removal-suite.ts";
import { outageSuite } from "../../test/remote/outage-suite.ts";
import { untilListed } from "../../test/remote/reader-suite.ts";
import { refusalSuite } from "../../test/remote/refusal-suite.ts";
import { assertAllAnswer } from "./count-answers.ts";
import { type EtcdServer, startEtcd } from "./etcd-server.ts";
import { openProxy } from "./proxy.ts";

let etcd: EtcdServer;
let count = 0;

before(async () => {
  etcd = await startEtcd();
});
after(() => etcd.process.close());

/** A registry in a part of the server that no other test uses. */
function connect(port: number, prefix: string, options: object = {}): Registry {
  return etcdRegistry({ endpoints: [`http://127.0.0.1:${port}`], prefix, ttlMs: 2_000, onEvent: () => {}, ...options });
}

registrySuite("etcdRegistry", { open: () => openWritable(connect(etcd.port, `suite-${++count}/`)) });

removalSuite("setServing through etcd", (t) => {
  const prefix = `removal-${++count}/`;
  return leaseScene(t, (options) => connect(etcd.port, prefix, { ...options, ttlMs: 30_000 }));
});

refusalSuite("etcdRegistry", () => connect(etcd.port, "refusal/"), { note: "x".repeat(70_000) });

outageSuite("etcdRegistry", async () => {
  const proxy = await openProxy(etcd.port);
  const prefix = `outage-${++count}/`;
  return {
    expiryMs: 3_500,
    connect: () => connect(proxy.port, prefix),
    stop: () => etcd.process.stop(),
    start: () => etcd.process.start(),
    wipe: async () => etcd.process.wipe(),
    async expireSessions() {
      const { leases = [] } = await etcd.call<{ leases?: { ID: string }[] }>("/v3/lease/leases", {});
      for (const { ID } of leases) await etcd.call("/v3/lease/revoke", { ID });
    },
    async deleteEntries() {
      const [key, range_end] = [prefix, `${prefix.slice(0, -1)}0`].map((text) => Buffer.from(text).toString("base64"));
      const { deleted = "0" } = await etcd.call<{ deleted?: string }>("/v3/kv/deleterange", { key, range_end });
      return Number(deleted);
    },
    setCut: async (isCut) => proxy.setCut(isCut),
    pass: (ms) => sleep(ms),
    close: () => proxy.close(),
  };
});

test("after all servers restart at their addresses, each gets calls again", { timeout: 120_000 }, async (t) => {
  const Names = service("test.Names", { get: unary(string, string, { idempotency: "safe" }) });
  const [writer, registry] = [connect(etcd.port, "restart/", { ttlMs: 60_000 }), connect(etcd.port, "restart/")];
  const client = createClient({ target: { registry } });
  t.after(() => client.close().then(() => Promise.all([registry.close(), writer.close()])));
  const call = (timeoutMs = 60_000): Promise<string> => client.call(Names.methods.get, "", { timeoutMs });
  const start = async (port: number) => {
    const server = createServer().handle(Names, { get: () => `port ${port}` });
    t.after(() => server.close({ graceMs: 0 }));
    await server.listen({ port });
    // The entry outlives the server, as after a crash.
    await writer.register({ id: String(port), service: Names.name, host: "127.0.0.1", port });
    return server;
  };
  const ports = [await freePort(), await freePort(), await freePort()];
  const servers = await Promise.all(ports.map(start));
  await assertAllAnswer(t, ports.length, call);
  await Promise.all(servers.map((server) => server.close({ graceMs: 0 })));
  await assert.rejects(call(3_000));
  for (const port of ports) {
    await start(port);
    await call();
  }
  await assertAllAnswer(t, ports.length, call);
});

test("first lists succeed while two of three servers are down", { timeout: 60_000 }, async (t) => {
  const ports = [await freePort(), await freePort(), etcd.port];
  const endpoints = ports.map((port) => `http://127.0.0.1:${port}`);
  // Each registry tries the servers in a random order.
  for (let round = 0; round < 10; round++) {
    const registry = etcdRegistry({ endpoints, onEvent: () => {} });
    t.after(() => registry.close());
    const lists = await Promise.all(["a", "b", "c"].map((name) => registry.list(name)));
    assert.deepEqual(
      lists.flatMap(({ instances }) => instances),
      [],
    );
  }
});

test("a learner among the endpoints fails no request", { timeout: 60_000 }, async (t) => {
  const learner = await startEtcd(etcd);
  t.after(() => learner.process.close());
  await assert.rejects(learner.call("/v3/lease/grant", { TTL: 5 }), /not supported for learner/);
  const endpoints = [learner.port, etcd.port].map((port) => `http://127.0.0.1:${port}`);
  const events: unknown[] = [];
  // The same random numbers shuffle both lists alike, so one registry starts with the learner.
  const random = { ...systemRandom, u32: () => 0 };
  for (const order of [endpoints, [...endpoints].reverse()]) {
    const registry = etcdRegistry({
      endpoints: order,
      random,
      user: "u",
      password: "p",
      onEvent: (event) => events.push(event),
    });
    t.after(() => registry.close());
    await registry.register(registration("a"));
    assert.equal((await registry.list(suiteService)).instances.length, 1);
    await registry.close();
  }
  assert.deepEqual(events, []);
});

for (const cause of ["five minutes", "a report"]) {
  test(`after ${cause}, a watch that a balancer has dropped is renewed without an outage`, {
    timeout: 60_000,
  }, async (t) => {
    const prefix = `silent-${++count}/`;
    const proxy = await openProxy(etcd.port);
    const writer = connect(etcd.port, prefix, { ttlMs: 60_000 });
    // The time stands still, so an instance that is kept after an outage would stay.
    const silenceTimers = new Set<() => void>();
    const after = (ms: number, run: () => void): (() => void) => {
      if (ms !== 300_000) return systemClock.after(ms, run);
      const timer = (): void => run();
      silenceTimers.add(timer);
      return () => void silenceTimers.delete(timer);
    };
    const events: unknown[] = [];
    const reader = connect(proxy.port, prefix, {
      clock: { ...stoppedClock, after },
      onEvent: (event: unknown) => events.push(event),
    });
    t.after(() => Promise.all([reader.close(), writer.close()]).then(() => proxy.close()));
    const [, b] = await Promise.all(["a", "b", "c"].map((id) => writer.register(registration(id))));
    await reader.watch(suiteService)[Symbol.asyncIterator]().next();
    const renew = (): void => {
      if (cause === "a report") reader.report?.("a", "timeout");
      else for (const timer of silenceTimers) timer();
    };
    let watches = 0;
    for (const [change, expected] of [
      [() => writer.register(registration("d")), "a up, b up, c up, d up"],
      [() => b?.release(), "a up, c up, d up"],
      [() => etcd.call("/v3/kv/put", { key: btoa("elsewhere") }), "a up, c up, d up"],
    ] as const) {
      watches++;
      await until(() => proxy.countAnswered('"created":true') === watches);
      proxy.freezeAnswered('"created":true');
      await change();
      // Repeated, because the start of the watch may still be on its way, and counts as an event.
      await until(() => (renew(), proxy.countAnswered('"created":true') > watches), {
        intervalMs: 200,
        timeoutMs: 30_000,
      });
      await untilListed(reader, expected);
    }
    assert.equal(proxy.countAnswered('"value":'), 3, "only a renewal that finds a change reads the entries");
    assert.deepEqual(events, []);
  });
}
