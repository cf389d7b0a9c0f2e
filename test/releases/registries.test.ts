import assert from "node:assert/strict";
import { after, test } from "node:test";
import { fixturesOf } from "./fixtures.ts";
import { registrationsOf, registryEntries, registryKinds } from "./formats/registry-entries.ts";
import { startRegistryServers } from "./registry-servers.ts";
import { Releases } from "./releases.ts";
import { pairs, peer } from "./sources.ts";

/*
 * Today reads the entries that each release has stored in etcd, ZooKeeper, Consul and Nacos. Processes of the peer
 * release and of today find each other there.
 */

const releases = new Releases([peer]);
const servers = await startRegistryServers();
after(async () => {
  await releases[Symbol.asyncDispose]();
  await servers[Symbol.asyncDispose]();
});

const registries = registryKinds.map((kind) => ({ kind, options: servers[kind].options }));

interface View {
  readonly names: readonly string[];
  readonly instances: readonly { readonly port: number; readonly weight: number; readonly tag?: string }[];
}

const reader = await releases.start("today", "entry-reader");

for (const { writers, data } of fixturesOf(registryEntries)) {
  for (const release of writers) {
    for (const { kind, name, namespace } of registrationsOf(release)) {
      test(`${kind} registry: today reads the entry that ${release} stored for a ${name} server`, async () => {
        const { port, stored, entries: expected } = data[namespace] ?? assert.fail(`No entry in ${namespace}`);
        await servers[kind].restore(namespace, stored);
        const where = [kind, namespace, JSON.stringify(servers[kind].options)];
        const entries = (await reader.request(where)) as View["instances"];
        assert.deepEqual(
          entries.map((entry) => [entry.port, entry.weight, entry.tag]),
          [name === "canary" ? [port, 3, name] : [port, 1, undefined]],
        );
        assert.deepEqual(entries, expected);
      });
    }
  }
}

for (const { kind, options } of registries) {
  test(`${kind} registry: servers of ${peer} and of today find each other, and notice who pauses or leaves`, async () => {
    const where = [kind, `${kind}-${peer}`, JSON.stringify(options)];
    const old = await releases.start(peer, "registered", "old", ...where);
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

    await old.ask("false");
    assert.deepEqual(await today.ask("calls 1"), ["today"], "the old server is out of rotation");

    await old.stop();
    const { names, instances } = (await today.ask("1")) as View;
    assert.deepEqual([names, instances.length], [["today"], 1]);
    // ZooKeeper accepts only 60 connections from one address.
    await today.kill();
  });
}

for (const [client, server] of pairs) {
  for (const { kind, options } of registries.filter((registry) => !registry.kind.startsWith("dubbo"))) {
    test(`${kind} registry: a client of ${client} sees a tagged server of ${server}, and never calls it without the tag`, async () => {
      const where = [kind, `${kind}-${client}-tagged`, JSON.stringify(options)];
      const plain = await releases.start(client, "registered", "plain", ...where);
      const canary = await releases.start(server, "registered", "canary", ...where);
      const canaryPort = canary.last;
      const { names, instances } = (await plain.ask("2")) as View;
      const { tag, weight } = instances.find((instance) => instance.port === canaryPort) ?? {};
      assert.deepEqual({ names, tag, weight }, { names: ["plain"], tag: "canary", weight: 3 });
      await Promise.all([plain.kill(), canary.kill()]);
    });
  }
}

test(`nacos registry: ${peer} and today read each other's state after the console has saved an older one`, async () => {
  // The console edits the default namespace.
  const where = ["nacos", "public", JSON.stringify(servers.nacos.options)];
  const old = await releases.start(peer, "registered", "old", ...where);
  const today = await releases.start("today", "registered", "today", ...where);
  const turns = [
    { server: old, port: Number(old.last), client: today, remaining: "today" },
    { server: today, port: Number(today.last), client: old, remaining: "old" },
  ];
  for (const { server, port, client, remaining } of turns) {
    assert.deepEqual(await client.ask("calls 2"), ["old", "today"]);
    await server.ask("false");
    assert.deepEqual(await client.ask("calls 1"), [remaining]);
    servers.nacosConsole.editInConsole("earlier.Names", port, { weight: 1 });
    await server.ask("true");
    assert.deepEqual(await client.ask("calls 2"), ["old", "today"], "the saved metadata says draining");
  }
  await Promise.all([old.stop(), today.stop()]);
});
