// The rules of `subscription: true` that do not depend on the protocol. The others are in guarantees/subscriptions.ts.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import {
  afterCall,
  bidi,
  channel,
  checked,
  type Code,
  type Context,
  createServer,
  forward,
  type IdentifyRequest,
  type ResumeOptions,
  resumeStream,
  RpcError,
  type ServerOptions,
  serverStream,
  service,
  string,
  struct,
} from "pipit";
import { z } from "zod";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { News, NewsFeed, subscribe } from "../../../packages/conformance/test/support/news-feed.ts";
import { deferred, failure } from "../../../packages/conformance/test/support/outcome.ts";
import { type MakeWorld, type World, worlds } from "../../../packages/conformance/test/support/world.ts";

const Text = struct({ text: string });
const empty = { text: "" };
const minuteMs = 60_000;
const dayMs = 86_400_000;
const expiringIn = (ms: number) => ({ identify: () => ({ id: "ada", expiresAtMs: Date.now() + ms }) });

function worldFor(t: TestContext): World {
  const world = (worlds["memory"] as MakeWorld)();
  t.after(() => world.end());
  return world;
}

async function start(t: TestContext, options: ServerOptions = {}, handlers: object = {}) {
  const world = worldFor(t);
  const feed = new NewsFeed();
  const server = world.server(options).handle(News, { ...feed.handlers, ...handlers });
  const address = await world.listen(server);
  const connect = () => world.client(address, { retry: { maxAttempts: 1 } }).service(Probe);
  return { world, feed, server, address, connect, probe: connect() };
}

async function startWithGateway(t: TestContext, options: { gateway?: ServerOptions; backend?: ServerOptions }) {
  const { world, feed, address } = await start(t, options.backend);
  const gateway = world.server(options.gateway).handle(News, forward(world.client(address), News));
  return { world, feed, probe: world.client(await world.listen(gateway)).service(Probe) };
}

/** Lets the wall clock follow the world's, and returns a function that makes it jump. */
function mockWallClock(t: TestContext, { clock }: World): (ms: number) => void {
  let offsetMs = Date.now();
  t.mock.method(Date, "now", () => offsetMs + clock.now());
  return (ms) => (offsetMs += ms);
}

test("a subscription ends within a minute after the wall clock jumps past its expiry", async (t) => {
  const { world, probe } = await start(t, expiringIn(dayMs));
  const jump = mockWallClock(t, world);
  const ada = subscribe(probe.items);
  await world.pass(minuteMs);
  jump(dayMs / 2);
  await world.pass(minuteMs + 1);
  const before = ada.error;
  jump(dayMs / 2);
  await world.pass(minuteMs);
  assert.deepEqual([before, ada.error?.serverMessage], [undefined, "The subscription must be authenticated again"]);
});

test("a subscription ends on time, also if the wall clock jumps back", async (t) => {
  const { world, probe } = await start(t, expiringIn(100_000));
  const jump = mockWallClock(t, world);
  const ada = subscribe(probe.items);
  await world.pass(1000);
  jump(-dayMs);
  await world.pass(98_990);
  const before = ada.error;
  await world.pass(20);
  assert.deepEqual([before, ada.error?.code], [undefined, "unavailable"]);
});

test("a cancelled subscription stops checking its expiry", async (t) => {
  const { world, probe } = await start(t, expiringIn(dayMs));
  const after = t.mock.method(world.clock, "after");
  const checks = () => after.mock.calls.filter(({ arguments: [delayMs] }) => delayMs === 30_000).length;
  const ada = subscribe(probe.items);
  await world.pass(45_000);
  const before = checks();
  ada.cancel();
  await world.pass(2 * minuteMs);
  assert.deepEqual([before, checks()], [2, 2]);
});

