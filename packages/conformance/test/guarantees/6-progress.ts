import assert from "node:assert/strict";
import { bytes, clientStream, oneway, serverStream, service, struct, u32, unary } from "pipit";
import { deferred, failure } from "../support/outcome.ts";
import { ReadyProducer } from "../support/ready-producer.ts";
import type { Guarantee } from "../support/suite.ts";
import type { World } from "../support/world.ts";

const mebibyte = 1024 * 1024;
const Chunk = struct({ chunk: bytes });
const Size = struct({ size: u32 });
const Files = service("laws.Files", {
  upload: clientStream(Chunk, Size),
  download: serverStream(Size, Chunk),
  watch: serverStream(Chunk, Size),
  put: unary(Chunk, Size),
  get: unary(Size, Chunk),
});
const { upload, download, watch, put, get } = Files.methods;
const Log = service("laws.Log", { report: oneway(Chunk) });
const { report } = Log.methods;
const longTimeout = { timeoutMs: 600_000 };

/** Small limits, which the streams of each test exceed together. */
const limits = {
  connectionWindowBytes: mebibyte,
  maxProcessUnreadBytes: 2 * mebibyte,
};
const serverLimits = { ...limits, maxProcessReassemblyBytes: 2 * mebibyte };

type Item = { readonly chunk: Uint8Array };

function times<T>(count: number, make: () => T): T[] {
  return Array.from({ length: count }, make);
}

async function sizeOf(items: AsyncIterable<Item>): Promise<number> {
  let size = 0;
  for await (const { chunk } of items) size += chunk.length;
  return size;
}

/**
 * Creates a producer that competes with a call. That call has its own server, because a flood of datagrams would
 * overflow the buffer of a shared socket.
 */
async function readyProducer(world: World): Promise<ReadyProducer> {
  const server = world.server().handle(Files, { get: () => ({ chunk: new Uint8Array(1) }) } as never);
  const client = world.client(await world.listen(server));
  await world.run(client.call(get, { size: 0 }));
  return new ReadyProducer(world, () => client.call(get, { size: 0 }));
}

async function countOf(items: AsyncIterable<unknown>): Promise<{ size: number }> {
  let size = 0;
  for await (const _ of items) size++;
  return { size };
}

/**
 * Streams that nobody reads delay neither the streams that are read, nor other calls, nor cancellations. A producer that
 * never waits does not block its process.
 */
