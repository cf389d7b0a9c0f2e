import assert from "node:assert/strict";
import { after, test } from "node:test";
import { managementToken, startConsul } from "../../packages/registry/peers/servers/consul-server.ts";
import { startEtcd } from "../../packages/registry/peers/servers/etcd-server.ts";
import { startZooKeeper } from "../../packages/registry/peers/servers/zookeeper-server.ts";
import { FakeNacos } from "../../packages/registry/test/remote/fake-nacos.ts";
import { Releases } from "./releases.ts";
import { peersSince, releasesSince } from "./sources.ts";

/* Processes of earlier releases and of today read each other's entries in etcd, ZooKeeper, Consul and Nacos. */

const earlier = releasesSince("0.2");
const releases = new Releases(earlier);
const [etcd, zookeeper, consul] = await Promise.all([startEtcd(), startZooKeeper(), startConsul()]);
const nacos = new FakeNacos();
after(async () => {
  await releases[Symbol.asyncDispose]();
  await Promise.all([etcd.process.close(), zookeeper.process.close(), consul.process.close()]);
  nacos.close();
});

const inZooKeeper = { servers: [`127.0.0.1:${zookeeper.port}`] };
const inNacos = await nacos.listen();
const registries = [
  { kind: "etcd", since: "0.2", options: { endpoints: [`http://127.0.0.1:${etcd.port}`] } },
  { kind: "zookeeper", since: "0.2", options: inZooKeeper },
  { kind: "dubbo", since: "0.2", options: inZooKeeper },
  { kind: "consul", since: "1.1", options: { agent: `http://127.0.0.1:${consul.port}`, token: managementToken } },
  { kind: "nacos", since: "1.1", options: inNacos },
  { kind: "dubbo-nacos", since: "1.1", options: inNacos },
] as const;

interface View {
  readonly names: readonly string[];
  readonly instances: readonly { readonly port: number; readonly weight: number; readonly tag?: string }[];
}

for (const release of earlier) {
  const supported = registries.filter(({ since }) => peersSince(since).includes(release));
  for (const { kind, options } of supported) {
    test(`${kind} registry: servers of ${release} and of today find each other, and notice who pauses or leaves`, async () => {
      const where = [kind, `${kind}-${release}`, JSON.stringify(options)];
      const old = await releases.start(release, "registered", "old", ...where);
      const today = await releases.start("today", "registered", "today", ...where);
      const ports = [old.last, today.last].map(Number).sort((a, b) => a - b);

      const [oldView, todayView] = (await Promise.all([old.ask("2"), today.ask("2")])) as [View, View];
      assert.deepEqual(oldView.names, ["old", "today"]);
      assert.deepEqual(
        oldView.instances.map((instance) => instance.port),
        ports,
      );
      assert.deepEqual(todayView, oldView);

      assert.deepEqual(await old.ask("calls 2"), ["old", "today"]);
      await today.ask("false");
      assert.deepEqual(await old.ask("calls 1"), ["old"], "out of rotation");
      await today.ask("true");
      assert.deepEqual(await old.ask("calls 2"), ["old", "today"], "back in rotation");

      if (releasesSince("1.1").includes(release)) {
        await old.ask("false");
        assert.deepEqual(await today.ask("calls 1"), ["today"], "the old server is out of rotation");
      }

      await old.stop();
      const { names, instances } = (await today.ask("1")) as View;
      assert.deepEqual([names, instances.length], [["today"], 1]);
      // ZooKeeper accepts only 60 connections from one address.
      await today.kill();
    });
  }

  // A release without tags sees the weight 0.
  const oldView = release === "0.2" ? { tag: undefined, weight: 0 } : { tag: "canary", weight: 3 };
  for (const { kind, options } of supported.filter((registry) => !registry.kind.startsWith("dubbo"))) {
    test(`${kind} registry: a client of ${release} sees a tagged server, and never calls it without the tag`, async () => {
      const where = [kind, `${kind}-${release}-tagged`, JSON.stringify(options)];
      const old = await releases.start(release, "registered", "old", ...where);
      const canary = await releases.start("today", "registered", "canary", ...where);
      const canaryPort = canary.last;
      const seen = ((await Promise.all([old.ask("2"), canary.ask("2")])) as View[]).map(({ names, instances }) => {
        const { tag, weight } = instances.find((instance) => instance.port === canaryPort) ?? {};
        return { names, tag, weight };
      });
      assert.deepEqual(seen, [
        { names: ["old"], ...oldView },
        { names: ["old"], tag: "canary", weight: 3 },
      ]);
      await Promise.all([old.kill(), canary.kill()]);
    });
  }
}

for (const release of peersSince("1.2")) {
  test(`nacos registry: ${release} and today read each other's state after the console has saved an older one`, async () => {
    // The console edits the default namespace.
    const where = ["nacos", "public", JSON.stringify(inNacos)];
    const old = await releases.start(release, "registered", "old", ...where);
    const today = await releases.start("today", "registered", "today", ...where);
    const turns = [
      { server: old, port: Number(old.last), client: today, remaining: "today" },
      { server: today, port: Number(today.last), client: old, remaining: "old" },
    ];
    for (const { server, port, client, remaining } of turns) {
      assert.deepEqual(await client.ask("calls 2"), ["old", "today"]);
      await server.ask("false");
      assert.deepEqual(await client.ask("calls 1"), [remaining]);
      nacos.editInConsole("earlier.Names", port, { weight: 1 });
      await server.ask("true");
      assert.deepEqual(await client.ask("calls 2"), ["old", "today"], "the saved metadata says draining");
    }
    await Promise.all([old.stop(), today.stop()]);
  });
}