test("an expiresAtMs that is not a time is reported, and fails every call", async (t) => {
  for (const expiresAtMs of [Date.now() / 1000, 60_000, 0, Number.NaN, new Date(), String(Date.now())]) {
    const errors: unknown[] = [];
    const onError = (error: unknown) => errors.push(error);
    const { world, feed, probe } = await start(t, { identify: () => ({ id: "ada", expiresAtMs }), onError });
    assert.equal((await world.run(failure(probe.plain(empty)))).code, "internal");
    assert.deepEqual([(await world.run(failure(probe.items(empty).next()))).code, feed.started], ["unavailable", 0]);
    assert.match(String(errors), /expected expiresAtMs to be a number of milliseconds/);
  }
});

test("a user without an expiry stays subscribed", async (t) => {
  for (const expiresAtMs of [undefined, null, Number.POSITIVE_INFINITY]) {
    const { world, feed, probe } = await start(t, { identify: () => ({ id: "ada", expiresAtMs }) });
    subscribe(probe.items);
    await world.pass(minuteMs);
    assert.equal(feed.open, 1);
  }
});

const denial = (code: Code) => () => Promise.reject(new RpcError(code, "No"));

/** What a repeated `identify` does, and whether that ends the subscription. */
const rechecks: Record<string, [later: () => unknown, isEnded: boolean]> = {
  "returns the same user": [() => ({ id: "ada" }), false],
  "returns no user": [() => undefined, true],
  "returns another user": [() => "bob", true],
  "returns an expired user": [() => ({ id: "ada", expiresAtMs: Date.now() - 1000 }), true],
  "denies the user": [denial("permission_denied"), true],
  "has an outage": [denial("unavailable"), false],
  "is rate limited": [denial("resource_exhausted"), false],
};

for (const [name, [later, isEnded]] of Object.entries(rechecks)) {
  test(`a subscription ${isEnded ? "ends" : "goes on"} if the repeated identify ${name}`, async (t) => {
    let asked = 0;
    const identify = () => (asked++ === 0 ? "ada" : (later() as string));
    const { world, feed, probe } = await start(t, { identify, onError() {} });
    const ada = subscribe(probe.items);
    await world.pass(2.5 * minuteMs);
    assert.deepEqual([feed.open, asked, ada.error?.code], isEnded ? [0, 2, "unavailable"] : [1, 3, undefined]);
    ada.cancel();
    await world.pass(20 * minuteMs);
    assert.equal(asked, isEnded ? 2 : 3);
  });
}

test("a logout ends a subscription although identify has failed and hung, and an outage is reported once", async (t) => {
  const outage = new Error("The session store is down");
  const fail = () => Promise.reject(outage);
  const steps = [() => "ada", fail, fail, () => new Promise<never>(() => undefined)];
  const errors: unknown[] = [];
  const { world, feed, probe } = await start(t, {
    identify: () => steps.shift()?.(),
    onError: (error) => errors.push(error),
  });
  subscribe(probe.items);
  await world.pass(10 * minuteMs);
  assert.deepEqual([feed.open, steps.length, errors], [1, 0, [outage]]);
  await world.pass(4 * minuteMs);
  assert.equal(feed.open, 0);
});

test("the repeated identify gets the metadata as it arrived", async (t) => {
  function identify({ metadata }: IdentifyRequest): string | undefined {
    const token = metadata.text("authorization");
    metadata.delete("authorization");
    return token;
  }
  const { world, feed, probe } = await start(t, { identify });
  subscribe(probe.items, "ada");
  await world.pass(3 * minuteMs);
  assert.equal(feed.open, 1);
});

test("identify is not repeated for a user with an expiry, an anonymous subscriber or another stream", async (t) => {
  for (const [user, contract] of [
    [{ id: "ada", expiresAtMs: Number.POSITIVE_INFINITY }, News],
    [{ id: "ada", expiresAtMs: Date.now() + dayMs }, News],
    [undefined, News],
    ["ada", Probe],
  ] as const) {
    const world = worldFor(t);
    const feed = new NewsFeed();
    const identify = t.mock.fn(() => user);
    const server = world.server({ identify, publicMethods: [News] }).handle(contract, feed.handlers);
    subscribe(world.client(await world.listen(server)).service(Probe).items);
    await world.pass(3 * minuteMs);
    assert.deepEqual([feed.open, identify.mock.callCount()], [1, 1]);
  }
});

