import assert from "node:assert/strict";
import { test } from "node:test";
import { createTransport } from "@pipit/protocol";
import { seededRandom, simulatedNetwork, virtualClock } from "@pipit/simulation";
import {
  bytes,
  type Context,
  createClient,
  createServer,
  type Lease,
  memoryRegistry,
  memoryReplyStore,
  type RpcError,
  serverStream,
  service,
  struct,
  unary,
} from "pipit";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { deferred, failure } from "../../../packages/conformance/test/support/outcome.ts";

/* What errors say about whether the handler ran (`handled`), in cases where this is easy to get wrong. */

function scene() {
  const clock = virtualClock();
  const network = simulatedNetwork({ clock, random: seededRandom(7), latencyMs: 5 });
  const transports = { near: createTransport(network.host("near")), far: createTransport(network.host("far")) };
  return { clock, network, ...transports };
}

test('a call that fails because an item is too large for the client has handled "yes"', async () => {
  const { clock, near, far } = scene();
  const Big = service("test.Big", { items: serverStream(struct({}), bytes) });
  const server = createServer({ clock }).handle(Big, {
    *items() {
      yield new Uint8Array(200_000);
    },
  });
  const { port } = await clock.runUntil(server.listen({ transport: far }));
  const limits = { maxReassemblyBytes: 100_000 };
  const client = createClient({ target: `far:${port}`, transport: near, clock, limits });
  const error = await clock.runUntil(failure(client.service(Big).items({}).next()));
  assert.deepEqual([error.code, error.handled], ["resource_exhausted", "yes"]);
});

test('a stream of requests that was never sent has handled "no", however long its first request is', async () => {
  const { clock, near } = scene();
  const client = createClient({ target: "far:1", transport: near, clock });
  for (const size of [1, 100_000]) {
    const error = await clock.runUntil(failure(client.call(Probe.methods.sum, [{ text: "x".repeat(size) }])));
    assert.deepEqual([error.code, error.handled], ["unavailable", "no"]);
  }
});

test("an item that is too long for the server fails its call by that name, and not as an iterable that threw", async () => {
  const { clock, near, far } = scene();
  const server = createServer({ clock, limits: { maxMessageBytes: 100_000 } });
  server.handle(Probe, { sum: () => new Promise(() => undefined), plain: (request: object) => request } as never);
  const { port } = await clock.runUntil(server.listen({ transport: far }));
  const client = createClient({ target: `far:${port}`, transport: near, clock });
  await clock.runUntil(client.call(Probe.methods.plain, { text: "" }));
  const error = await clock.runUntil(failure(client.call(Probe.methods.sum, [{ text: "x".repeat(200_000) }])));
  assert.equal(error.code, "resource_exhausted");
  assert.match(error.message, /^Message of \d+ bytes: the server accepts at most 100000\. /);
});

test("a safe call at a host that vanished goes on elsewhere within its 10 s, once the registry has given the host up", async () => {
  const { clock, network, near } = scene();
  const registry = memoryRegistry();
  const leases = new Map<string, Lease>();
  for (const id of ["one", "two"]) {
    const server = createServer({ clock }).handle(Probe, { safe: () => answer(id) } as never);
    const { port } = await clock.runUntil(server.listen({ transport: createTransport(network.host(id)) }));
    leases.set(id, await registry.register({ id, service: Probe.name, host: id, port }));
  }
  const asked = deferred<string>();
  const answer = async (id: string): Promise<{ text: string }> => {
    asked.resolve(id);
    await new Promise<void>((resolve) => void clock.after(100, resolve));
    return { text: id };
  };
  const client = createClient({ target: { registry }, transport: near, clock });
  const call = client.call(Probe.methods.safe, { text: "" });
  const lost = await clock.runUntil(asked.promise);
  network.partition([lost], ["near"]);
  await clock.advance(3_000);
  await leases.get(lost)?.release();
  const startedMs = clock.now();
  assert.notEqual((await clock.runUntil(call)).text, lost);
  assert.ok(clock.now() - startedMs < 6_000, `after ${clock.now() - startedMs} ms`);
});

