// Runs in its own process: it fills the memory budget of the process.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createTransport, systemCompression } from "@pipit/protocol";
import { seededRandom, simulatedNetwork, virtualClock } from "@pipit/simulation";
import {
  bytes,
  clientStream,
  createClient,
  createServer,
  type Server,
  serverStream,
  service,
  struct,
  u32,
  unary,
} from "pipit";
import { type RawPeer, u32le } from "../../../protocol/test/support/raw-peer.ts";
import { deferred } from "../support/outcome.ts";
import { protocols } from "../support/protocols.ts";
import { type MakeTransport, type World, worldsOf } from "../support/world.ts";

const mebibyte = 1024 * 1024;
const Chunk = struct({ chunk: bytes });
const Size = struct({ size: u32 });
const Files = service("budget.Files", {
  put: unary(Chunk, Size),
  putCompressed: unary(Chunk, Size, { compress: true }),
  get: unary(Size, Chunk),
  upload: clientStream(Chunk, Size),
  repeat: serverStream(Chunk, Chunk),
});
const { put, putCompressed, get, upload, repeat } = Files.methods;
const longTimeout = { timeoutMs: 600_000 };
const smallBudget = { limits: { maxProcessReassemblyBytes: 4 * mebibyte } };

type Request = { readonly chunk: Uint8Array };

function times<T>(count: number, make: () => T): T[] {
  return Array.from({ length: count }, make);
}

function sizeOf({ chunk }: Request): { size: number } {
  return { size: chunk.length };
}

function serve(server: Server, handlers: object): Server {
  const plain = { put: sizeOf, get: ({ size }: { size: number }) => ({ chunk: new Uint8Array(size) }) };
  return server.handle(Files, { ...plain, ...handlers } as never);
}

function check(name: string, transport: MakeTransport, body: (world: World) => Promise<void>, place = "memory"): void {
  test(name, async () => {
    const world = worldsOf(transport)[place]?.() ?? assert.fail(place);
    try {
      await body(world);
    } finally {
      await world.end();
    }
  });
}

/** Sends `size` bytes in each of `count` calls, and checks that all arrive. */
async function putAll(world: World, address: string, count: number, size: number, method = put): Promise<void> {
  const client = world.client(address);
  const chunk = new Uint8Array(size);
  const replies = await Promise.all(times(count, () => client.call(method, { chunk }, longTimeout)));
  assert.deepEqual(new Set(replies.map((reply) => reply.size)), new Set([size]));
}