test("server.handle overrides the flag, which also holds with a validator, compression and an interceptor", async (t) => {
  const world = worldFor(t);
  const Request = checked(Text, z.object({ text: z.string() }));
  const cases = [
    { inContract: undefined, inHandle: undefined, code: undefined },
    { inContract: true, inHandle: undefined, code: "unavailable" },
    { inContract: undefined, inHandle: true, code: "unavailable" },
    { inContract: true, inHandle: false, code: undefined },
  ];
  for (const { inContract, inHandle, code } of cases) {
    const contract = service(Probe.name, { items: serverStream(Request, Text, { subscription: inContract }) });
    const { items } = new NewsFeed().handlers;
    const server = world.server().use((request, next) => next(request));
    server.handle(contract, { items }, { compress: true, methods: { items: { subscription: inHandle } } });
    const ada = subscribe(world.client(await world.listen(server)).service(Probe).items);
    await world.pass(100);
    // Only a subscription ends as soon as its server drains.
    void server.drain();
    await world.pass(100);
    assert.equal(ada.error?.code, code);
  }
});

test("a gateway frees its own slots, and ends the backend's streams when its user expires", async (t) => {
  const gateway = { ...expiringIn(10 * minuteMs), maxConcurrentCalls: 1 };
  const { world, feed, probe } = await startWithGateway(t, { gateway });
  const subscribers = [subscribe(probe.items), subscribe(probe.items)];
  await world.until(() => feed.open === 2);
  await world.run(probe.plain(empty));
  await world.pass(10 * minuteMs + 10);
  assert.deepEqual([feed.open, ...subscribers.map(({ error }) => error?.code)], [0, "unavailable", "unavailable"]);
});

test("a gateway neither retries nor reports a safe subscription that expires in its backend", async (t) => {
  const errors: unknown[] = [];
  const gateway = { onError: (error: unknown) => errors.push(error) };
  const { world, feed, probe } = await startWithGateway(t, { gateway, backend: expiringIn(minuteMs) });
  const ada = subscribe(probe.items);
  await world.pass(minuteMs + 5000);
  assert.deepEqual([ada.error?.code, feed.started, errors], ["unavailable", 1, []]);
  // Otherwise the caller would count the expiry against the gateway.
  assert.deepEqual([ada.error?.retryAfterMs, ada.error?.handled], [0, "yes"]);
});

test("one connection cannot take all of maxSubscriptions", async (t) => {
  const { world, feed, probe, connect } = await start(t, { maxSubscriptions: 40 });
  const greedy = Array.from({ length: 40 }, () => subscribe(probe.items));
  await world.pass(100);
  assert.equal(greedy.at(-1)?.error?.code, "resource_exhausted");
  const before = feed.open;
  subscribe(connect().items);
  await world.pass(100);
  assert.equal(feed.open, before + 1);
});

test("a connection regains its share of maxSubscriptions when its subscriptions end", async (t) => {
  const { world, feed, probe } = await start(t, { maxSubscriptions: 40 });
  const shares: number[] = [];
  for (let round = 0; round < 5; round++) {
    const subscribers = Array.from({ length: 40 }, () => subscribe(probe.items));
    await world.pass(100);
    shares.push(feed.open);
    for (const subscriber of subscribers) subscriber.cancel();
    await world.until(() => feed.open === 0);
  }
  assert.deepEqual(shares, [38, 38, 38, 38, 38]);
});

test("a subscription that times out between its retries names the limit that rejected it", async (t) => {
  const { world, feed, probe, address } = await start(t, { maxSubscriptions: 1 });
  subscribe(probe.items);
  await world.until(() => feed.open === 1);
  const { code, message } = await world.run(failure(world.client(address).service(Probe).items(empty).next()));
  assert.equal(code, "deadline_exceeded");
  assert.match(message, /^Timed out before a server accepted the stream.*\(maxSubscriptions\)/);
});

