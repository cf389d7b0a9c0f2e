// Runs in its own process: it opens thousands of sockets.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { InstanceView, Lease, Registry } from "@pipit/core";
import { createClient, createServer, type Server, service, string, unary } from "pipit";
import { etcdRegistry } from "../../src/etcd/index.ts";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { startEtcd } from "./etcd-server.ts";

const fleetSize = 2_000;
const waveSize = 100;
const callerCount = 4;
/** Each writer sends one request at a time, so it takes several to cause bursts of events. */
const writerCount = 20;
/** The timeout of the test, and of its calls and leases, so that a slow machine fails no call. */
const timeoutMs = 3_000_000;

const Names = service("test.Names", { get: unary(string, string) });

interface Pod {
  readonly id: string;
  readonly server: Server;
  readonly lease: Lease;
}

test("no call fails while a deployment replaces 2,000 instances", { timeout: timeoutMs }, async (t) => {
  const etcd = await startEtcd();
  const endpoints = [`http://127.0.0.1:${etcd.port}`];
  // With a stopped clock, no request times out, and an instance that is wrongly kept never expires.
  const connect = (): Registry => etcdRegistry({ endpoints, ttlMs: timeoutMs, clock: fakeClock() });
  const writers = Array.from({ length: writerCount }, connect);
  const registry = connect();
  const client = createClient({
    target: { registry },
    retry: { maxAttempts: 1 },
    connection: { connectTimeoutMs: timeoutMs },
  });
  const servers: Server[] = [];
  t.after(async () => {
    await client.close();
    await Promise.all(servers.map((server) => server.close({ graceMs: 0 })));
    await Promise.all([registry, ...writers].map((one) => one.close()));
    await etcd.process.close();
  });
  const startPod = async (version: string): Promise<Pod> => {
    const id = `${version}-${servers.length}`;
    const writer = writers[servers.length % writerCount] as Registry;
    const server = createServer().handle(Names, { get: () => version });
    servers.push(server);
    const { port } = await server.listen();
    return { id, server, lease: await writer.register({ id, service: Names.name, host: "127.0.0.1", port }) };
  };
  const startWave = (version: string): Promise<Pod[]> =>
    Promise.all(Array.from({ length: waveSize }, () => startPod(version)));

  const fleet: Pod[] = [];
  while (fleet.length < fleetSize) fleet.push(...(await startWave("old")));
  assertListed((await registry.list(Names.name)).instances, fleet);

  const call = (): Promise<string> => client.call(Names.methods.get, "", { timeoutMs });
  using traffic = keepCalling(call);
  for (let replaced = 0; replaced < fleetSize; replaced += waveSize) {
    const old = fleet.splice(0, waveSize);
    await Promise.all(old.map(({ lease }) => lease.drain().then(() => lease.release())));
    const added = await startWave("new");
    fleet.push(...added);
    // etcd delivers events in order, so a list with the new instances must lack the old ones.
    const listed = await firstListWith(registry, added);
    await traffic.openCalls();
    await Promise.all(old.map(({ server }) => server.close({ graceMs: 0 })));
    assertListed(listed, fleet);
    assert.deepEqual(traffic.failures, []);
  }
  for (let count = 0; count < 200; count++) assert.equal(await call(), "new");
  assert.deepEqual(traffic.failures, []);
  assert.deepEqual(new Set(traffic.answers), new Set(["old", "new"]));
  t.diagnostic(`${traffic.answers.length} calls`);
});

/** Calls without a pause, until disposed. A caller stops at its first failure. */
function keepCalling(call: () => Promise<string>) {
  const answers: string[] = [];
  const failures: unknown[] = [];
  const open: Promise<string>[] = [];
  const stop = new AbortController();
  const run = async (caller: number): Promise<void> => {
    while (!stop.signal.aborted) answers.push(await (open[caller] = call()));
  };
  for (let caller = 0; caller < callerCount; caller++) run(caller).catch((error: unknown) => failures.push(error));
  return { answers, failures, openCalls: () => Promise.allSettled(open), [Symbol.dispose]: () => stop.abort() };
}

async function firstListWith(registry: Registry, pods: readonly Pod[]): Promise<readonly InstanceView[]> {
  for await (const { instances } of registry.watch(Names.name)) {
    const ids = new Set(instances.map(({ id }) => id));
    if (pods.every(({ id }) => ids.has(id))) return instances;
  }
  assert.fail("The registry was closed");
}

function assertListed(instances: readonly InstanceView[], pods: readonly Pod[]): void {
  assert.deepEqual(
    instances.map(({ id, state }) => `${id} ${state}`),
    pods.map(({ id }) => `${id} up`).sort(),
  );
}