test('a call whose deadline passes while it connects may still run, and has handled "maybe"', async () => {
  const { clock, near, far } = scene();
  let ran = 0;
  const server = createServer({ clock }).handle(Probe, { plain: (request: object) => (ran++, request) } as never);
  const { port } = await clock.runUntil(server.listen({ transport: far }));
  const client = createClient({ target: `far:${port}`, transport: near, clock });
  const error = await clock.runUntil(failure(client.call(Probe.methods.plain, { text: "" }, { timeoutMs: 4 })));
  assert.deepEqual([error.code, error.handled], ["deadline_exceeded", "maybe"]);
  await clock.advance(100);
  assert.equal(ran, 1);
});

test("closing a server ends a once call whose connection was lost", async () => {
  const { clock, network, near, far } = scene();
  const Once = service("test.Once", { pay: unary(struct({}), struct({}), { idempotency: "once" }) });
  const [begun, aborted] = [deferred(), deferred<unknown>()];
  const server = createServer({ replyStore: memoryReplyStore({ clock }), clock }).handle(Once, {
    pay: (_, { signal }) =>
      new Promise<never>((_resolve, reject) => {
        signal.addEventListener("abort", () => (aborted.resolve(signal.reason), reject(signal.reason)));
        begun.resolve();
      }),
  });
  const { port } = await clock.runUntil(server.listen({ transport: far }));
  const client = createClient({ target: `far:${port}`, transport: near, clock, retries: false });
  const call = failure(client.service(Once).pay({}, { timeoutMs: 60_000 }));
  await clock.runUntil(begun.promise);
  network.links[0]?.reset();
  assert.equal((await clock.runUntil(call)).handled, "maybe");
  assert.equal(server.stats().inFlight, 1);
  await clock.runUntil(server.close({ graceMs: 0 }));
  assert.match(String(await clock.runUntil(aborted.promise)), /The server is closing/);
});

test("a retired connection closes although the server never ends a call that timed out", async () => {
  const { clock, network, near, far } = scene();
  const server = createServer({ clock }).handle(Probe, { plain: () => new Promise(() => undefined) } as never);
  const { port } = await clock.runUntil(server.listen({ transport: far }));
  // The connection is replaced while a call is open on it.
  const client = createClient({ target: `far:${port}`, transport: near, clock, connection: { maxAgeMs: 100 } });
  const call = failure(client.call(Probe.methods.plain, { text: "" }, { timeoutMs: 1000 }));
  await clock.advance(500);
  const [link] = network.links;
  link?.silence();
  assert.equal((await clock.runUntil(call)).code, "deadline_exceeded");
  await clock.advance(20_000);
  assert.equal(link?.clientStream.isClosed, true);
  await clock.runUntil(client.close());
  await clock.runUntil(server.close({ graceMs: 0 }));
});

test("a retired connection closes although the server never ends a call that was cancelled before the last reply", async () => {
  const { clock, network, near, far } = scene();
  const gate = deferred();
  const server = createServer({ clock }).handle(Probe, {
    plain: (request: object) => gate.promise.then(() => request),
    safe: () => new Promise(() => undefined),
  } as never);
  const { port } = await clock.runUntil(server.listen({ transport: far }));
  const client = createClient({ target: `far:${port}`, transport: near, clock, connection: { maxAgeMs: 100 } });
  const timeoutMs = 60_000;
  const caller = new AbortController();
  const answered = client.call(Probe.methods.plain, { text: "b" }, { timeoutMs });
  const cancelled = failure(client.call(Probe.methods.safe, { text: "a" }, { timeoutMs, signal: caller.signal }));
  await clock.advance(500);
  const [link] = network.links;
  // The server does not get the cancel, so its handler continues.
  link?.silence("toServer");
  caller.abort();
  assert.equal((await clock.runUntil(cancelled)).code, "cancelled");
  gate.resolve();
  assert.deepEqual(await clock.runUntil(answered), { text: "b" });
  await clock.advance(20_000);
  assert.equal(link?.clientStream.isClosed, true);
  await clock.runUntil(client.close());
  await clock.runUntil(server.close({ graceMs: 0 }));
});