for (const name of ["native", "grpc", "thrift", "dubbo", "http1", "http2"] as const) {
  const { transport } = protocols[name];

  // Each connection may always hold 128 KiB, and HTTP/1.1 has a connection for each call.
  for (const size of name === "http1" ? [500_000] : [30_000, 500_000]) {
    check(`${name}: requests of ${size} bytes wait while running calls hold the budget`, transport, async (world) => {
      const gate = deferred();
      let runningBytes = 0;
      const server = serve(world.server(smallBudget), {
        async put(request: Request) {
          runningBytes += request.chunk.length;
          await gate.promise;
          return sizeOf(request);
        },
      });
      const address = await world.listen(server);
      const puts = Promise.all(times(2, () => putAll(world, address, 12_000_000 / size, size)));
      // Longer than the timeouts of keepalive and stall detection.
      await world.pass(100_000);
      assert.ok(runningBytes > mebibyte && runningBytes <= 8 * mebibyte, `${runningBytes} bytes are running`);
      const reply = await world.run(world.client(address).call(get, { size: 8_000 }));
      assert.equal(reply.chunk.length, 8_000);
      gate.resolve();
      await world.run(puts);
    });
  }

  check(`${name}: the budget holds across connections with one request each`, transport, async (world) => {
    const gate = deferred();
    let running = 0;
    const server = serve(world.server({ limits: { maxProcessReassemblyBytes: mebibyte } }), {
      async put(request: Request) {
        running++;
        await gate.promise;
        return sizeOf(request);
      },
    });
    const address = await world.listen(server);
    const puts = Promise.all(times(8, () => putAll(world, address, 1, 600_000)));
    await world.pass(1000);
    const runningAtOnce = running;
    gate.resolve();
    await world.run(puts);
    assert.ok(runningAtOnce >= 1 && runningAtOnce <= 4, `${runningAtOnce} calls ran at once`);
  });

  check(`${name}: messages complete although their parts together exceed the budget`, transport, async (world) => {
    const address = await world.listen(serve(world.server({ limits: { maxProcessReassemblyBytes: mebibyte } }), {}));
    await world.run(Promise.all(times(4, () => putAll(world, address, 2, 2_000_000))));
  });

  test(`${name}: an upload that is paused behind unsent replies is not taken for stalled`, async () => {
    const clock = virtualClock();
    const network = simulatedNetwork({
      clock,
      random: seededRandom(1),
      latencyMs: 1,
      bytesPerSecond: 12_000,
      windowBytes: 65_536,
    });
    const limits = { maxProcessReassemblyBytes: 200_000, maxUnsentBytes: 50_000 };
    const server = serve(createServer({ clock, limits }), {
      async get({ size }: { size: number }) {
        await new Promise<void>((resolve) => clock.after(25_000, resolve));
        return { chunk: new Uint8Array(size) };
      },
    });
    const { port } = await clock.runUntil(server.listen({ transport: transport(network.host("server")) }));
    const clients = ["a", "b"].map((host) =>
      createClient({ target: `server:${port}`, clock, retries: false, transport: transport(network.host(host)) }),
    );
    const size = 700_000;
    const calls = clients.flatMap((client) => [
      client.call(get, { size }, longTimeout).then(sizeOf),
      client.call(put, { chunk: new Uint8Array(size) }, longTimeout),
    ]);
    const results = await clock.runUntil(Promise.allSettled(calls));
    await clock.runUntil(Promise.all([...clients, server].map((end) => end.close({ graceMs: 0 }))));
    assert.deepEqual(
      results,
      times(4, () => ({ status: "fulfilled", value: { size } })),
    );
  });

  check(`${name}: nested calls that wait for their parents' memory end at their deadline`, transport, async (world) => {
    const limits = { maxProcessReassemblyBytes: mebibyte };
    const inner = world.client(await world.listen(serve(world.server({ limits }), {})));
    const parents = deferred();
    const outer = serve(world.server({ limits }), {
      async put(request: Request) {
        await parents.promise;
        return inner.call(put, request);
      },
    });
    const address = await world.listen(outer);
    const chunk = new Uint8Array(600_000);
    const ends = Promise.allSettled(times(3, () => world.client(address).call(put, { chunk }, longTimeout)));
    await world.pass(100);
    parents.resolve();
    const failures = (await world.run(ends)).flatMap((end) => (end.status === "rejected" ? [end.reason.code] : []));
    assert.deepEqual(new Set(failures), new Set(["deadline_exceeded"]));
    await world.run(putAll(world, address, 1, 600_000));
  });

  if (name !== "thrift" && name !== "http1") {
    check(`${name}: cancellations reach the handlers that hold the budget`, transport, async (world) => {
      const server = serve(world.server(smallBudget), {
        put: (_: Request, { signal }: { signal: AbortSignal }) =>
          new Promise((_resolve, reject) => signal.addEventListener("abort", () => reject(signal.reason))),
      });
      const client = world.client(await world.listen(server));
      const controller = new AbortController();
      const options = { ...longTimeout, signal: controller.signal };
      const ends = Promise.allSettled(times(12, () => client.call(put, { chunk: new Uint8Array(500_000) }, options)));
      await world.pass(1000);
      assert.ok(server.stats().inFlight >= 3 && server.stats().inFlight < 12);
      controller.abort();
      await world.run(ends);
      // Without flow control, the server must first find that waiting does not end.
      await world.pass(name === "dubbo" ? 11_000 : 100);
      assert.equal(server.stats().inFlight, 0);
    });
  }

  check(`${name}: replies of nested calls do not wait for running calls`, transport, async (world) => {
    const inner = world.client(await world.listen(serve(world.server(smallBudget), {})), smallBudget);
    const outer = serve(world.server(smallBudget), {
      put: async (request: Request) => sizeOf(await inner.call(get, sizeOf(request))),
    });
    await world.run(putAll(world, await world.listen(outer), 20, 500_000));
  });
}

const native = protocols.native.transport;

check("native: bursts of large messages succeed in both directions", native, async (world) => {
  const address = await world.listen(serve(world.server(), {}));
  const client = world.client(address);
  for (const [count, size] of [
    [40, 1_000_000],
    [500, 100_000],
  ] as const) {
    await world.run(putAll(world, address, count, size));
    const replies = await world.run(Promise.all(times(count, () => client.call(get, { size }, longTimeout))));
    assert.ok(replies.every(({ chunk }) => chunk.length === size));
  }
});

check("native: raising maxMessageBytes is enough for a message of 20 MB", native, async (world) => {
  const limits = { maxMessageBytes: 32 * mebibyte };
  const client = world.client(await world.listen(serve(world.server({ limits }), {})), { limits });
  const size = 20_000_000;
  assert.deepEqual(await world.run(client.call(put, { chunk: new Uint8Array(size) })), { size });
  assert.equal((await world.run(client.call(get, { size }))).chunk.length, size);
});