export const progressGuarantee: Guarantee = (it) => {
  for (const [streams, items, size] of [
    [12, 10, 30_000],
    [8, 2, 400_000],
  ] as const) {
    it(`uploads of ${size}-byte items all finish if the handlers read one at a time, the last one first`, {
      needs: ["streams"],
    }, async (world) => {
      const turns = times(streams, () => deferred());
      let started = 0;
      const server = world.server({ limits: serverLimits }).handle(Files, {
        async upload(chunks: AsyncIterable<Item>) {
          const index = started++;
          await turns[index]?.promise;
          const total = await sizeOf(chunks);
          turns[index - 1]?.resolve();
          return { size: total };
        },
        put: ({ chunk }: Item) => ({ size: chunk.length }),
      } as never);
      const client = world.client(await world.listen(server));
      const item = { chunk: new Uint8Array(size) };
      const uploads = Promise.all(
        times(streams, () =>
          client.call(
            upload,
            times(items, () => item),
            longTimeout,
          ),
        ),
      );
      await world.until(() => started === streams);
      await world.pass(50);
      assert.deepEqual(await world.run(client.call(put, item, longTimeout)), { size });
      turns.at(-1)?.resolve();
      assert.deepEqual(
        await world.run(uploads),
        times(streams, () => ({ size: items * size })),
      );
    });

    it(`paused downloads of ${size}-byte items block no other stream, and can resume`, {
      needs: ["streams"],
    }, async (world) => {
      const item = { chunk: new Uint8Array(size) };
      const server = world.server().handle(Files, { download: () => times(items, () => item) } as never);
      const client = world.client(await world.listen(server), { limits });
      const paused = times(streams, () => client.call(download, { size }, longTimeout));
      await world.run(Promise.all(paused.map((replies) => replies.next())));
      await world.pass(50);
      assert.equal(await world.run(sizeOf(client.call(download, { size }, longTimeout))), items * size);
      for (const replies of paused.reverse()) assert.equal(await world.run(sizeOf(replies)), (items - 1) * size);
    });
  }

  for (const direction of ["replies", "requests"] as const) {
    it(`a stream of small items keeps pace while long ${direction} are queued`, {
      needs: ["streams"],
      only: "simulated network",
    }, async (world) => {
      const long = { chunk: new Uint8Array(200_000) };
      const [callers, rounds] = [15, 4];
      const ends = times(callers * rounds, () => deferred());
      const itemsPerCall = 5;
      let [ended, received, maxLag] = [0, 0, 0];
      async function* produce(): AsyncGenerator<Item> {
        for (const { promise } of ends) {
          await promise;
          yield* times(itemsPerCall, () => ({ chunk: new Uint8Array(10) }));
        }
      }
      async function consume(items: AsyncIterable<Item>): Promise<{ size: number }> {
        for await (const _ of items) maxLag = Math.max(maxLag, ended - received++ / itemsPerCall);
        return { size: received };
      }
      const handlers = { download: produce, upload: consume, get: () => long, put: () => ({ size: 0 }) };
      const client = world.client(await world.listen(world.server().handle(Files, handlers as never)));
      const isDownload = direction === "replies";
      const stream = isDownload
        ? consume(client.call(download, { size: 0 }, longTimeout))
        : client.call(upload, produce(), longTimeout);
      await world.pass(50);
      const calls = times(callers, async () => {
        for (let round = 0; round < rounds; round++) {
          await (isDownload ? client.call(get, { size: 0 }, longTimeout) : client.call(put, long, longTimeout));
          ends[ended++]?.resolve();
        }
      });
      await world.run(Promise.all([stream, ...calls]));
      assert.equal(received, ends.length * itemsPerCall);
      assert.ok(maxLag < ends.length / 2, `${maxLag} long ${direction} overtook an item`);
    });
  }

  for (const generator of ["synchronous", "asynchronous"] as const) {
    it(`an always-ready ${generator} producer of replies lets timers and other calls run`, {
      needs: ["streams"],
    }, async (world) => {
      const producer = await readyProducer(world);
      const server = world.server().handle(Files, { download: () => producer[generator]() } as never);
      const client = world.client(await world.listen(server));
      const { size } = await world.run(countOf(client.call(download, { size: 0 })));
      await producer.assertFair();
      assert.equal(size, producer.count);
    });

    it(`an always-ready ${generator} producer of requests lets timers and other calls run`, {
      needs: ["streams"],
    }, async (world) => {
      const producer = await readyProducer(world);
      const client = world.client(await world.listen(world.server().handle(Files, { upload: countOf } as never)));
      const { size } = await world.run(client.call(upload, producer[generator]()));
      await producer.assertFair();
      assert.equal(size, producer.count);
    });
  }

  it("a loop of one-way calls lets timers and other calls run", { needs: ["one-way"] }, async (world) => {
    const producer = await readyProducer(world);
    const client = world.client(await world.listen(world.server().handle(Log, { report: () => {} })));
    async function loop(): Promise<void> {
      for (const request of producer.synchronous()) await client.call(report, request);
    }
    await world.run(client.call(report, { chunk: new Uint8Array(1) }));
    await world.run(loop());
    await producer.assertFair();
  });

  it("cancellations take effect while requests wait for the memory that the cancelled streams hold", {
    needs: ["streams", "cancel messages"],
  }, async (world) => {
    const server = world.server({ limits: serverLimits }).handle(Files, {
      async *watch({ chunk }: Item, { signal }: { signal: AbortSignal }) {
        yield { size: chunk.length };
        if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve));
      },
      put: ({ chunk }: Item) => ({ size: chunk.length }),
    } as never);
    const client = world.client(await world.listen(server));
    const controller = new AbortController();
    const request = { chunk: new Uint8Array(300_000) };
    async function subscribe(): Promise<void> {
      for await (const _ of client.call(watch, request, { signal: controller.signal }));
    }
    const ends = Promise.all(times(10, () => failure(subscribe())));
    await world.until(() => server.stats().inFlight >= 3);
    await world.pass(50);
    assert.ok(server.stats().inFlight < 10);
    controller.abort();
    await world.run(ends);
    await world.until(() => server.stats().inFlight === 0);
    if (world.isVirtual) assert.equal(server.stats().calls.refused, 0);
    assert.deepEqual(await world.run(client.call(put, request, longTimeout)), { size: 300_000 });
  });
};
