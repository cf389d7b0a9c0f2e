import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Registry } from "@pipit/core";
import { freePort } from "../../../../tooling/free-port.ts";
import { zookeeperRegistry } from "../../src/zookeeper/index.ts";
import { openZooKeeper } from "../../src/zookeeper/open-client.ts";
import { openWritable, registrySuite, suiteService } from "../../../registry/test/registry-suite.ts";
import { leaseScene, removalSuite } from "../../../registry/test/removal-suite.ts";
import { outageSuite } from "../../test/remote/outage-suite.ts";
import { refusalSuite } from "../../test/remote/refusal-suite.ts";
import { openProxy } from "./proxy.ts";
import { startZooKeeper, type ZooKeeperServer } from "./zookeeper-server.ts";

let zooKeeper: ZooKeeperServer;
let count = 0;

before(async () => {
  zooKeeper = await startZooKeeper();
});
after(() => zooKeeper.process.close());

/** A registry in a part of the server that no other test uses. */
function connect(port: number, root: string, options: object = {}): Registry {
  return zookeeperRegistry({ servers: [`127.0.0.1:${port}`], root, ttlMs: 1_000, onEvent: () => {}, ...options });
}

registrySuite("zookeeperRegistry", { open: () => openWritable(connect(zooKeeper.port, `/suite-${++count}`)) });

removalSuite("setServing through ZooKeeper", (t) => {
  const root = `/removal-${++count}`;
  return leaseScene(t, (options) => connect(zooKeeper.port, root, { ...options, ttlMs: 30_000 }));
});

refusalSuite("zookeeperRegistry", () => connect(zooKeeper.port, "/refusal"), { note: "x".repeat(70_000) });

outageSuite("zookeeperRegistry", async () => {
  const proxy = await openProxy(zooKeeper.port);
  const root = `/outage-${++count}/pipit`;
  return {
    expiryMs: 2_500,
    connect: () => connect(proxy.port, root),
    stop: () => zooKeeper.process.stop(),
    start: () => zooKeeper.process.start(),
    wipe: async () => zooKeeper.process.wipe(),
    async expireSessions() {
      // There is no command for it. A server that hears nothing for long enough ends all sessions.
      proxy.setCut(true);
      await sleep(2_500);
      proxy.setCut(false);
    },
    async deleteEntries() {
      const { client } = openZooKeeper({ servers: [`127.0.0.1:${zooKeeper.port}`] }, root);
      const folder = `${root}/${suiteService}`;
      const names = await client.children(folder);
      for (const name of names) await client.remove(`${folder}/${name}`);
      await client.closeSession();
      client.close();
      return names.length;
    },
    setCut: async (isCut) => proxy.setCut(isCut),
    pass: (ms) => sleep(ms),
    close: () => proxy.close(),
  };
});

test("one who stops to follow a node does not end the watch of others", { timeout: 60_000 }, async () => {
  const { client } = openZooKeeper({ servers: [`127.0.0.1:${zooKeeper.port}`] }, "/watched");
  await client.createFolder("/watched");
  const [leaving, staying] = [new AbortController(), new AbortController()];
  const left = client.changes("/watched", leaving.signal);
  const stays = client.changes("/watched", staying.signal);
  await Promise.all([left.next(), stays.next()]);
  leaving.abort();
  assert.equal((await left.next()).done, true);
  await client.create("/watched/a", "", { isEphemeral: true });
  assert.deepEqual((await stays.next()).value, new Set(["/watched/a"]));
  staying.abort();
  await client.closeSession();
  client.close();
});

test("first lists succeed while two of three servers are down", { timeout: 60_000 }, async (t) => {
  const ports = [await freePort(), await freePort(), zooKeeper.port];
  const servers = ports.map((port) => `127.0.0.1:${port}`);
  // Each registry tries the servers in a random order.
  for (let round = 0; round < 10; round++) {
    const registry = zookeeperRegistry({ servers, onEvent: () => {} });
    t.after(() => registry.close());
    const lists = await Promise.all(["a", "b", "c"].map((name) => registry.list(name)));
    assert.deepEqual(
      lists.flatMap(({ instances }) => instances),
      [],
    );
  }
});
