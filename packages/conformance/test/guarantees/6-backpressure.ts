import assert from "node:assert/strict";
import { bytes, channel, clientStream, serverStream, service, struct, u32, unary } from "pipit";
import type { Guarantee } from "../support/suite.ts";
import { deferred, failure } from "../support/outcome.ts";
import { bindAny, clientPreface, frame, framesOf, u32le } from "../../../protocol/test/support/raw-peer.ts";

const chunkBytes = 16 * 1024;
/** Most bytes that may be in flight: the window of a stream, the buffers of both sockets, and a few items in between. */
const aheadBytes = 256 * 1024 + 4 * 1024 * 1024;

const Flow = service("laws.Flow", {
  produce: serverStream(struct({ count: u32 }), struct({ chunk: bytes })),
  consume: clientStream(struct({ chunk: bytes }), struct({ count: u32 })),
  hold: unary(struct({}), struct({})),
  take: unary(struct({ chunk: bytes }), struct({ bytes: u32 })),
  length: unary(),
});

/** A fast producer waits for a slow reader, in both directions, and every queue has a bound. */
export const backpressureGuarantee: Guarantee = (it) => {
  it("a handler is asked for no more items than fit into the reader's window", {
    needs: ["streams"],
  }, async (world) => {
    let produced = 0;
    const server = world.server().handle(Flow, {
      *produce({ count }: { count: number }) {
        for (; produced < count; produced++) yield { chunk: new Uint8Array(chunkBytes) };
      },
    } as never);
    const client = world.client(await world.listen(server));
    const total = 2000;
    const reader = client.call(Flow.methods.produce, { count: total }, { timeoutMs: 60_000 });
    await world.run(reader.next());
    await world.pass(50);
    assert.ok(produced * chunkBytes <= aheadBytes, `${produced} items ahead of one read`);
    async function rest(): Promise<number> {
      let seen = 1;
      for await (const _ of reader) seen++;
      return seen;
    }
    assert.equal(await world.run(rest()), total);
    assert.equal(produced, total);
  });

  it("an item waits if other streams have used up the connection's credit before it was produced, in both directions", {
    needs: ["streams"],
  }, async (world) => {
    const limits = { connectionWindowBytes: 1024 * 1024 };
    const isLate = [true, ...new Array<boolean>(8).fill(false)];
    let [gate, sent] = [deferred(), 0];
    /** The items of one stream. All streams fill the window of the connection, except for the late one, which sends only three items after a wait. */
    async function* items(late: boolean): AsyncGenerator<{ chunk: Uint8Array }> {
      if (late) await gate.promise;
      for (let count = late ? 97 : 0; count < 100; count++, sent++) yield { chunk: new Uint8Array(chunkBytes) };
    }
    async function countOf(chunks: AsyncIterable<unknown>): Promise<number> {
      let count = 0;
      for await (const _ of chunks) count++;
      return count;
    }
    /** Waits until nothing is sent any more, then lets the late stream send, and then reads all of them. */
    async function jam(read: () => Promise<readonly number[]>): Promise<void> {
      for (let before = -1; before !== sent; await world.pass(world.span(20))) before = sent;
      gate.resolve();
      await world.pass(world.span(20));
      assert.deepEqual(await world.run(read()), [3, ...new Array<number>(8).fill(100)]);
    }
    const reading = deferred();
    const server = world.server({ limits }).handle(Flow, {
      produce: ({ count }: { count: number }) => items(count === 0),
      async consume(requests: AsyncIterable<unknown>) {
        await reading.promise;
        return { count: await countOf(requests) };
      },
    } as never);
    const client = world.client(await world.listen(server), { limits });
    const inputs = isLate.map((late) => client.call(Flow.methods.consume, items(late), { timeoutMs: 60_000 }));
    await jam(async () => {
      reading.resolve();
      return (await Promise.all(inputs)).map(({ count }) => count);
    });
    [gate, sent] = [deferred(), 0];
    const replies = isLate.map((late) =>
      client.call(Flow.methods.produce, { count: late ? 0 : 1 }, { timeoutMs: 60_000 }),
    );
    // The late stream must start first, so that its first item is requested while there is still credit.
    const begun = replies.map((reply) => reply.next());
    const rest = async (reply: AsyncIterable<unknown>, at: number): Promise<number> => {
      await begun[at];
      return 1 + (await countOf(reply));
    };
    await jam(() => Promise.all(replies.map(rest)));
  });

  it("a caller's input is asked for no more items than fit into the handler's window", {
    needs: ["streams"],
  }, async (world) => {
    const gate = deferred();
    const server = world.server().handle(Flow, {
      async consume(requests: AsyncIterable<unknown>) {
        await gate.promise;
        let count = 0;
        for await (const _ of requests) count++;
        return { count };
      },
    } as never);
    const client = world.client(await world.listen(server));
    let produced = 0;
    const total = 2000;
    function* input(): Generator<{ chunk: Uint8Array }> {
      for (; produced < total; produced++) yield { chunk: new Uint8Array(chunkBytes) };
    }
    const call = client.call(Flow.methods.consume, input(), { timeoutMs: 60_000 });
    await world.pass(50);
    assert.ok(produced * chunkBytes <= aheadBytes, `${produced} items ahead of none read`);
    gate.resolve();
    assert.deepEqual(await world.run(call), { count: total });
  });

  it("send() of a channel waits for room, and rejects when the reader has left", {
    needs: ["streams"],
  }, async (world) => {
    const pushed = channel<{ chunk: Uint8Array }>({ capacity: 1 });
    const server = world.server().handle(Flow, { produce: () => pushed } as never);
    const client = world.client(await world.listen(server));
    let sent = 0;
    const source = (async () => {
      for (; sent < 10_000; sent++) await pushed.send({ chunk: new Uint8Array(chunkBytes) });
    })();
    const left = source.then(
      () => "finished",
      (error: Error) => error.message,
    );
    const reader = client.call(Flow.methods.produce, { count: 0 }, { timeoutMs: 60_000 });
    await world.run(reader.next());
    await world.pass(20);
    assert.ok(sent * chunkBytes <= aheadBytes, `${sent} sent`);
    await world.run(Promise.resolve(reader.return?.()));
    assert.match(await world.run(left), /reader has stopped/);
  });

  it("calls above the server's limit wait in a short queue, and further ones are refused with a time for the next try", async (world) => {
    const gate = deferred();
    const options = { maxConcurrentCalls: 2, maxQueuedCalls: 3, maxQueueWaitMs: 5000 };
    const server = world.server(options).handle(Flow, { hold: () => gate.promise.then(() => ({})) } as never);
    const client = world.client(await world.listen(server));
    const calls = Array.from({ length: 8 }, () =>
      client.call(Flow.methods.hold, {}).then(
        () => "done",
        (error: { code: string }) => error.code,
      ),
    );
    await world.until(() => server.stats().queued === 3 && server.stats().calls.refused >= 3);
    assert.equal(server.stats().inFlight, 2);
    gate.resolve();
    const ends = await world.run(Promise.all(calls));
    assert.ok(ends.filter((end) => end === "done").length >= 5, String(ends));
    assert.ok(server.stats().calls.refused >= 3);
    assert.deepEqual([server.stats().inFlight, server.stats().queued], [0, 0]);
  });

  it("a more critical call replaces another one in a full queue, and runs first", {
    needs: ["criticality"],
  }, async (world) => {
    const order: string[] = [];
    const gate = deferred();
    const options = { maxConcurrentCalls: 1, maxQueuedCalls: 2, maxQueueWaitMs: 5000 };
    const server = world.server(options).handle(Flow, {
      async hold(_: unknown, { criticality }: { criticality: number }) {
        order.push(String(criticality));
        await gate.promise;
        return {};
      },
    } as never);
    const client = world.client(await world.listen(server), { retry: { budget: { ratio: 0, perSecond: 0 } } });
    const call = (criticality: "sheddable" | "default" | "critical"): Promise<string> =>
      client.call(Flow.methods.hold, {}, { criticality }).then(
        () => "done",
        (error: { code: string }) => error.code,
      );
    const calls = [call("default")];
    await world.until(() => server.stats().inFlight === 1);
    calls.push(call("sheddable"), call("default"));
    await world.until(() => server.stats().queued === 2);
    calls.push(call("critical"));
    await world.until(() => server.stats().calls.refused > 0);
    gate.resolve();
    assert.deepEqual(await world.run(Promise.all(calls)), ["done", "resource_exhausted", "done", "done"]);
    assert.deepEqual(order, ["1", "2", "1"]);
  });

  it("the number of calls that wait in a client is limited", { needs: ["room"] }, async (world) => {
    const server = world.server().handle(Flow, { hold: () => ({}) } as never);
    const address = await world.listen(server);
    const client = world.client(address, { connection: { maxWaitingCalls: 5 }, limits: { maxStreams: 1 } });
    const calls = Array.from({ length: 20 }, () =>
      client.call(Flow.methods.hold, {}).then(
        () => "done",
        (error: { code: string }) => error.code,
      ),
    );
    const ends = await world.run(Promise.all(calls));
    assert.deepEqual(
      [ends.filter((end) => end === "done").length, ends.filter((end) => end === "resource_exhausted").length],
      [6, 14],
    );
  });

  it("calls that wait for the slots of cancelled calls are sent when the server has ended these", {
    needs: ["room"],
  }, async (world) => {
    const server = world.server().handle(Flow, {
      hold: (_: unknown, { signal }: { signal: AbortSignal }) =>
        server.stats().calls.started > 2
          ? {}
          : new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason as Error))),
    } as never);
    const client = world.client(await world.listen(server), { limits: { maxStreams: 2 } });
    const controller = new AbortController();
    const held = [1, 2].map(() => failure(client.call(Flow.methods.hold, {}, { signal: controller.signal })));
    await world.until(() => server.stats().inFlight === 2);
    controller.abort();
    const waiting = [1, 2, 3, 4].map(() => client.call(Flow.methods.hold, {}));
    assert.equal(client.stats().waiting, 4);
    await world.run(Promise.all([...held, ...waiting]));
    assert.equal(client.stats().waiting, 0);
  });

  it("long messages are accepted up to the memory limit, further ones are refused, and none waits for another", {
    needs: ["large messages"],
  }, async (world) => {
    const server = world
      .server({ limits: { maxReassemblyBytes: 1024 * 1024 } })
      .handle(Flow, { take: ({ chunk }: { chunk: Uint8Array }) => ({ bytes: chunk.length }) } as never);
    const client = world.client(await world.listen(server));
    const chunk = new Uint8Array(200 * 1024);
    const calls = Array.from({ length: 40 }, () =>
      client.call(Flow.methods.take, { chunk }).then(
        ({ bytes: size }) => size,
        (error: { code: string }) => error.code,
      ),
    );
    const ends = await world.run(Promise.all(calls));
    const served = ends.filter((end) => end === chunk.length).length;
    const refused = ends.filter((end) => end === "resource_exhausted").length;
    assert.equal(served + refused, 40, String(ends));
    assert.ok(served >= 5, `${served} served`);
    assert.deepEqual(await world.run(client.call(Flow.methods.take, { chunk })), { bytes: chunk.length });
  });

  it("of a thousand offered messages of 4 MiB, those that fit into maxReassemblyBytes are received, and the others wait", {
    needs: ["room"],
  }, async (world) => {
    // The fourth message is granted below the limit, and then exceeds it.
    const limits = { maxReassemblyBytes: 15 * 1024 * 1024 };
    const server = world
      .server({ limits })
      .handle(Flow, { length: (text: string) => text.length, hold: () => ({}) } as never);
    const address = await world.listen(server);
    const stranger = await world.stranger(address);
    const answers = (type: number): number =>
      framesOf(stranger.received()).filter((answer) => answer.type === type).length;
    const [sizeBytes, chunkBytes] = [4 * 1024 * 1024, 65_536];
    // A text in CBOR: its head of 5 bytes, then its characters.
    const message = Buffer.concat([Buffer.of(0x7a), u32le(sizeBytes - 5).reverse(), Buffer.alloc(sizeBytes - 5, 0x61)]);
    stranger.send(clientPreface, bindAny(0, "laws.Flow", "length"));
    for (let slot = 0; slot < 1000; slot++) stranger.send(frame(0x01, slot, [0, 0x23], u32le(sizeBytes)));
    const grant = 0x14;
    await world.until(() => answers(grant) >= 4);
    const client = world.client(address);
    assert.deepEqual(await world.run(client.call(Flow.methods.hold, {})), {});
    assert.equal(answers(grant), 4);
    // None of the four waits for another: their parts come in turns, and each is answered.
    for (let at = 0; at < sizeBytes; at += chunkBytes) {
      for (let slot = 0; slot < 4; slot++) stranger.send(frame(0x09, slot, message.subarray(at, at + chunkBytes)));
    }
    const reply = 0x04;
    await world.until(() => answers(reply) === 4);
    assert.equal(stranger.ended(), false);
  });

  it("a reply above the size limit fails only its own call", { needs: ["streams"] }, async (world) => {
    const server = world.server().handle(Flow, {
      *produce() {
        yield { chunk: new Uint8Array(5 * 1024 * 1024) };
      },
      hold: () => ({}),
    } as never);
    const client = world.client(await world.listen(server));
    const error = await world.run(failure(client.call(Flow.methods.produce, { count: 1 }).next()));
    assert.ok(["resource_exhausted", "internal"].includes(error.code), error.code);
    assert.deepEqual(await world.run(client.call(Flow.methods.hold, {})), {});
  });
};
