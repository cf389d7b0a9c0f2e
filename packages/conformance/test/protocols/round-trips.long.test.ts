// Runs in its own process: windows depend on the memory budget of the process.
import assert from "node:assert/strict";
import { test } from "node:test";
import { simulatedNetwork, virtualClock } from "@pipit/simulation";
import { bytes, clientStream, createClient, createServer, serverStream, service, struct, u32, unary } from "pipit";
import type { PipitClient, ServerOptions } from "pipit";
// oxlint-disable-next-line no-restricted-imports -- the package does not export its transport over simulated streams
import { createHttpTransport } from "../../../http/src/http.ts";
import { protocols } from "../support/protocols.ts";
import { webSocketOver } from "../support/web-socket-client.ts";
import type { MakeTransport } from "../support/world.ts";

const roundTripMs = 100;
const fastLink = { windowBytes: 64e6 };
const itemBytes = 50_000;
const filler = new Uint8Array(4_000_000);

const Message = struct({ data: bytes, size: u32, count: u32 });
const Far = service("distance.Far", {
  ask: unary(Message, Message),
  download: serverStream(Message, Message),
  subscribe: serverStream(Message, Message),
  upload: clientStream(Message, Message),
});
type Message = { data: Uint8Array; size: number; count: number };

const transports: Record<"native" | "webSocket" | "grpc" | "http2", MakeTransport> = {
  native: protocols.native.transport,
  webSocket: (streams) => ({
    ...webSocketOver(streams),
    listen: createHttpTransport(streams, { webSocket: true }).listen,
  }),
  grpc: protocols.grpc.transport,
  http2: protocols.http2.transport,
};

function message(length: number, size = 0, count = 0): Message {
  return { data: filler.subarray(0, length), size, count };
}

function times<T>(count: number, make: () => T): T[] {
  return Array.from({ length: count }, make);
}

async function totalBytes(items: AsyncIterable<Message>): Promise<number> {
  let total = 0;
  for await (const { data } of items) total += data.length;
  return total;
}

/** The workloads, each of which checks what arrives. */
function workloadsOf(client: PipitClient) {
  const far = client.service(Far, { timeoutMs: 300_000 });
  const call = async (up: number, down = 0) => assert.equal((await far.ask(message(up, down))).data.length, down);
  return {
    call,
    burst: (count: number) => Promise.all(times(count, () => call(8000))),
    async download(count: number, size = itemBytes) {
      assert.equal(await totalBytes(far.download(message(0, size, count))), count * size);
    },
    async upload(count: number) {
      assert.equal((await far.upload(times(count, () => message(itemBytes)))).size, count * itemBytes);
    },
    /** Reads some of a stream's items, and leaves the stream open. */
    async readSome(count: number, total: number) {
      const reader = far.subscribe(message(0, itemBytes, total));
      for (let read = 0; read < count; read++) await reader.next();
    },
  };
}

/** A server and its clients, on a network whose only limit by default is its latency. */
async function distantServer(transport: MakeTransport, limits: ServerOptions["limits"] = {}, link: object = fastLink) {
  const clock = virtualClock();
  const network = simulatedNetwork({ clock, latencyMs: roundTripMs / 2, ...link });
  const server = createServer({ clock, limits }).handle(Far, {
    ask: ({ size }) => message(size),
    download: ({ count, size }) => times(count, () => message(size)),
    async *subscribe({ count, size }, { signal }) {
      yield* times(count, () => message(size));
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
    },
    upload: async (items) => message(0, await totalBytes(items)),
  });
  const { port } = await clock.runUntil(server.listen({ transport: transport(network.host("far")) }));
  const clients: PipitClient[] = [];
  function connect() {
    const client = createClient({ target: `far:${port}`, clock, transport: transport(network.host("near")) });
    clients.push(client);
    return workloadsOf(client);
  }
  async function roundTrips(work: () => Promise<unknown>): Promise<number> {
    const startMs = clock.now();
    await clock.runUntil(work());
    return Math.round((clock.now() - startMs) / roundTripMs);
  }
  const client = connect();
  await clock.runUntil(client.call(0));
  return {
    clock,
    server,
    client,
    connect,
    roundTrips,
    async warmRoundTrips(work: () => Promise<unknown>): Promise<number> {
      for (let run = 0; run < 3; run++) await roundTrips(work);
      return roundTrips(work);
    },
    async [Symbol.asyncDispose](): Promise<void> {
      await clock.runUntil(Promise.all([...clients, server].map((end) => end.close({ graceMs: 0 }))));
      await clock.advance(10_000);
    },
  };
}

