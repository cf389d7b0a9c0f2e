import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtempSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import type * as Pipit from "pipit";
import type { CallOptions, GossipRegistry, PipitClient, Service } from "pipit";
import { startAppProcess } from "./app-processes.ts";
import { Releases } from "./releases.ts";
import { type EarlierRelease, peer, type Release, releasesSince, sources } from "./sources.ts";

/*
 * Today's apps open the SQLite files that the apps of earlier releases left when they were killed, and lose nothing.
 * Each app is called by a client of its own release. All data is written and read with the earlier contracts.
 */

const earlier = releasesSince("0.2");
const releases = new Releases(earlier);
const registries: GossipRegistry[] = [];
after(async () => {
  await Promise.all(registries.map((registry) => registry.destroy()));
  await releases[Symbol.asyncDispose]();
});

/** The contracts are loaded at run time, so their messages have no types. */
type Call = <Reply = unknown>(method: string, request: object, options?: CallOptions) => Promise<Reply>;

const values = new Map([
  ...Array.from({ length: 100 }, (_, i) => [`row ${i}`, `value ${i}`] as const),
  ["Grüße, 世界 🐦", "🐦"],
  ["empty", ""],
  ["large", "x".repeat(500_000)],
]);

for (const release of earlier) testUpgrade(release);

/** Imports a module below the folder of a release. */
function importFrom(release: Release, path: string): Promise<unknown> {
  return import(pathToFileURL(join(releases.folder(release), path)).href);
}

function pipitOf(release: Release): Promise<typeof Pipit> {
  return importFrom(release, "node_modules/pipit/src/index.js") as Promise<typeof Pipit>;
}