test("a declared rate-limit error ends resumeStream, unless shouldRestart accepts it", async (t) => {
  const world = worldFor(t);
  const Limited = service("test.Limited", {
    items: serverStream(Text, Text, { subscription: true, errors: { quota: Text } }),
  });
  let calls = 0;
  const server = world.server().handle(Limited, {
    async *items() {
      if (++calls <= 2)
        throw new RpcError("resource_exhausted", "Slow down", { error: "quota", data: empty, retryAfterMs: 100 });
      yield empty;
    },
  });
  const { items } = world.client(await world.listen(server)).service(Limited);
  const first = (options: ResumeOptions) =>
    world.run(resumeStream(items, () => empty, { ...options, clock: world.clock }).next());
  await assert.rejects(first({}), { error: "quota" });
  const { value } = await first({ shouldRestart: ({ error }) => error === "quota" });
  assert.deepEqual([value, calls], [empty, 3]);
});

test("a shutdown starts no subscription that is queued or waits for identify", async (t) => {
  const user = deferred<string>();
  const { world, feed, server, probe } = await start(t, { maxConcurrentCalls: 1, identify: () => user.promise });
  const subscribers = Array.from({ length: 20 }, () => subscribe(probe.items));
  await world.until(() => server.stats().queued === 19);
  const closed = server.close({ graceMs: dayMs });
  await world.until(() => subscribers.every(({ error }) => error?.code === "unavailable"));
  user.resolve("ada");
  await world.run(closed);
  assert.deepEqual([feed.started, server.stats().inFlight, server.stats().queued], [0, 0, 0]);
});

test("handlers that ignore their signal stay bounded, and delay a shutdown by only 2 s", async (t) => {
  async function* items() {
    yield* channel<never>();
  }
  const { world, server, probe } = await start(t, { maxSubscriptions: 2 }, { items });
  const [leaving, staying] = [subscribe(probe.items), subscribe(probe.items)];
  await world.until(() => server.stats().inFlight === 2);
  leaving.cancel();
  await world.run(probe.plain(empty));
  assert.equal((await world.run(failure(probe.items(empty).next()))).code, "resource_exhausted");
  const closed = server.close({ graceMs: dayMs });
  await world.pass(10);
  assert.deepEqual([staying.error?.code, server.stats().state], ["unavailable", "draining"]);
  await world.pass(2000);
  assert.equal(server.stats().state, "closed");
  await world.run(closed);
});

test("a closed server stops waiting for handlers that ignore their signal", async (t) => {
  async function* items() {
    yield* channel<never>();
  }
  for (const graceMs of [0, 100]) {
    const { world, server, probe } = await start(t, {}, { items });
    subscribe(probe.items);
    await world.until(() => server.stats().inFlight === 1);
    await world.run(server.close({ graceMs }));
    // The timer of a pending drain would keep the process alive.
    const onDrained = t.mock.fn();
    void server.drain().then(onDrained);
    await world.pass(10);
    assert.equal(onDrained.mock.callCount(), 1);
  }
});

test("close waits for a subscription's finally and afterCall", async (t) => {
  const done: string[] = [];
  async function finish(step: string): Promise<void> {
    await new Promise<void>((resolve) => world.clock.after(500, resolve));
    done.push(step);
  }
  async function* items(_: unknown, context: Context) {
    afterCall(context, () => finish("afterCall"));
    try {
      yield* channel<never>({ signal: context.signal });
    } finally {
      await finish("finally");
    }
  }
  const { world, server, probe } = await start(t, {}, { items });
  subscribe(probe.items);
  await world.until(() => server.stats().inFlight === 1);
  await world.run(server.close({ graceMs: dayMs }));
  assert.deepEqual(done, ["finally", "afterCall"]);
});

test("invalid options throw, and register no handler", () => {
  assert.throws(() => bidi(Text, Text, { subscription: true }), /subscription: expected a server stream, got bidi/);
  assert.throws(() => serverStream(Text, Text, { subscription: "yes" as never }), /expected true or false/);
  assert.throws(() => createServer({ maxSubscriptions: 0 }), /maxSubscriptions/);
  const server = createServer();
  const { handlers } = new NewsFeed();
  assert.throws(() => server.handle(News, handlers, { methods: { plain: { subscription: true } } }), /got unary/);
  assert.doesNotThrow(() => server.handle(News, handlers));
});
