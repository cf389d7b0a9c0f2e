// Providers that Dubbo 3 registers by application only.
import { TestRegistry, servedBy } from "./test-registry.ts"; // before everything else
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { openZooKeeper } from "@pipit/registry-drivers/internal";
import { JavaPeer } from "./java-peer.ts";
import { host } from "./own-network.ts";
import { leaseScene, removalSuite } from "../../registry/test/removal-suite.ts";

const timeout = 300_000;
const zooKeeper = new TestRegistry();
const peers: JavaPeer[] = [];
after(() => peers.forEach((peer) => peer.stop()));

function start(settings: Readonly<Record<string, string>>): JavaPeer {
  const peer = new JavaPeer({ settings });
  peers.push(peer);
  return peer;
}

for (const [protocol, name, port] of [
  ["dubbo", "dubbo", 20880],
  ["triple", "tri", 50051],
] as const) {
  for (const metadata of ["local", "remote"]) {
    test(`a Pipit client finds a provider by its application, over ${protocol}, with ${metadata} metadata`, {
      timeout,
    }, async () => {
      const provider = start({
        "dubbo.application.register-mode": "instance",
        "dubbo.application.metadata-type": metadata,
      });
      await provider.ask(`provide ${name} ${port} ${zooKeeper.url} 1.0.0 ${metadata}`);
      const client = zooKeeper.connect(protocol, { version: "1.0.0", group: metadata });
      assert.equal(await servedBy(client), "java");
      await client.close();
      provider.stop();
    });
  }
}

test("a consumer that looks only for applications finds a Pipit server, also after it has restarted", {
  timeout,
}, async () => {
  const consumer = start({ "dubbo.application.migration.step": "FORCE_APPLICATION" });
  const options = { application: "pipit-users", registerMode: "instance", version: "1.0.0", group: "eu" } as const;
  const first = await zooKeeper.serve("triple", options);
  const find = (): Promise<string[]> => consumer.ask(`find ${zooKeeper.url} 1.0.0 eu`);
  assert.deepEqual(await find(), ["the text found"]);
  await first.close();
  const second = await zooKeeper.serve("triple", options);
  assert.deepEqual(await find(), ["the text found"]);
  await second.close();
});

test("an instance that registers anew keeps its entries", { timeout }, async () => {
  const registry = zooKeeper.open({ application: "twice" });
  const registration = { id: "one", service: "org.acme.Twice", host, port: 50051, protocols: ["tri"] };
  await registry.register(registration);
  await registry.register(registration);
  const reader = openZooKeeper({ servers: [zooKeeper.address] }, "/dubbo").client;
  const entries = (): Promise<string[]> => reader.children("/dubbo/org.acme.Twice/providers");
  while ((await entries()).length !== 1) await sleep(50);
  assert.deepEqual(await reader.children("/services/twice"), [`${host}:50051:org.acme.Twice`]);
  await registry.close();
  assert.deepEqual([await entries(), await reader.children("/services/twice")], [[], []]);
  reader.close();
});

let roots = 0;

removalSuite("setServing of a Dubbo provider in ZooKeeper", (t) => {
  const root = `/removal-${++roots}`;
  return leaseScene(t, (options) => zooKeeper.open({ ...options, root, ttlMs: 30_000 }), { protocols: ["tri"] });
});
