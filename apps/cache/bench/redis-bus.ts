import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { installedFromConda, installOnce } from "../../../tooling/tools.ts";
import { run } from "../../../tooling/run.ts";
import { Audit } from "../src/audit.ts";
import { startCache } from "../src/start-cache.ts";

/*
 * How often a read right after an acknowledged write is stale: with the usual way, which is memory in each process, Redis behind it and a bus on
 * Redis that tells the others, and with this cache. Installs bentocache and Redis.
 */

const writes = 300;
const instances = 3;

/** The part of bentocache that is used here. */
interface Bento {
  get(options: { key: string }): Promise<unknown>;
  set(options: { key: string; value: unknown }): Promise<unknown>;
  disconnectAll(): Promise<void>;
}

await measureBento();
await measureCache();

async function measureBento(): Promise<void> {
  // bentocache requires ioredis 5.
  const packages = ["bentocache@1.6.1", "ioredis@5.11.1"];
  const folder = await installOnce("bentocache-1.6.1", (to) => run("npm", ["install", "--prefix", to, ...packages]));
  const redis = join(await installedFromConda("redis-8", ["redis-server=8"]), "redis-server");
  const data = mkdtempSync(join(tmpdir(), "pipit-redis-"));
  const socket = join(data, "redis.sock");
  const server = spawn(redis, ["--port", "0", "--unixsocket", socket, "--save", "", "--dir", data], {
    stdio: "ignore",
  });
  const load = (path: string) => import(pathToFileURL(join(folder, "node_modules/bentocache/build", path)).href);
  const { BentoCache, bentostore } = await load("index.js");
  const { memoryDriver } = await load("src/drivers/memory.js");
  const { redisDriver, redisBusDriver } = await load("src/drivers/redis.js");
  const { Redis } = createRequire(join(folder, "package.json"))("ioredis");
  const control = new Redis({ path: socket });
  await control.ping();
  const connection = { path: socket };
  const caches: Bento[] = Array.from({ length: instances }, () => {
    const store = bentostore()
      .useL1Layer(memoryDriver({}))
      .useL2Layer(redisDriver({ connection }))
      .useBus(redisBusDriver({ connection }));
    return new BentoCache({ default: "main", ttl: "1h", stores: { main: store } });
  });
  await Promise.all(caches.map((cache) => cache.get({ key: "row" })));
  await sleep(1000);

  let stale = 0;
  for (let i = 0; i < writes; i++) {
    await caches[i % instances]?.set({ key: "row", value: i });
    const values = await Promise.all(caches.map((cache) => cache.get({ key: "row" })));
    stale += values.filter((value) => value !== i).length;
  }
  console.log(`bentocache with a Redis bus: ${stale} of ${writes * instances} reads right after a write were stale`);

  const [writer, reader] = caches as [Bento, Bento];
  const keys = Array.from({ length: 20 }, (_, i) => `key ${i}`);
  /** Writes each key at one instance, and counts where another one still has the old value, 10 s later. */
  async function staleLater(value: string, breakBus: () => Promise<unknown>): Promise<number> {
    await Promise.all(caches.flatMap((cache) => keys.map((key) => cache.get({ key }))));
    await breakBus();
    await Promise.all(keys.map((key) => writer.set({ key, value })));
    await sleep(10_000);
    const later = await Promise.all(keys.map((key) => reader.get({ key })));
    return later.filter((each) => each !== value).length;
  }
  await staleLater("first", async () => {});
  console.log(`  10 s after a write, ${await staleLater("second", async () => {})} of ${keys.length} keys were stale`);
  // The connections on which the instances listen break, and are there again at once.
  const lost = await staleLater("third", () => control.call("CLIENT", "KILL", "TYPE", "pubsub"));
  console.log(
    `  10 s after a write during which the bus lost its connections, ${lost} of ${keys.length} keys were stale`,
  );
  await Promise.all(caches.map((cache) => cache.disconnectAll()));
  control.disconnect();
  server.kill();
  rmSync(data, { recursive: true, force: true });
}

async function measureCache(): Promise<void> {
  const cache = await startCache();
  const audit = new Audit();
  const times: number[] = [];
  for (let i = 0; i < writes; i++) {
    const change = await audit.put(cache.nodes[i % instances]!, "row", String(i));
    times.push(change?.ms ?? Number.POSITIVE_INFINITY);
    await Promise.all(cache.nodes.map((node) => audit.get(node, "row")));
  }
  times.sort((a, b) => a - b);
  console.log(`this cache: ${audit.stale} of ${audit.reads} reads right after a write were stale`);
  console.log(
    `  a write took ${times[writes / 2]?.toFixed(1)} ms (median), ${times[Math.floor(writes * 0.99)]?.toFixed(1)} ms (99 %)`,
  );
  await cache.close();
}