for (const [name, transport] of Object.entries(transports)) {
  // JSON carries bytes as base64, which makes 4 MB of these.
  const size = name === "http2" ? 3_000_000 : 4_000_000;

  test(`${name}: a large request or reply takes one round trip on a warm connection`, async () => {
    await using far = await distantServer(transport);
    assert.equal(await far.warmRoundTrips(() => far.client.call(size)), 1);
    assert.equal(await far.warmRoundTrips(() => far.client.call(0, size)), 1);
  });

  test(`${name}: streams start with the window that earlier streams needed`, async () => {
    await using far = await distantServer(transport);
    assert.equal(await far.warmRoundTrips(() => far.client.download(size / itemBytes)), 1);
    // Except over HTTP, an upload first waits for the server to accept the call.
    assert.equal(await far.warmRoundTrips(() => far.client.upload(size / itemBytes)), name === "http2" ? 1 : 2);
  });

  for (const [streams, readItems] of [
    [3, 10],
    [3, 200],
    [20, 1],
  ] as const) {
    test(`${name}: ${streams} downloads that pause after ${readItems} items do not slow another`, async () => {
      await using far = await distantServer(transport);
      await far.roundTrips(() => far.client.download(800));
      await far.roundTrips(() => Promise.all(times(streams, () => far.client.readSome(readItems, 800))));
      await far.clock.advance(5000);
      assert.equal(await far.roundTrips(() => far.client.download(100, 1000)), 1);
    });
  }

  test(`${name}: idle subscriptions that were once fast do not keep a download's window small`, async () => {
    await using far = await distantServer(transport);
    for (let count = 0; count < 5; count++) await far.roundTrips(() => far.client.readSome(300, 300));
    await far.clock.advance(5000);
    assert.equal(await far.roundTrips(() => far.client.download(size / itemBytes)), 1);
  });
}

test("grpc: a server with a small memory budget does not let large requests arrive unreserved", async () => {
  await using far = await distantServer(transports.grpc, { maxProcessReassemblyBytes: 8 * 1024 * 1024 });
  assert.equal(await far.warmRoundTrips(() => far.client.call(1_000_000)), 2);
});

test("grpc: raised windows let at most one memory budget of requests arrive unreserved", async () => {
  const budgetBytes = 32 * 1024 * 1024;
  const size = 1_000_000;
  await using far = await distantServer(transports.grpc, { maxProcessReassemblyBytes: budgetBytes });
  const bursts = times(12, far.connect).map((client) => () => Promise.all(times(8, () => client.call(size))));
  for (const burst of bursts) await far.roundTrips(burst);
  const before = far.server.stats().calls.started;
  const all = Promise.all(bursts.map((burst) => burst()));
  await far.clock.advance(roundTripMs);
  const arrivedBytes = (far.server.stats().calls.started - before) * size;
  await far.clock.runUntil(all);
  assert.ok(arrivedBytes > 0 && arrivedBytes <= budgetBytes, `${arrivedBytes} bytes arrived at once`);
});

for (const name of ["native", "webSocket"] as const) {
  test(`${name}: a burst waits one round trip for credit, which a client keeps while it is in use`, async () => {
    await using far = await distantServer(transports[name]);
    assert.equal(await far.roundTrips(() => far.client.burst(500)), 2);
    await far.roundTrips(() => far.client.burst(500));
    for (let run = 0; run < 5; run++) {
      await far.clock.advance(7000);
      assert.equal(await far.roundTrips(() => far.client.burst(500)), 1);
    }
  });

  test(`${name}: a burst takes three round trips if other clients hold all credit`, async () => {
    await using far = await distantServer(transports[name]);
    await far.roundTrips(() => Promise.all(times(300, () => far.connect().call(300_000))));
    assert.equal(await far.roundTrips(() => far.client.burst(500)), 3);
  });

  for (const connection of ["an open", "a new"]) {
    test(`${name}: a graceful shutdown serves a burst that waits for credit on ${connection} connection`, async () => {
      await using far = await distantServer(transports[name]);
      const burst = (connection === "a new" ? far.connect() : far.client).burst(200);
      while (far.server.stats().calls.started === 1) await far.clock.advance(10);
      await far.clock.runUntil(Promise.all([burst, far.server.close()]));
      assert.equal(far.server.stats().calls.started, 201);
    });
  }
}

for (const name of ["native", "webSocket"] as const) {
  test(`on a slow link, long replies and the items of busy streams take turns [${name}]`, async () => {
    await using far = await distantServer(transports[name], {}, { bytesPerSecond: 200_000 });
    const { clock, client, roundTrips } = far;
    for (const [load, work] of [
      [() => client.download(60, 65_536), () => client.call(0, 300_000)],
      [() => client.call(0, 3_000_000), () => client.download(4, 65_536)],
    ] as const) {
      const loads = Promise.all(times(8, load));
      await clock.advance(10 * roundTripMs);
      // A ninth of the link would carry the work in about 120 round trips. The load takes ten times as long.
      const count = await roundTrips(work);
      await clock.runUntil(loads);
      assert.ok(count <= 120, `${count} round trips`);
    }
  });
}