for (const sharedReplyStore of [true, false]) {
  const title = sharedReplyStore
    ? "waits for any server if all share a reply store"
    : "fails if its own server has gone";
  test(`a once call that may have run, and cannot be sent again yet, ${title}`, async () => {
    const { clock, network, near, far } = scene();
    const gate = deferred();
    const begun = deferred();
    let ran = 0;
    const once = (request: object): Promise<object> => (ran++, begun.resolve(), gate.promise.then(() => request));
    const server = createServer({ replyStore: memoryReplyStore({ clock }), clock }).handle(Probe, { once } as never);
    const { port } = await clock.runUntil(server.listen({ transport: far }));
    const retry = { sharedReplyStore };
    const client = createClient({ target: `far:${port}`, transport: near, clock, retry });
    const options = { waitForReady: true, timeoutMs: 60_000 };
    const call = client.call(Probe.methods.once, { text: "a" }, options);
    const outcome = call.then(
      () => "answered",
      (error: RpcError) => error.handled,
    );
    await clock.runUntil(begun.promise);
    network.host("far").refuseConnections(true);
    network.links[0]?.reset();
    await clock.advance(1000);
    network.host("far").refuseConnections(false);
    gate.resolve();
    assert.equal(await clock.runUntil(outcome), sharedReplyStore ? "answered" : "maybe");
    assert.equal(ran, 1);
    await clock.runUntil(client.close());
    await clock.runUntil(server.close({ graceMs: 0 }));
  });
}

test("a draining server keeps a connection open until the handler of its one-way call has ended", async () => {
  const { clock, near, far } = scene();
  const [begun, gate, done] = [deferred(), deferred(), deferred<boolean>()];
  const server = createServer({ clock }).handle(Probe, {
    note: async (_: object, { signal }: Context) => {
      begun.resolve();
      await gate.promise;
      done.resolve(signal.aborted);
    },
  } as never);
  const { port } = await clock.runUntil(server.listen({ transport: far }));
  const client = createClient({ target: `far:${port}`, transport: near, clock });
  await clock.runUntil(client.call(Probe.methods.note, { text: "" }));
  await clock.runUntil(begun.promise);
  const closed = server.close({ graceMs: 60_000 });
  await clock.advance(5000);
  gate.resolve();
  assert.equal(await clock.runUntil(done.promise), false);
  await clock.runUntil(closed);
  await clock.runUntil(client.close());
});

test("a client keeps a retired connection open until the handler of its one-way call has ended", async () => {
  const { clock, network, near, far } = scene();
  const [begun, gate, done] = [deferred(), deferred(), deferred<boolean>()];
  const server = createServer({ clock }).handle(Probe, {
    note: async (_: object, { signal }: Context) => {
      begun.resolve();
      await gate.promise;
      done.resolve(signal.aborted);
    },
  } as never);
  const { port } = await clock.runUntil(server.listen({ transport: far }));
  const client = createClient({ target: `far:${port}`, transport: near, clock, connection: { maxAgeMs: 100 } });
  await clock.runUntil(client.call(Probe.methods.note, { text: "" }));
  await clock.runUntil(begun.promise);
  const [link] = network.links;
  await clock.advance(5000);
  assert.equal(client.stats().endpoints[0]?.connections, 0);
  gate.resolve();
  assert.equal(await clock.runUntil(done.promise), false);
  await clock.advance(100);
  assert.equal(link?.clientStream.isClosed, true);
  await clock.runUntil(client.close());
  await clock.runUntil(server.close());
});

