// What happens to providers while clients use them.
import { TestRegistry, waitUntilServedBy } from "./test-registry.ts"; // before everything else
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { openZooKeeper } from "@pipit/registry-drivers/internal";
import { JavaPeer } from "./java-peer.ts";
import { host } from "./own-network.ts";

const timeout = 300_000;
const zooKeeper = new TestRegistry();
const java = new JavaPeer({ version: "2.7" });
after(() => java.stop());

test("calls leave a provider in Java that is frozen, taken out by an operator, or killed, and come back", {
  timeout,
}, async () => {
  const server = await zooKeeper.serve("dubbo");
  await java.ask(`provide dubbo 20880 ${zooKeeper.url}`);
  const client = zooKeeper.connect("dubbo");
  await waitUntilServedBy(client, ["java", "pipit"]);

  java.freeze(true);
  await waitUntilServedBy(client, ["pipit"]);
  java.freeze(false);
  await waitUntilServedBy(client, ["java", "pipit"]);

  const admin = openZooKeeper({ servers: [zooKeeper.address] }, "/dubbo").client;
  const folder = "/dubbo/org.acme.UserService/configurators";
  const change = encodeURIComponent(
    `override://${host}:20880/org.acme.UserService?category=configurators&dynamic=false&disabled=true`,
  );
  await admin.createFolder(folder);
  await admin.create(`${folder}/${change}`, "", { isEphemeral: false });
  await waitUntilServedBy(client, ["pipit"]);
  await admin.remove(`${folder}/${change}`);
  await waitUntilServedBy(client, ["java", "pipit"]);
  admin.close();

  java.stop();
  await waitUntilServedBy(client, ["pipit"]);
  const restarted = new JavaPeer({ version: "2.7" });
  await restarted.ask(`provide dubbo 20880 ${zooKeeper.url}`);
  await waitUntilServedBy(client, ["java", "pipit"]);
  restarted.stop();
  await client.close();
  await server.close();
});

test("consumers in Java come back to a Pipit server that was killed, while its old entries are still there", {
  timeout,
}, async (t) => {
  const consumers = [
    new JavaPeer({ version: "2.7" }),
    new JavaPeer({ settings: { "dubbo.application.migration.step": "FORCE_APPLICATION" } }),
  ];
  for (const consumer of consumers) t.after(() => consumer.stop());
  for (let run = 0; run < 2; run++) {
    const program = fileURLToPath(new URL("provider.ts", import.meta.url));
    const provider = spawn(process.execPath, [...process.execArgv, program, zooKeeper.address, "20883"], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    t.after(() => provider.kill("SIGKILL"));
    await once(provider.stdout, "data");
    for (const consumer of consumers) {
      assert.deepEqual(await consumer.ask(`find ${zooKeeper.url}`), ["the text found"]);
    }
    provider.kill("SIGKILL");
    await once(provider, "close");
  }
});

test("no call of a consumer in Java waits in vain while Pipit servers restart one after the other", {
  timeout,
}, async () => {
  const consumer = new JavaPeer({ version: "2.7" });
  let servers = [await zooKeeper.serve("dubbo"), await zooKeeper.serve("dubbo")];
  assert.deepEqual(await consumer.ask(`find ${zooKeeper.url}`), ["the text found"]);
  await consumer.ask(`load ${zooKeeper.url}`);
  for (let round = 0; round < 3; round++) {
    const next = await zooKeeper.serve("dubbo");
    await sleep(500);
    await servers[0]?.close();
    servers = [...servers.slice(1), next];
  }
  await sleep(5_500); // the timeout of a call
  assert.deepEqual(await consumer.ask("stop"), ["many answered, 0 without an answer"]);
  consumer.stop();
  for (const server of servers) await server.close();
});

test("each version and group has its own providers in the same ZooKeeper", { timeout }, async () => {
  const other = new JavaPeer({ version: "2.7" });
  await other.ask(`provide dubbo 20882 ${zooKeeper.url} 2.0.0 eu`);
  const server = await zooKeeper.serve("dubbo", { version: "1.0.0", group: "us" });
  for (const [version, group, expected] of [
    ["2.0.0", "eu", "java"],
    ["1.0.0", "us", "pipit"],
  ] as const) {
    const client = zooKeeper.connect("dubbo", { version, group });
    await waitUntilServedBy(client, [expected]);
    await client.close();
  }
  assert.deepEqual(await other.ask(`find ${zooKeeper.url} 1.0.0 us`), ["the text found"]);
  assert.deepEqual(await other.ask(`find ${zooKeeper.url} 2.0.0 eu`), ["the text found"]);
  other.stop();
  await server.close();
});