function testUpgrade(release: EarlierRelease): void {
  const newFolder = (app: string): string => mkdtempSync(join(releases.folder(release), `${app}-`));

  /** The contracts of the earlier app, declared with the packages of the release `of`. */
  const contractsIn = async (of: Release, file: string): Promise<Readonly<Record<string, Service>>> => {
    const source = sources[release];
    await releases.add(of, [join(source, "apps", file)], dirname(source));
    return (await importFrom(of, join(basename(source), "apps", file.replace(/ts$/u, "js")))) as Record<
      string,
      Service
    >;
  };

  /** Starts a node of the store or the cache with its files in `folder`. */
  const startNode = async (of: Release, app: string, settings: object) => {
    const defaults = { id: "a", port: 0, seeds: [], key: randomBytes(32).toString("hex") };
    const node = await startAppProcess(releases, of, `${app}/src/node/main.ts`, { ...defaults, ...settings });
    const client = (await pipitOf(of)).createClient({ target: node.address });
    return {
      call: callerOf(client, await contractsIn(of, `${app}/src/contracts.ts`)),
      async [Symbol.asyncDispose]() {
        await client.close();
        await node.kill();
      },
    };
  };

  test(`today's store has every row of the files of ${release}${release === peer ? ", and replicates with it" : ""}`, async () => {
    const folder = newFolder("store");
    let state: unknown;
    {
      await using old = await startNode(release, "store", { folder });
      for (const id of ["row 0", "deleted"]) await old.call("Store.put", { id, value: "overwritten" });
      for (const [id, value] of values) await old.call("Store.put", { id, value });
      await old.call("Store.put", { id: "deleted", value: null });
      state = await old.call("Control.state", {});
    }
    const key = randomBytes(32);
    const registry = (await pipitOf("today")).gossipRegistry({ keys: [key], onEvent: () => {} });
    registries.push(registry);
    const { host, port } = await registry.open();
    const cluster = { folder, key: key.toString("hex"), seeds: [`${host}:${port}`] };

    await using today = await startNode("today", "store", cluster);
    assert.deepEqual(await today.call("Control.state", {}), state);
    for (const [id, value] of [...values, ["deleted", null]]) {
      assert.deepEqual(await today.call("Store.get", { id }), { value });
    }
    await today.call("Store.put", { id: "row 1", value: "by today" });
    assert.deepEqual(await today.call("Store.get", { id: "row 1" }), { value: "by today" });
    if (release !== peer) return;

    await using old = await startNode(release, "store", { ...cluster, id: "b" });
    await old.call("Store.put", { id: "from b", value: "by the earlier release" });
    const summaryOf = async ({ call }: typeof old): Promise<string> => {
      const { rows, digest } = await call<{ rows: number; digest: string }>("Control.state", {}, { timeoutMs: 30_000 });
      return `${rows} rows, ${digest}`;
    };
    for (let tries = 0; tries < 600 && (await summaryOf(old)) !== (await summaryOf(today)); tries++) await sleep(100);
    assert.equal(await summaryOf(old), await summaryOf(today));
    assert.deepEqual(await old.call("Store.get", { id: "row 1" }), { value: "by today" });
    assert.deepEqual(await today.call("Store.get", { id: "from b" }), { value: "by the earlier release" });
  });

  test(`today's cache has every entry of the file of ${release}, and continues its versions`, async () => {
    const folder = newFolder("cache");
    const entries = new Map<string, object>();
    {
      await using old = await startNode(release, "cache", { folder });
      for (const [key, value] of [["row 0", "overwritten"] as const, ...values]) {
        const { version } = await old.call<{ version: number }>("Cache.put", { key, value });
        entries.set(key, { value, version });
      }
    }
    await using today = await startNode("today", "cache", { folder });
    for (const [key, entry] of entries) assert.deepEqual(await today.call("Cache.get", { key }), entry);
    // The file still has the lease of the killed node.
    const version = values.size + 2;
    assert.deepEqual(await today.call("Cache.put", { key: "row 1", value: "by today" }), { key: "row 1", version });
    assert.deepEqual(await today.call("Cache.get", { key: "row 1" }), { value: "by today", version });
  });

  /** Starts a process of the demo with its files in `dataDir`. It is found by gossip. */
  const startDemo = async (of: Release, name: string, dataDir: string) => {
    const contracts = await contractsIn(of, "demo/src/contracts/index.ts");
    const registry = (await pipitOf(of)).gossipRegistry({ cluster: "demo", onEvent: () => {} });
    registries.push(registry);
    const { host, port } = await registry.open();
    const planPath = join(sources[release], "apps/demo/data/line.json");
    const adminTokenPath = join(dataDir, "admin-token");
    writeFileSync(adminTokenPath, randomBytes(16).toString("hex"));
    const settings = { id: `${name}-1`, kind: name, seeds: [`${host}:${port}`], planPath, dataDir, adminTokenPath };
    const process = await startAppProcess(releases, of, `demo/src/${name}/main.ts`, settings);
    const client = (await pipitOf(of)).createClient({ target: { registry } });
    return {
      call: callerOf(client, contracts),
      async [Symbol.asyncDispose]() {
        await client.close();
        await process.kill();
      },
    };
  };

  test(`today's demo has the tickets of the file of ${release}, and replays its stored replies`, async () => {
    const dataDir = newFolder("tickets");
    const alarm = { characteristic: "fill volume", chart: "location", rule: 1, point: 7, value: 510, station: "s" };
    const open = (id: string) => ({ alarm: { ...alarm, id, sequence: 7, time: new Date(0), description: "Too high" } });
    const changes = [
      ["NonConformance.open", open("first")],
      ["NonConformance.open", open("second")],
      ["NonConformance.assign", { number: 1, assignee: "Åda" }],
      // If this call ran again, it would fail with `alreadyClosed`.
      ["NonConformance.close", { number: 1, resolution: "Adjusted" }],
    ] as const;
    const changeAndList = async (call: Call): Promise<unknown[]> => {
      const replies: unknown[] = [];
      for (const [i, [method, request]] of changes.entries()) {
        replies.push(await call(method, request, { idempotencyKey: `key-${i}` }));
      }
      return [...replies, await call("NonConformance.list", {})];
    };
    let before: unknown;
    {
      await using old = await startDemo(release, "non-conformance", dataDir);
      before = await changeAndList(old.call);
    }
    await using today = await startDemo("today", "non-conformance", dataDir);
    assert.deepEqual(await changeAndList(today.call), before);
    assert.equal((await today.call<{ number: number }>("NonConformance.open", open("third"))).number, 3);
  });

  test(`today's demo has the charts of the file of ${release}, and continues them`, async () => {
    const dataDir = newFolder("charts");
    const characteristic = "fill volume";
    const record = async (call: Call, length: number): Promise<number[]> => {
      const measurements = Array.from({ length }, (_, i) => {
        return { station: "s", sequence: i + 1, value: 500 + Math.sin(i * i), time: new Date(i), verdict: "ok" };
      });
      const request = { characteristic, measurements };
      const { recorded, duplicates } = await call<{ recorded: number; duplicates: number }>("Charts.record", request);
      return [recorded, duplicates];
    };
    const read = async (call: Call): Promise<unknown[]> => [
      await call("Charts.list", {}),
      // Up to 1.8, these three figures came from the baseline instead of the latest measurements.
      { ...(await call<object>("Charts.capability", { characteristic })), sigmaWithin: null, cp: null, cpk: null },
      await call("Charts.sources", {}),
    ];
    let before: unknown;
    {
      await using old = await startDemo(release, "charts", dataDir);
      assert.deepEqual(await record(old.call, 100), [100, 0]);
      before = await read(old.call);
    }
    await using today = await startDemo("today", "charts", dataDir);
    // Capability is computed on each call, and releases sum the readings in different ways.
    assert.deepEqual(toTenDigits(await read(today.call)), toTenDigits(before));
    assert.deepEqual(await record(today.call, 120), [20, 100]);
  });
}

/** A copy of a reply whose fractional numbers are rounded to ten significant digits. */
function toTenDigits(reply: unknown): unknown {
  return JSON.parse(JSON.stringify(reply), (_, value: unknown) =>
    typeof value === "number" && !Number.isInteger(value) ? Number(value.toPrecision(10)) : value,
  );
}

/** Calls unary methods by names such as `Store.get`. */
function callerOf(client: PipitClient, contracts: Readonly<Record<string, Service>>): Call {
  return (name, request, options) => {
    const [service = "", method = ""] = name.split(".");
    const declared = contracts[service]?.methods[method];
    assert.ok(declared !== undefined, `No method ${name}`);
    return client.call(declared, request as never, { waitForReady: true, timeoutMs: 30_000, ...options }) as never;
  };
}