test("a once call that waits in the server's queue does not run after the server has closed", async () => {
  const { clock, network, near, far } = scene();
  const begun = deferred();
  let ran = 0;
  const server = createServer({
    replyStore: memoryReplyStore({ clock }),
    clock,
    maxConcurrentCalls: 1,
    maxQueuedCalls: 2,
    maxQueueWaitMs: 10_000,
  });
  server.handle(Probe, {
    once: (_: object, { signal }: Context) =>
      new Promise((_resolve, reject) => {
        ran++;
        signal.addEventListener("abort", () => reject(signal.reason));
        begun.resolve();
      }),
  } as never);
  const { port } = await clock.runUntil(server.listen({ transport: far }));
  const client = createClient({ target: `far:${port}`, transport: near, clock, retries: false });
  const calls = [1, 2].map((text) =>
    failure(client.call(Probe.methods.once, { text: `${text}` }, { timeoutMs: 60_000 })),
  );
  await clock.runUntil(begun.promise);
  await clock.advance(100);
  assert.equal(server.stats().queued, 1);
  network.links[0]?.reset();
  await clock.runUntil(Promise.all(calls));
  await clock.runUntil(server.close({ graceMs: 0 }));
  await clock.advance(30_000);
  assert.equal(ran, 1);
  assert.deepEqual([server.stats().inFlight, server.stats().queued], [0, 0]);
});

test("66 calls with the same idempotency key all get the same reply", async () => {
  const { clock, near, far } = scene();
  const gate = deferred();
  let ran = 0;
  const once = (request: object): Promise<object> => (ran++, gate.promise.then(() => request));
  const server = createServer({ replyStore: memoryReplyStore({ clock }), clock }).handle(Probe, { once } as never);
  const { port } = await clock.runUntil(server.listen({ transport: far }));
  const client = createClient({ target: `far:${port}`, transport: near, clock });
  const options = { idempotencyKey: "k", timeoutMs: 60_000 };
  const calls = Array.from({ length: 66 }, () => client.call(Probe.methods.once, { text: "a" }, options));
  const all = Promise.all(calls);
  await clock.advance(100);
  gate.resolve();
  assert.equal(new Set((await clock.runUntil(all)).map(({ text }) => text)).size, 1);
  assert.equal(ran, 1);
  await clock.runUntil(client.close());
  await clock.runUntil(server.close({ graceMs: 0 }));
});

test("a connection's first message is limited by the server's limit, and not by the client's own", async () => {
  // The client has credit for the smaller messages before the server's preface, and none for the larger ones.
  for (const [clientBytes, serverBytes] of [
    [100_000, 300_000],
    [2_000_000, 3_000_000],
  ] as const) {
    const { clock, near, far } = scene();
    const server = createServer({ clock, limits: { maxMessageBytes: serverBytes } }).handle(Probe, {
      plain: () => ({ text: "ok" }),
      async sum(items: AsyncIterable<unknown>) {
        for await (const _ of items);
        return { text: "ok" };
      },
    } as never);
    const { port } = await clock.runUntil(server.listen({ transport: far }));
    const connect = () =>
      createClient({ target: `far:${port}`, transport: near, clock, limits: { maxMessageBytes: clientBytes } }).service(
        Probe,
      );
    const [fits, tooLong] = [{ text: "x".repeat(serverBytes - 100) }, { text: "x".repeat(serverBytes + 1) }];
    assert.deepEqual(await clock.runUntil(connect().plain(fits)), { text: "ok" });
    assert.deepEqual(await clock.runUntil(connect().sum([fits])), { text: "ok" });

    const probe = connect();
    const [error, next] = await clock.runUntil(Promise.all([failure(probe.plain(tooLong)), probe.plain(fits)]));
    assert.deepEqual([error.code, error.handled, next], ["resource_exhausted", "no", { text: "ok" }]);
    assert.match(error.message, new RegExp(`the server accepts at most ${serverBytes}\\. `));
    assert.equal((await clock.runUntil(failure(connect().sum([tooLong])))).code, "resource_exhausted");
  }
});
