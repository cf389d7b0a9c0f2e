import assert from "node:assert/strict";
import { test } from "node:test";
import { type CallOptions, createClient, createServer, type PipitClient, type Server } from "pipit";
import { ringHash } from "pipit/balancer";
import { createTransport, type SimulatedHost, type SimulatedNetwork, type VirtualClock } from "pipit/testing";
import { until } from "../../../tooling/until.ts";
import { sleep } from "./input-barrier.ts";
import { Wire } from "./run-node.ts";
import type { RunningNode, RunningNodes } from "./start-nodes.ts";

/* Tests that the cache and the store share: a write that a frozen node received never undoes a later one. */

const polling = { timeoutMs: 30_000, intervalMs: 30 };

/** How the tests call an app. */
export interface KeyValueApi {
  get(client: PipitClient, key: string, options?: CallOptions): Promise<string | null>;
  put(client: PipitClient, key: string, value: string, options?: CallOptions): Promise<unknown>;
  /** With the earlier contract, where `put` was `idempotent`: the client retries at another node. */
  legacyPut(client: PipitClient, key: string, value: string, options?: CallOptions): Promise<unknown>;
  delete?(client: PipitClient, key: string, value: string, options?: CallOptions): Promise<unknown>;
}

/** Three nodes of an app in virtual time. */
export interface SimulatedApp {
  readonly clock: VirtualClock;
  readonly network: SimulatedNetwork;
  readonly nodes: readonly { readonly host: SimulatedHost; readonly serve: (server: Server) => void }[];
}

/** Registers the tests in virtual time. They freeze a node at every millisecond of a write, each node in turn. */
export function testSimulatedFreezes(api: KeyValueApi, build: () => Promise<SimulatedApp>): void {
  async function sweep(scenario: (cluster: Awaited<ReturnType<typeof simulate>>, key: string) => Promise<void>) {
    const app = await build();
    const addresses: string[] = [];
    for (const { host, serve } of app.nodes) {
      const server = createServer({ clock: host.clock });
      serve(server);
      const { port } = await server.listen({ transport: createTransport(host) });
      addresses.push(`${host.hostName}:${port}`);
    }
    for (let afterMs = 0; afterMs < 18; afterMs++) {
      const index = afterMs % app.nodes.length;
      const key = `node ${index} frozen ${afterMs} ms after the write was sent`;
      const cluster = await app.clock.runUntil(simulate(api, app, addresses, index, afterMs));
      await app.clock.runUntil(scenario(cluster, key));
      await app.clock.runUntil(cluster.close());
    }
  }

  for (const [method, timeoutMs] of [
    ["put", 30],
    ["put", 1500],
    ["legacyPut", 8000],
    ["delete", 30],
  ] as const) {
    if (api[method] === undefined) continue;
    test(`a delayed ${method} (timeout ${timeoutMs} ms) does not undo another client's later write`, () =>
      sweep(async ({ user, hashKey, other, freeze, thaw, readAll }, key) => {
        await Promise.allSettled([api[method]?.(user, key, "delayed", { hashKey, timeoutMs }), freeze()]);
        await api.put(other, key, "last");
        await thaw();
        assert.deepEqual(await readAll(key), ["last", "last", "last"], key);
      }));
  }

  test("a write whose reply is delayed is not repeated over a write that has read it", async () => {
    let overwritten = 0;
    await sweep(async ({ user, hashKey, other, freeze, thaw, readAll, wait }, key) => {
      const pending = Promise.allSettled([api.put(user, key, "first", { hashKey, timeoutMs: 4000 })]);
      await freeze();
      const isVisible = (await wait(50).then(() => api.get(other, key))) === "first";
      if (isVisible) await api.put(other, key, "last");
      await pending;
      await thaw();
      if (!isVisible) return;
      overwritten += 1;
      assert.deepEqual(await readAll(key), ["last", "last", "last"], key);
    });
    assert.ok(overwritten > 0);
  });

  test("a write whose caller waits through the freeze is acknowledged and kept", () =>
    sweep(async ({ user, hashKey, other, freeze, thaw, readAll, wait }, key) => {
      await api.put(other, key, "before");
      const pending = api.put(user, key, "last", { hashKey });
      await freeze();
      await wait(500);
      await Promise.all([pending, thaw()]);
      assert.deepEqual(await readAll(key), ["last", "last", "last"], key);
    }));
}

