import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import {
  type CallOptions,
  createClient,
  type GossipRegistry,
  gossipRegistry,
  type PipitClient,
  type Service,
} from "pipit";
import { type AppVersion, copyApps, startAppProcess } from "./app-processes.ts";
import { Releases } from "./releases.ts";
import { type EarlierRelease, isTestedInFull, type Release, releasesSince, sources } from "./sources.ts";

/*
 * Today's apps open the SQLite files that the apps of earlier releases left when they were killed, and lose nothing.
 * So do the earlier apps after an upgrade of their packages. All data is written and read with the earlier contracts.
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

for (const release of earlier) {
  const copy = copyApps(release);
  testUpgrade(release, copy, "today");
  if (isTestedInFull(release)) testUpgrade(release, copy, release);
}

/**
 * @param copy the folder with the apps of `release`
 * @param successor the release whose apps take over the files, with today's packages
 */
function testUpgrade(release: EarlierRelease, copy: string, successor: Release): void {
  const original = { app: release, packages: release };
  const upgraded = { app: successor, packages: "today" } as const;
  const which = successor === "today" ? "of today" : `of ${successor} with today's packages`;
  const contractsIn = async (file: string): Promise<Readonly<Record<string, Service>>> =>
    (await import(pathToFileURL(join(copy, "apps", file)).href)) as Record<string, Service>;

  /** Starts a node of the store or the cache with its files in `folder`. */
  const startNode = async (of: AppVersion, app: string, settings: object) => {
    const defaults = { id: "a", port: 0, seeds: [], key: randomBytes(32).toString("hex") };
    const node = await startAppProcess(releases, of, `${app}/src/node/main.ts`, { ...defaults, ...settings });
    const client = createClient({ target: node.address });
    return {
      call: callerOf(client, await contractsIn(`${app}/src/contracts.ts`)),
      async [Symbol.asyncDispose]() {
        await client.close();
        await node.kill();
      },
    };
  };

  test(`the store ${which} has every row of the files of ${release}, and replicates with it`, async () => {
    const folder = mkdtempSync(join(copy, "store-"));
    let state: unknown;
    {
      await using old = await startNode(original, "store", { folder });
      for (const id of ["row 0", "deleted"]) await old.call("Store.put", { id, value: "overwritten" });
      for (const [id, value] of values) await old.call("Store.put", { id, value });
      await old.call("Store.put", { id: "deleted", value: null });
      state = await old.call("Control.state", {});
    }
    const key = randomBytes(32);
    const registry = gossipRegistry({ keys: [key], onEvent: () => {} });
    registries.push(registry);
    const { host, port } = await registry.open();
    const cluster = { folder, key: key.toString("hex"), seeds: [`${host}:${port}`] };

    await using today = await startNode(upgraded, "store", cluster);
    assert.deepEqual(await today.call("Control.state", {}), state);
    for (const [id, value] of [...values, ["deleted", null]]) {
      assert.deepEqual(await today.call("Store.get", { id }), { value });
    }
    await today.call("Store.put", { id: "row 1", value: "by today" });
    assert.deepEqual(await today.call("Store.get", { id: "row 1" }), { value: "by today" });

    await using old = await startNode(original, "store", { ...cluster, id: "b" });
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

  test(`the cache ${which} has every entry of the file of ${release}, and continues its versions`, async () => {
    const folder = mkdtempSync(join(copy, "cache-"));
    const entries = new Map<string, object>();
    {
      await using old = await startNode(original, "cache", { folder });
      for (const [key, value] of [["row 0", "overwritten"] as const, ...values]) {
        const { version } = await old.call<{ version: number }>("Cache.put", { key, value });
        entries.set(key, { value, version });
      }
    }
    await using today = await startNode(upgraded, "cache", { folder });
    for (const [key, entry] of entries) assert.deepEqual(await today.call("Cache.get", { key }), entry);
    // The file still has the lease of the killed node.
    const version = values.size + 2;
    assert.deepEqual(await today.call("Cache.put", { key: "row 1", value: "by today" }), { key: "row 1", version });
    assert.deepEqual(await today.call("Cache.get", { key: "row 1" }), { value: "by today", version });
  });

  /** Starts a process of the demo with its files in `dataDir`. It is found by gossip. */
  const startDemo = async (of: AppVersion, name: string, dataDir: string) => {
    const contracts = await contractsIn("demo/src/contracts/index.ts");
    const registry = gossipRegistry({ cluster: "demo", onEvent: () => {} });
    registries.push(registry);
    const { host, port } = await registry.open();
    const planPath = join(sources[release], "apps/demo/data/line.json");
    const adminTokenPath = join(dataDir, "admin-token");
    writeFileSync(adminTokenPath, randomBytes(16).toString("hex"));
    const settings = { id: `${name}-1`, kind: name, seeds: [`${host}:${port}`], planPath, dataDir, adminTokenPath };
    const process = await startAppProcess(releases, of, `demo/src/${name}/main.ts`, settings);
    const client = createClient({ target: { registry } });
    return {
      call: callerOf(client, contracts),
      async [Symbol.asyncDispose]() {
        await client.close();
        await process.kill();
      },
    };
  };

  test(`the demo ${which} has the tickets of the file of ${release}, and replays its stored replies`, async () => {
    const dataDir = mkdtempSync(join(copy, "tickets-"));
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
      await using old = await startDemo(original, "non-conformance", dataDir);
      before = await changeAndList(old.call);
    }
    await using today = await startDemo(upgraded, "non-conformance", dataDir);
    assert.deepEqual(await changeAndList(today.call), before);
    assert.equal((await today.call<{ number: number }>("NonConformance.open", open("third"))).number, 3);
  });

  test(`the demo ${which} has the charts of the file of ${release}, and continues them`, async () => {
    const dataDir = mkdtempSync(join(copy, "charts-"));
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
      await using old = await startDemo(original, "charts", dataDir);
      assert.deepEqual(await record(old.call, 100), [100, 0]);
      before = await read(old.call);
    }
    await using today = await startDemo(upgraded, "charts", dataDir);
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