check(
  "native: compressed requests are decompressed only as the budget allows",
  (streams) => createTransport(streams, { compression: systemCompression }),
  async (world) => {
    const gate = deferred();
    let [running, most] = [0, 0];
    const server = serve(world.server(smallBudget), {
      async putCompressed(request: Request) {
        most = Math.max(most, ++running);
        await gate.promise;
        running--;
        return sizeOf(request);
      },
    });
    const client = world.client(await world.listen(server));
    await client.call(get, { size: 1 }); // compression starts after the handshake
    const chunk = new Uint8Array(mebibyte);
    const calls = Promise.all(times(10, () => client.call(putCompressed, { chunk }, longTimeout)));
    await world.until(() => running >= 2);
    await world.pass(300);
    // Small calls go on, on the same connection.
    for (let round = 0; round < 4; round++) {
      await Promise.all(times(50, () => client.call(put, { chunk: new Uint8Array(500) }, longTimeout)));
    }
    gate.resolve();
    assert.equal((await calls).length, 10);
    assert.ok(most <= 3, `${most} calls ran at once`);
  },
  "tcp",
);

check("native: unread items slow their senders down, and no stream fails", native, async (world) => {
  const gate = deferred();
  let sentBytes = 0;
  const server = serve(world.server(smallBudget), {
    async upload(items: AsyncIterable<Request>) {
      await gate.promise;
      let size = 0;
      for await (const { chunk } of items) size += chunk.length;
      return { size };
    },
  });
  const client = world.client(await world.listen(server));
  function* items(): Generator<Request> {
    for (let count = 0; count < 10; count++, sentBytes += 30_000) yield { chunk: new Uint8Array(30_000) };
  }
  const calls = Promise.all(times(80, () => client.call(upload, items(), longTimeout)));
  await world.pass(5000);
  assert.ok(sentBytes < 12 * mebibyte, `${sentBytes} bytes were sent`);
  gate.resolve();
  assert.ok((await world.run(calls)).every(({ size }) => size === 300_000));
});

check("native: streams whose requests hold the budget still get their window updates", native, async (world) => {
  const server = serve(world.server(smallBudget), { repeat: (request: Request) => times(3, () => request) });
  const client = world.client(await world.listen(server));
  async function read(): Promise<number> {
    let count = 0;
    for await (const _ of client.call(repeat, { chunk: new Uint8Array(300_000) }, longTimeout)) count++;
    return count;
  }
  assert.deepEqual(new Set(await world.run(Promise.all(times(16, read)))), new Set([3]));
});

check(
  "native: calls that a new client starts beyond maxStreams wait, and all succeed",
  native,
  async (world) => {
    let [running, most] = [0, 0];
    async function hold(): Promise<{ size: number }> {
      most = Math.max(most, ++running);
      await new Promise<void>((resolve) => world.clock.after(10, resolve));
      running--;
      return { size: 0 };
    }
    const server = serve(world.server({ limits: { maxStreams: 100 } }), { put: hold, upload: hold });
    const client = world.client(await world.listen(server));
    const chunk = new Uint8Array(0);
    const calls = [...times(200, () => client.call(put, { chunk })), ...times(20, () => client.call(upload, []))];
    await world.run(Promise.all(calls));
    assert.deepEqual([most, server.stats().calls.started], [100, 220]);
  },
  "simulated network",
);

const thrift = protocols.thrift.transport;

check("thrift: peers that send their messages byte by byte do not starve an honest client", thrift, async (world) => {
  const address = await world.listen(serve(world.server(smallBudget), {}));
  const peers: RawPeer[] = [];
  for (let count = 0; count < 6; count++) peers.push(await world.stranger(address));
  for (const peer of peers) {
    // The size of a frame, and the start of a call in the binary protocol.
    peer.send(u32le(4_000_000).reverse(), Uint8Array.of(0x80, 1, 0, 1));
    for (let count = 0; count < 30; count++) peer.send(Buffer.alloc(65_536));
  }
  await world.pass(100);
  let isDone = false;
  const puts = putAll(world, address, 2, 1_000_000).then(() => (isDone = true));
  for (let step = 0; step < 100; step++) {
    if (isDone) break;
    // Enough for the stall detector and for keepalive.
    for (const peer of peers) if (!peer.ended()) peer.send(Uint8Array.of(0));
    await world.pass(4000);
  }
  assert.ok(isDone);
  await puts;
  assert.ok(peers.some((peer) => peer.ended()));
});
