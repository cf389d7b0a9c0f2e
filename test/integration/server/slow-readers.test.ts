import assert from "node:assert/strict";
import { test } from "node:test";
import { type Context, channel, type PipitClient, serverStream, service, u32, unary } from "pipit";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { collect, deferred } from "../../../packages/conformance/test/support/outcome.ts";
import type { World } from "../../../packages/conformance/test/support/world.ts";

const Feed = service("slow.Feed", {
  prices: serverStream(u32, u32),
  newest: serverStream(u32, u32, { newest: 2 }),
});

/** Sends the numbers from 0 to `count`, then ends or, for the count 7, fails. */
async function* numbers(count: number): AsyncGenerator<number> {
  for (let n = 0; n < count; n++) yield n;
  if (count === 7) throw new Error("broken");
  if (count === 9) await new Promise(() => undefined);
}

const handlers = { prices: numbers, newest: numbers };

/** Waits until the client has received the end of each call, however long a busy machine takes for that. */
async function ended(world: World, client: PipitClient): Promise<void> {
  await world.until(() => client.stats().endpoints.every(({ openCalls }) => openCalls === 0));
  // The last replies pass through the interceptors.
  await world.pass(1);
}

/** Reads the first item, waits for `meanwhile`, and reads on. */
async function readSlowly(
  world: World,
  items: AsyncIterable<number>,
  meanwhile: () => Promise<void>,
): Promise<{ readonly seen: readonly number[]; readonly code: string | undefined }> {
  const iterator = items[Symbol.asyncIterator]();
  const first = await world.run(iterator.next());
  await meanwhile();
  const rest = await world.run(collect({ [Symbol.asyncIterator]: () => iterator }));
  return { seen: [first.value as number, ...rest.items], code: rest.error?.code };
}

holdsEverywhere((it) => {
  for (const way of ["direct", "behind an interceptor"] as const) {
    const clientOf = async (world: World) => {
      const client = world.client(await world.listen(world.server().handle(Feed, handlers)));
      return way === "direct" ? client : client.use((request, next) => next(request));
    };

    it(`an abort ends a slow reader's loop at once, ${way}, also if the server has sent all`, async (world) => {
      const client = await clientOf(world);
      // 9: the server goes on; 5: it has ended; 7: it has failed.
      for (const count of [9, 5, 7]) {
        const caller = new AbortController();
        const items = client.call(Feed.methods.prices, count, { signal: caller.signal });
        const { seen, code } = await readSlowly(world, items, async () => {
          await (count === 9 ? world.pass(20) : ended(world, client));
          caller.abort();
        });
        assert.deepEqual([count, seen, code], [count, [0], "cancelled"]);
      }
    });

    // In real time, the deadline could pass before the first item arrives.
    it(`a deadline ends a slow reader's loop at once, ${way}`, { only: "simulated network" }, async (world) => {
      const client = await clientOf(world);
      const items = client.call(Feed.methods.prices, 9, { timeoutMs: 50 });
      const { seen, code } = await readSlowly(world, items, () => world.pass(60));
      assert.deepEqual([seen, code], [[0], "deadline_exceeded"]);
    });

    it(`replies that came before the end, or before the server's error, are all read, ${way}`, async (world) => {
      const client = await clientOf(world);
      const read = (items: AsyncIterable<number>) => readSlowly(world, items, () => ended(world, client));
      const caller = new AbortController();
      const whole = await read(client.call(Feed.methods.prices, 5, { signal: caller.signal }));
      assert.deepEqual([whole.seen, whole.code], [[0, 1, 2, 3, 4], undefined]);
      const failed = await read(client.call(Feed.methods.prices, 7));
      assert.deepEqual([failed.seen, failed.code], [[0, 1, 2, 3, 4, 5, 6], "internal"]);
    });

    it(`a slow reader can ask for the newest replies only, ${way}`, async (world) => {
      const client = await clientOf(world);
      const read = (items: AsyncIterable<number>) => readSlowly(world, items, () => ended(world, client));
      const newest = await read(client.call(Feed.methods.prices, 1000, { newest: 1 }));
      assert.deepEqual([newest.seen, newest.code], [[0, 999], undefined]);
      assert.deepEqual((await read(client.call(Feed.methods.newest, 1000))).seen, [0, 998, 999]);
      assert.deepEqual((await read(client.call(Feed.methods.newest, 5, { newest: Infinity }))).seen, [0, 1, 2, 3, 4]);
      assert.deepEqual((await read(client.service(Feed, { newest: 3 }).newest(9000))).seen, [0, 8997, 8998, 8999]);
    });
  }

  it("a handler that is cancelled gets no more replies of the calls it has made", async (world) => {
    const inner = world.client(await world.listen(world.server().handle(Feed, handlers)));
    const begun = deferred<void>();
    const read = deferred<Awaited<ReturnType<typeof readSlowly>>>();
    const Front = service("slow.Front", { read: unary(u32, u32) });
    const front = world.server().handle(Front, {
      async read(count, { signal }: Context) {
        const items = inner.call(Feed.methods.prices, count)[Symbol.asyncIterator]();
        const first = await items.next();
        begun.resolve();
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
        const rest = await collect({ [Symbol.asyncIterator]: () => items });
        read.resolve({ seen: [first.value as number, ...rest.items], code: rest.error?.code });
        return 0;
      },
    });
    const client = world.client(await world.listen(front));
    const caller = new AbortController();
    client.call(Front.methods.read, 5, { signal: caller.signal }).catch(() => undefined);
    await world.run(begun.promise);
    await ended(world, inner);
    caller.abort();
    const { seen, code } = await world.run(read.promise);
    assert.deepEqual([seen, code === undefined], [[0], false]);
  });
});

test("newest is a whole number, and for streams of replies", () => {
  assert.throws(
    () => serverStream(u32, u32, { newest: 0 }),
    /Option newest: expected a positive integer or Infinity, got 0/,
  );
  assert.throws(() => unary(u32, u32, { newest: 1 }), /Option newest: expected a method that streams replies/);
});

test("a channel of the newest values holds no others, and its sender never waits", async () => {
  const prices = channel<number>({ newest: 2 });
  for (let n = 0; n < 100; n++) await prices.send(n);
  prices.close();
  assert.deepEqual((await collect(prices)).items, [98, 99]);
});
