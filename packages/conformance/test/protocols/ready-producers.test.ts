// What the guarantee of progress cannot show about always-ready producers, because it uses short items and open calls.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { simulatedNetwork, virtualClock } from "@pipit/simulation";
import { tcpStreams } from "@pipit/transport-tcp";
import { bidi, bytes, clientStream, oneway, serverStream, service, struct } from "pipit";
import { deferred } from "../support/outcome.ts";
import { protocols } from "../support/protocols.ts";
import { ReadyProducer } from "../support/ready-producer.ts";
import { realWorld, type World, worldFrom } from "../support/world.ts";

const Chunk = struct({ chunk: bytes });
const Files = service("test.Files", {
  download: serverStream(Chunk, Chunk),
  upload: clientStream(Chunk, Chunk),
  talk: bidi(Chunk, Chunk),
  report: oneway(Chunk),
});
const short = { chunk: new Uint8Array(1) };
const longer = { chunk: new Uint8Array(256) };
const largeWindows = { limits: { streamWindowBytes: 2 ** 24 } };

/** Returns a world whose sockets never fill. */
function fastWorld(t: TestContext, name: keyof typeof protocols): World {
  const clock = virtualClock();
  const network = simulatedNetwork({ clock, latencyMs: 1, windowBytes: 2 ** 24 });
  const world = worldFrom({
    transport: protocols[name].transport,
    clock,
    isVirtual: true,
    server: network.host("server"),
    client: network.host("client"),
    run: (promise) => clock.runUntil(promise),
    pass: (ms) => clock.advance(ms),
  });
  t.after(() => world.end());
  return world;
}

async function drain(items: AsyncIterable<unknown>): Promise<typeof short> {
  for await (const _ of items);
  return short;
}

for (const name of ["grpc", "http2"] as const) {
  for (const direction of ["replies", "requests"] as const) {
    test(`${name}: the longer its ${direction} are, the fewer a stream sends in one turn`, async (t) => {
      const world = fastWorld(t, name);
      let count = 0;
      let countAtTurn = Number.POSITIVE_INFINITY;
      function* items(): Generator<typeof longer> {
        world.clock.after(0, () => (countAtTurn = count));
        for (; count < 2500; count++) yield longer;
      }
      const server = world.server(largeWindows).handle(Files, { download: items, upload: drain } as never);
      const files = world.client(await world.listen(server), largeWindows).service(Files);
      // The client learns the server's windows.
      await world.run(files.upload([]));
      await world.run(direction === "replies" ? drain(files.download(short)) : files.upload(items()));
      assert.equal(count, 2500);
      assert.ok(countAtTurn <= 2048, `${countAtTurn} items in one turn`);
    });
  }
}

for (const name of ["grpc", "triple", "http2"] as const) {
  test(`${name}: timers run while a client discards the requests of a call that its server has ended`, async (t) => {
    // A virtual clock would not wait for the thread pool that compresses the replies.
    const world = realWorld(tcpStreams(), undefined, protocols[name].transport);
    t.after(() => world.end());
    const Compressed = service(Files.name, { talk: bidi(Chunk, Chunk, { compress: true }) });
    const talk = () => Array.from({ length: 8 }, () => ({ chunk: new Uint8Array(400_000) }));
    const server = world.server().handle(Compressed, { talk });
    const files = world.client(await world.listen(server)).service(Files);
    const producer = new ReadyProducer(world, () => Promise.resolve());
    const ended = deferred();
    let isDone = false;
    async function* requests(): AsyncGenerator<{ readonly chunk: Uint8Array }> {
      try {
        await ended.promise;
        yield* producer.asynchronous();
      } finally {
        isDone = true;
      }
    }
    // The other replies stay unread and compressed, so the call's end waits behind them.
    await world.run(files.talk(requests()).next());
    await world.until(() => server.stats().inFlight === 0);
    await world.pass(10);
    ended.resolve();
    await world.until(() => isDone);
    await producer.assertFair();
  });
}

for (const name of ["thrift", "dubbo"] as const) {
  test(`${name}: a burst of one-way calls succeeds and arrives, although its client closes before the next turn`, async (t) => {
    const world = fastWorld(t, name);
    let received = 0;
    const server = world.server().handle(Files, { report: () => void received++ } as never);
    const client = world.client(await world.listen(server));
    const { report } = client.service(Files);
    await world.run(report(short));
    const burst = Promise.all(Array.from({ length: 1500 }, () => report(short)));
    world.clock.soon(() => void client.close({ graceMs: 0 }));
    await world.run(burst);
    await world.until(() => received === 1501);
  });
}
