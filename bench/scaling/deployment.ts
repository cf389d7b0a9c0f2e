// What the rolling deployment of a large service costs a client. The client watches a mock etcd in its own process, and
// connects to no instance.
import { once } from "node:events";
import { createServer, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { setImmediate } from "node:timers/promises";
import { createClient, service, string, unary } from "pipit";
import { type Endpoint, maglev, peakEwma, weightedRoundRobin } from "pipit/balancer";
import { etcdRegistry } from "pipit/registry/etcd";
import { median } from "../support/statistics.ts";
import { short } from "../support/table.ts";
import { cpuMs } from "./cpu-time.ts";

const Quotes = service("Quotes", { price: unary(string, string) });
const changesPerRound = 30;
const warmUpRounds = 2;
const rounds = 3;

/** An event of etcd's watch, and the state in which it leaves its instance. */
interface Change {
  readonly event: object;
  readonly id: string;
  readonly state: Endpoint["state"];
}

export const deploymentColumns: string[] = [
  "deployment: policy",
  "instances",
  "CPU ms per change",
  `longest stall in a burst of ${changesPerRound}, ms`,
];

/** Returns one row for each policy and size. */
export async function measureDeployments(sizes: readonly number[]): Promise<string[][]> {
  const rows: string[][] = [];
  for (const [name, policy] of Object.entries({ peakEwma, weightedRoundRobin, maglev })) {
    for (const size of sizes) rows.push([name, String(size), ...(await measure(size, policy)).map((ms) => short(ms))]);
  }
  return rows;
}

async function measure(size: number, policy: typeof peakEwma): Promise<[changeMs: number, stallMs: number]> {
  const etcd = await startEtcd(size);
  const registry = etcdRegistry({
    endpoints: [`http://127.0.0.1:${(etcd.address() as AddressInfo).port}`],
    maxInstances: 2 * size,
  });
  let onUpdate: ((endpoints: readonly Endpoint[]) => void) | undefined;
  const client = createClient({
    target: { registry },
    balancer(context) {
      const inner = policy(context);
      function update(endpoints: readonly Endpoint[]): void {
        inner.update(endpoints);
        // Some policies leave work to their next pick.
        inner.pick()?.done({ result: "ok", elapsedMs: 1 });
        onUpdate?.(endpoints);
      }
      return { pool: inner.pool, update, pick: () => undefined };
    },
  });
  // The first call starts the watch.
  client.call(Quotes.methods.price, "ACME").catch(() => undefined);
  const [watch] = (await once(etcd, "watch")) as [ServerResponse];
  const changes = deployment(size);

  /** Sends changes in one write, and waits until the balancer has the last. */
  function send(count: number): Promise<void> {
    const batch = Array.from({ length: count }, () => changes.next().value);
    const last = batch.at(-1) as Change;
    watch.write(batch.map(({ event }) => `${JSON.stringify({ result: { events: [event] } })}\n`).join(""));
    return new Promise((resolve) => {
      onUpdate = (endpoints) => {
        if (endpoints.find(({ id }) => id === last.id)?.state === last.state) resolve();
      };
    });
  }

  const changeMs: number[] = [];
  const stallMs: number[] = [];
  for (let round = 0; round < warmUpRounds + rounds; round++) {
    const startMs = cpuMs();
    for (let change = 0; change < changesPerRound; change++) await send(1);
    changeMs.push((cpuMs() - startMs) / changesPerRound);
    stallMs.push(await longestTurnMs(send(changesPerRound)));
  }
  await client.close();
  await registry.close();
  etcd.close().closeAllConnections();
  return [median(changeMs.slice(warmUpRounds)), median(stallMs.slice(warmUpRounds))];
}

/** Replaces one instance after another: the new one registers, and the old one drains and leaves. */
function* deployment(size: number): Generator<Change, never> {
  for (let old = 0; ; old++) {
    yield { event: { kv: recordOf(size + old) }, id: idOf(size + old), state: "up" };
    yield { event: { kv: recordOf(old, true) }, id: idOf(old), state: "draining" };
    yield { event: { type: "DELETE", kv: { key: recordOf(old).key } }, id: idOf(old), state: undefined };
  }
}

/** Starts a mock etcd, which lists all instances in one page, and emits "watch" with the response of a watch. */
async function startEtcd(size: number): Promise<Server> {
  const kvs = Array.from({ length: size }, (_, index) => recordOf(index));
  const server = createServer((request, response) => {
    if (request.url === "/v3/watch") server.emit("watch", response);
    else response.end(JSON.stringify({ header: { revision: "1" }, kvs: request.url === "/v3/kv/range" ? kvs : [] }));
  });
  server.keepAliveTimeout = 0;
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server;
}

/** Like the names of pods, the ids are in no order. */
function idOf(index: number): string {
  return `pod-${(Math.imul(index + 1, 0x9e3779b1) >>> 0).toString(16)}`;
}

function recordOf(index: number, draining = false): { key: string; value: string } {
  const entry = { id: idOf(index), generation: 1, host: `127.1.${index >> 8}.${index & 255}`, port: 50051, draining };
  return { key: btoa(`pipit/Quotes/${entry.id}:1`), value: btoa(JSON.stringify(entry)) };
}

/** The most CPU time in one turn of the event loop, until `work` has ended. */
async function longestTurnMs(work: Promise<void>): Promise<number> {
  let isDone = false;
  void work.then(() => (isDone = true));
  let longestMs = 0;
  for (;;) {
    const startMs = cpuMs();
    await setImmediate();
    longestMs = Math.max(longestMs, cpuMs() - startMs);
    if (isDone) return longestMs;
  }
}