/** A user who knows all nodes and whose `hashKey` leads to the one that will be frozen, and another user. */
async function simulate(api: KeyValueApi, app: SimulatedApp, addresses: string[], index: number, afterMs: number) {
  const { clock, network, nodes } = app;
  const transport = createTransport(network.host("users"));
  const direct = addresses.map((target) => createClient({ target, transport, clock }));
  const user = createClient({ target: addresses, transport, clock, balancer: ringHash });
  const hashKey = await hashKeyOf(api, user, addresses[index] as string);
  const wait = (ms: number): Promise<void> => sleep(clock, ms);
  return {
    user,
    hashKey,
    other: direct[(index + 1) % direct.length] as PipitClient,
    wait,
    freeze: () => wait(afterMs).then(() => nodes[index]?.host.freeze()),
    async thaw() {
      nodes[index]?.host.thaw();
      await wait(1000);
    },
    readAll: (key: string) => Promise.all(direct.map((client) => api.get(client, key))),
    close: () => Promise.all([user, ...direct].map((client) => client.close({ graceMs: 0 }))),
  };
}

/** Registers the tests with real processes, which are stopped by SIGSTOP. */
export function testRealFreezes(api: KeyValueApi, start: () => Promise<RunningNodes>): void {
  test("writes that a frozen process received do not undo later ones, after short and long freezes", async (t) => {
    const app = await start();
    t.after(() => app.close());
    const target: string[] = [];
    for (const { client } of app.nodes) target.push(await endpointOf(api, client, ""));
    const found = async ({ client }: RunningNode): Promise<number> => (await client.service(Wire).found({})).count;

    for (const [index, { write, value, count, timeoutMs, untilDead }] of [
      { write: api.delete ?? api.put, value: "delayed", count: 1, timeoutMs: 30, untilDead: false },
      // More than the socket buffers hold, so the cancellations are still in the client when the node thaws.
      { write: api.put, value: "x".repeat(50_000), count: 300, timeoutMs: 1000, untilDead: false },
      { write: api.legacyPut, value: "delayed", count: 1, timeoutMs: 10_000, untilDead: true },
    ].entries()) {
      const [frozen, other] = [app.nodes[index], app.nodes[(index + 1) % 3]] as [RunningNode, RunningNode];
      const user = createClient({ target, balancer: ringHash });
      t.after(() => user.close({ graceMs: 0 }));
      const hashKey = await hashKeyOf(api, user, target[index] as string);
      const keys = Array.from({ length: count }, (_, i) => `${frozen.id} ${i}`);
      frozen.process.freeze();
      // The process stops itself on a message, so it may still answer for a moment.
      await until(
        () =>
          api.get(frozen.client, "", { timeoutMs: 50 }).then(
            () => false,
            () => true,
          ),
        polling,
      );
      await Promise.allSettled(keys.map((key) => write(user, key, value, { hashKey, timeoutMs })));
      await Promise.all(keys.map((key) => api.put(other.client, key, "last", { timeoutMs: 60_000 })));
      if (untilDead) await until(async () => (await found(other)) < 3, polling);
      await frozen.recover();

      // Once this write has reached all nodes, so have the delayed ones that the thawed node committed before it.
      await until(async () => (await endpointOf(api, user, hashKey)) === target[index], polling);
      await api.put(user, "marker", frozen.id, { hashKey, timeoutMs: 60_000 });
      for (const { client } of app.nodes) {
        await until(async () => (await api.get(client, "marker")) === frozen.id, polling);
        // A replica may still be catching up. An undone write stays undone.
        for (const key of keys)
          await until(async () => (await api.get(client, key)) === "last", {
            ...polling,
            what: `${key} has its last value`,
          });
      }
    }
  });
}

/** Finds a key for consistent hashing that leads to this address. */
async function hashKeyOf(api: KeyValueApi, client: PipitClient, address: string): Promise<string> {
  for (let i = 0; i < 200; i++) if ((await endpointOf(api, client, `${i}`)) === address) return `${i}`;
  throw new Error(`No call went to ${address}`);
}

async function endpointOf(api: KeyValueApi, client: PipitClient, hashKey: string): Promise<string> {
  let endpoint = "";
  await api.get(client, "", { hashKey, onEnd: ({ record }) => void (endpoint = record.attempts[0]?.endpoint ?? "") });
  return endpoint;
}
