/*
 * Measures what a subscriber costs a server: its memory, and the CPU time to send it one event. Each subscriber has its own
 * connection, from another process. An event is published when all subscribers have received the previous one.
 *
 *   --only websocket,trpc     the systems; see subscribers/systems.ts
 *   --connections 1000,10000  the numbers of subscribers
 *   --seconds 10              the least time for each figure. A shorter one would include all keepalive pings, or none
 *   --events 50               the fewest events for each figure. Among ten, one major garbage collection would decide it
 *   --quick                   few of each, to check that the benchmark runs
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { build } from "esbuild";
import { certificateFiles, nodeBinary } from "./realistic/install.ts";
import { coreOf } from "./realistic/processes.ts";
import { textKinds } from "./subscribers/events.ts";
import type { Commands } from "./subscribers/program.ts";
import { systems } from "./subscribers/systems.ts";
import { choose } from "./support/choose.ts";
import { machineLine } from "./support/machine.ts";
import { ask } from "./support/messages.ts";
import { canPin } from "./support/pinned-process.ts";
import { printTable } from "./support/table.ts";
import { versionsOf } from "./support/version.ts";
import { warmUp } from "./support/warm-up.ts";

/** Subscribers that connect at once, which is below a listening socket's backlog. The first batch is the baseline. */
const batchSize = 100;
/** Open files that a process needs besides its connections. */
const spareFiles = 100;
const eventSizes = [100, 3000];

const text = { type: "string" } as const;
const { values } = parseArgs({
  options: { only: text, connections: text, seconds: text, events: text, quick: { type: "boolean" } },
});
const names = choose(values.only, Object.keys(systems));
const crowds = (values.connections ?? (values.quick ? "200" : "1000,10000")).split(",").map(Number);
const measuredMs = 1000 * Number(values.seconds ?? (values.quick ? 0.1 : 10));
const measuredEvents = Number(values.events ?? (values.quick ? 1 : 50));
if (!crowds.every((count, i) => Number.isInteger(count) && count > (crowds[i - 1] ?? batchSize)))
  fail(`--connections: expected rising integers above ${batchSize}, such as 1000,10000`);
if (!(measuredMs > 0)) fail("--seconds: expected a positive number");
if (!(measuredEvents > 0)) fail("--events: expected a positive number");

const neededFiles = Math.max(...crowds) + spareFiles;
const fileLimit = Number(execFileSync("sh", ["-c", "ulimit -n"], { encoding: "utf8" }));
if (fileLimit < neededFiles) {
  fail(
    `The limit on open files is ${fileLimit}, which is too low. Run "ulimit -n ${neededFiles}", or pass fewer --connections`,
  );
}

const node = await nodeBinary();
const files = await certificateFiles();
const credentials = { cert: readFileSync(files.certificate, "utf8"), key: readFileSync(files.key, "utf8") };
// Compiled, because a TypeScript loader would add to the server's memory.
const outfile = fileURLToPath(new URL("node_modules/.cache/subscribers.mjs", import.meta.url));
const entryPoints = [fileURLToPath(new URL("subscribers/program.ts", import.meta.url))];
await build({ entryPoints, outfile, bundle: true, packages: "external", platform: "node", format: "esm" });

console.log(machineLine(execFileSync(node, ["--version"], { encoding: "utf8" }).trim()));
console.log(versionsOf("@trpc/server", "@grpc/grpc-js", "ws"));
const rows: string[][] = [];
for (const name of names) rows.push(...(await measure(name)));
printTable(["server", "subscribers", "heap, KiB", "resident, KiB", "100 B event, µs", "3 kB event, µs"], rows);

async function measure(name: string): Promise<string[][]> {
  const [server, client] = [start("server", name), start("client", name)];
  let subscribers = 0;
  let lastId = 0;

  async function growTo(count: number): Promise<void> {
    while (subscribers < count) {
      subscribers = Math.min(count, subscribers + batchSize);
      await client.call("subscribeUpTo", subscribers);
      await server.call("waitForSubscribers", subscribers);
    }
  }

  /** Publishes for at least `ms` and `minEvents`. Returns the server's CPU time per event and subscriber, in microseconds. */
  async function deliver(ms: number, bytes: number, minEvents = 0): Promise<number> {
    const endMs = performance.now() + ms;
    let events = 0;
    const startUs = await server.call("cpuUs");
    for (; performance.now() < endMs || events < minEvents || events % textKinds !== 0; events++) {
      await client.call("expect", ++lastId, bytes);
      await server.call("publish", lastId, bytes);
      await client.call("received");
    }
    return ((await server.call("cpuUs")) - startUs) / events / subscribers;
  }

  await client.call("connect", await server.call("serve", credentials), credentials);
  await growTo(batchSize);
  for (const bytes of eventSizes) await warmUp(() => deliver(measuredMs / 50, bytes));
  const baseline = await server.call("memory");
  const rows: string[][] = [];
  for (const count of crowds) {
    await growTo(count);
    const times: number[] = [];
    for (const bytes of eventSizes) {
      await deliver(measuredMs / 20, bytes);
      times.push(await deliver(measuredMs, bytes, measuredEvents));
    }
    const { heapUsed, rss } = await server.call("memory");
    const sizes = [heapUsed - baseline.heapUsed, rss - baseline.rss].map((bytes) => bytes / (count - batchSize) / 1024);
    const figures = [...sizes, ...times].map((figure) => figure.toFixed(1));
    rows.push([systems[name]?.title ?? name, count.toLocaleString("en"), ...figures]);
    console.error(`Measured: ${rows.at(-1)?.join("; ")}`);
  }
  await client.stop();
  await server.stop();
  return rows;
}

interface Side {
  call<N extends keyof Commands>(name: N, ...args: Parameters<Commands[N]>): Promise<Awaited<ReturnType<Commands[N]>>>;
  stop(): Promise<unknown>;
}

function start(side: "server" | "client", name: string): Side {
  const flags = side === "server" ? (process.env["PIPIT_BENCH_NODE_FLAGS"]?.split(" ") ?? []) : [];
  const pin = canPin() ? ["taskset", ...coreOf(side)] : [];
  const [command, ...args] = [...pin, node, "--expose-gc", ...flags, outfile, name];
  const child = spawn(command, args, { stdio: ["ignore", "inherit", "inherit", "ipc"] });
  // The other side would wait for this one without end.
  child.on("exit", (code) => code === 0 || fail(`The ${side} of ${name} has failed`));
  return {
    call: async (...message) => (await ask<{ result: never }>(child, message)).result,
    stop() {
      child.disconnect();
      return once(child, "exit");
    },
  };
}

function fail(message: string): never {
  console.error(message);
  process.exit(1);
}
