// Runs in its own process: it simulates a small heap.
import assert from "node:assert/strict";
import { test } from "node:test";
import { array, service, struct, u32, unary } from "pipit";
import { simulateSmallHeap } from "../liveness/simulation.ts";
import { type World, worlds } from "../../../packages/conformance/test/support/world.ts";

simulateSmallHeap();

const Rows = struct({ hops: u32, rows: array(struct({ id: u32 })) });
const Store = service("nested.Store", { put: unary(Rows, u32) });
/** Above 128 KiB, and about 1 MB when decoded, so that a few requests fill a handler's part of the heap. */
const rows = Array.from({ length: 30_000 }, () => ({ id: 2 ** 30 }));
const longTimeout = { timeoutMs: 600_000 };

/** Starts a server whose handler waits, and then forwards its request to `next` (by default, itself) if hops are left. */
async function gateway(world: World, next?: string): Promise<string> {
  const server = world.server().handle(Store, {
    async put(request): Promise<number> {
      await new Promise<void>((resolve) => world.clock.after(100, resolve));
      return request.hops === 0 ? request.rows.length : store.put({ ...request, hops: request.hops - 1 });
    },
  });
  const address = await world.listen(server);
  const store = world.client(next ?? address).service(Store);
  return address;
}

async function putAll(world: World, address: string, hops: number): Promise<Set<unknown>> {
  const store = world.client(address).service(Store);
  const calls = Array.from({ length: 12 }, () =>
    store.put({ hops, rows }, longTimeout).catch((error: { code: string }) => error.code),
  );
  return new Set(await world.run(Promise.all(calls)));
}

test("nested calls to other handlers are decoded although their parents hold their share of the heap", async (t) => {
  const world = worlds["memory"]?.() as World;
  t.after(() => world.end());
  const front = await gateway(world, await gateway(world, await gateway(world)));
  assert.deepEqual(await putAll(world, front, 2), new Set([rows.length]));
});

test("nested calls to a handler whose share of the heap their parents hold end at their deadline", async (t) => {
  const world = worlds["memory"]?.() as World;
  t.after(() => world.end());
  const address = await gateway(world);
  assert.ok((await putAll(world, address, 1)).has("deadline_exceeded"));
  assert.equal(await world.run(world.client(address).service(Store).put({ hops: 1, rows })), rows.length);
});

test("requests wait to be decoded while the calls that hold the heap wait for a slow backend", async (t) => {
  const world = worlds["memory"]?.() as World;
  t.after(() => world.end());
  const put = (): Promise<number> => new Promise((resolve) => world.clock.after(12_000, () => resolve(0)));
  const backend = world.client(await world.listen(world.server().handle(Store, { put }))).service(Store);
  const front = world.server().handle(Store, { put: () => backend.put({ hops: 0, rows: [] }, longTimeout) });
  assert.deepEqual(await putAll(world, await world.listen(front), 0), new Set([0]));
});
