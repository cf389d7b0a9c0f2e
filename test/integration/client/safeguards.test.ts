// What the client's safeguards do, and leave alone, on one hop. `test/stress/incidents` tests them in graphs of services.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  type CallOptions,
  type ClientOptions,
  type Context,
  createClient,
  createServer,
  RpcError,
  service,
  string,
  unary,
} from "pipit";
import { ringHash, roundRobin } from "pipit/balancer";
import { memoryRegistry } from "pipit/registry";
import { createTransport, fakeClock, seededRandom, simulatedNetwork } from "pipit/testing";
import { sampleOf } from "../../../tooling/sample.ts";

const Stock = service("safeguards.Stock", {
  find: unary(string, string, { idempotency: "safe", errors: { soldOut: string } }),
});

type Handler = (item: string, context: Context) => string | Promise<string>;

function createFleet(t: TestContext) {
  const clock = fakeClock();
  const network = simulatedNetwork({ clock, latencyMs: 1 });
  const ends: { close(options: { graceMs: number }): Promise<void> }[] = [];
  t.after(() => clock.runUntil(Promise.all(ends.map((end) => end.close({ graceMs: 0 })))));
  return {
    clock,
    network,
    answerAfter: (ms: number, text: string) => new Promise<string>((resolve) => clock.after(ms, () => resolve(text))),
    async serve(name: string, find: Handler) {
      const server = createServer({ clock, onError: () => undefined }).handle(Stock, { find });
      await server.listen({ port: 1, transport: createTransport(network.host(name)) });
      ends.push(server);
      return server;
    },
    connect(names: readonly string[], options: Partial<ClientOptions> = {}) {
      const transport = createTransport(network.host("client"));
      const target = names.map((name) => `${name}:1`);
      const client = createClient({ target, transport, clock, random: seededRandom(1), ...options });
      ends.push(client);
      const find = (call?: CallOptions) =>
        client
          .service(Stock)
          .find("tea", call)
          .catch((error: RpcError) => error.code);
      return {
        find,
        ejected: () => client.stats().services?.[0]?.endpoints.flatMap((one) => (one.ejection ? [one.address] : [])),
        /** Starts a call every 50 ms, and returns the replies or error codes. */
        async send(count: number, optionsOf?: (index: number) => CallOptions) {
          const calls = [];
          for (let index = 0; index < count; index++, await clock.advance(50)) calls.push(find(optionsOf?.(index)));
          return clock.runUntil(Promise.all(calls));
        },
      };
    },
  };
}

const countOf = (replies: readonly string[], wanted: string) => replies.filter((reply) => reply === wanted).length;

const quickErrors = [
  [new RpcError("unknown", "unknown"), ["a:1"]],
  [new RpcError("data_loss", "data_loss"), ["a:1"]],
  [new RpcError("unauthenticated", "unauthenticated"), []],
  [new RpcError("not_found", "not_found"), []],
  [new RpcError("unknown", "a declared error", { error: "soldOut", data: "" }), []],
] as const;

for (const [error, ejected] of sampleOf(quickErrors)) {
  test(`a server that answers ${error.message} at once attracts no calls, and keeps its shard`, async (t) => {
    const { answerAfter, connect, serve } = createFleet(t);
    await serve("a", () => Promise.reject(error));
    for (const name of ["b", "c"]) await serve(name, () => answerAfter(100, "ok"));
    const client = connect(["a", "b", "c"]);
    assert.ok(countOf(await client.send(400), "ok") >= 375);
    assert.deepEqual(client.ejected(), ejected);
    const sharded = connect(["a", "b", "c"], { balancer: ringHash });
    assert.ok(countOf(await sharded.send(100, (index) => ({ hashKey: `${index}` })), error.code) >= 20);
    assert.deepEqual(sharded.ejected(), []);
  });
}

test("errors that all servers give do not send calls to a slow server", async (t) => {
  const { answerAfter, connect, serve } = createFleet(t);
  let slowCount = 0;
  const notFound = () => Promise.reject(new RpcError("not_found", "No such item"));
  await serve("a", notFound);
  await serve("b", () => (slowCount++, answerAfter(200, "").then(notFound)));
  await connect(["a", "b"]).send(600);
  assert.ok(slowCount < 30, `${slowCount} of 600 calls`);
});

for (const percent of [2, 10, 30]) {
  test(`expired tokens in ${percent} % of the calls do not send the others to distant servers`, async (t) => {
    const { answerAfter, connect, serve } = createFleet(t);
    const random = seededRandom(2);
    for (const [name, ms] of Object.entries({ a: 20, b: 20, c: 150, d: 150 })) {
      await serve(name, async () => {
        const reply = await answerAfter(ms, ms > 20 ? "far" : "near");
        if (random.u32() % 100 < percent) throw new RpcError("unauthenticated", "The token has expired");
        return reply;
      });
    }
    const farCount = countOf(await connect(["a", "b", "c", "d"]).send(1_000), "far");
    assert.ok(farCount < 50, `${farCount} of 1,000 calls`);
  });
}

for (const others of ["unreachable", "not serving"]) {
  test(`a shared failure ejects nobody while half of the servers are ${others}`, async (t) => {
    const { connect, serve } = createFleet(t);
    const registry = memoryRegistry();
    let isDown = false;
    for (const [host, isUp] of Object.entries({ a: true, b: true, c: false, d: false })) {
      if (isUp) await serve(host, () => (isDown ? Promise.reject(new Error("No database")) : "ok"));
      const serving = isUp || others === "unreachable";
      await registry.register({ service: Stock.name, id: host, host, port: 1, serving });
    }
    const client = connect([], { target: { registry } });
    assert.equal(countOf(await client.send(40), "ok"), 40);
    isDown = true;
    assert.equal(countOf(await client.send(60), "internal"), 60);
    assert.deepEqual(client.ejected(), []);
  });
}

test("no call is risked on an ejected server because a method is always slow", async (t) => {
  const { answerAfter, connect, serve } = createFleet(t);
  await serve("a", () => Promise.reject(new Error("A bug")));
  await serve("b", () => answerAfter(300, "ok"));
  const replies = await connect(["a", "b"], { balancer: roundRobin }).send(400, () => ({ timeoutMs: 1_000 }));
  assert.equal(countOf(replies, "internal"), 5);
});

test("an ejected server that is taken out of rotation gets no trial call", async (t) => {
  const { connect, serve } = createFleet(t);
  const registry = memoryRegistry();
  let broken = "a";
  const start = async (host: string) => {
    await serve(host, () => (host === broken ? Promise.reject(new Error("A bug")) : host));
    return registry.register({ service: Stock.name, id: host, host, port: 1 });
  };
  const [lease] = [await start("a"), await start("b")];
  const client = connect([], { target: { registry }, balancer: roundRobin });
  await client.send(40);
  assert.deepEqual(client.ejected(), ["a:1"]);
  await lease.setServing(false);
  broken = "b";
  assert.equal(countOf(await client.send(100), "internal"), 100);
});

for (const breaker of [undefined, { failures: 5 }, { openMs: 30_000 }]) {
  test(`an ejection ends early when the others struggle, unless set explicitly: ${JSON.stringify(breaker)}`, async (t) => {
    const { answerAfter, connect, serve } = createFleet(t);
    let [isBroken, delayMs] = [true, 10];
    await serve("a", () => (isBroken ? Promise.reject(new Error("A bug")) : "a"));
    await serve("b", () => answerAfter(delayMs, "b"));
    const client = connect(["a", "b"], { balancer: roundRobin, breaker });
    assert.equal(countOf(await client.send(100), "internal"), 5, "no call is risked while the other copes");
    delayMs = 3_000;
    assert.ok(countOf(await client.send(100), "internal") <= 3, "trials are rare");
    assert.deepEqual(client.ejected(), ["a:1"]);
    isBroken = false;
    await client.send(160);
    assert.deepEqual(client.ejected(), breaker === undefined ? [] : ["a:1"]);
  });
}

test("a server is not ejected for the calls that it took over from an ejected server", async (t) => {
  const { answerAfter, connect, serve } = createFleet(t);
  let [isBroken, delayMs] = [true, 10];
  await serve("a", () => (isBroken ? Promise.reject(new Error("A bug")) : ((delayMs = 1_500), "a")));
  await serve("b", () => answerAfter(delayMs, "b"));
  const client = connect(["a", "b"], { balancer: roundRobin });
  await client.send(40);
  assert.deepEqual(client.ejected(), ["a:1"]);
  // Until a is back, b is overloaded. The calls of that time go on to time out while a answers.
  [isBroken, delayMs] = [false, 3_000];
  assert.ok(countOf(await client.send(120, () => ({ timeoutMs: 2_000 })), "deadline_exceeded") >= 40);
  assert.deepEqual(client.ejected(), []);
});

test("two servers that fail every other call are avoided, even if the balancer draws both", async (t) => {
  const { answerAfter, connect, serve } = createFleet(t);
  for (const name of ["a", "b"]) {
    let count = 0;
    await serve(name, () => (count++ % 2 === 0 ? Promise.reject(new Error("A bug")) : answerAfter(20, "ok")));
  }
  await serve("c", () => answerAfter(20, "ok"));
  const failures = countOf(await connect(["a", "b", "c"]).send(600), "internal");
  assert.ok(failures < 30, `${failures} of 600 calls`);
});

test("a nested call stops waiting for a lost server in time for its handler to answer", async (t) => {
  const { clock, connect, serve } = createFleet(t);
  const stopped = await serve("ads", () => "an ad");
  const [ads, page] = [connect(["ads"]), connect(["page"])];
  let options: CallOptions = {};
  await serve("page", async () => `page with ${await ads.find(options)}`);
  await clock.runUntil(page.find());
  await clock.runUntil(stopped.close({ graceMs: 0 }));
  const timed = async (call: Promise<string>, startMs = clock.now()) => [
    await clock.runUntil(call),
    Math.round((clock.now() - startMs) / 100) * 100,
  ];
  assert.deepEqual(await timed(page.find({ timeoutMs: 4_000 })), ["page with unavailable", 3_600]);
  assert.deepEqual(await timed(ads.find({ timeoutMs: 4_000 })), ["unavailable", 4_000]);
  options = { timeoutMs: 2_000 };
  assert.deepEqual(await timed(page.find()), ["page with unavailable", 2_000]);
  options = { waitForReady: true };
  assert.deepEqual(await timed(page.find({ timeoutMs: 4_000 })), ["deadline_exceeded", 4_000]);
  options = {};
  clock.after(8_000, () => void serve("ads", () => "a new ad"));
  assert.equal(await clock.runUntil(page.find()), "page with a new ad");
});

for (const isNested of [false, true]) {
  test(`safe calls survive two servers that go silent together${isNested ? ", inside a handler" : ""}`, async (t) => {
    const { answerAfter, clock, connect, network, serve } = createFleet(t);
    for (const [name, ms] of Object.entries({ a: 1, b: 1, c: 40, d: 40 }))
      await serve(name, () => answerAfter(ms, "ok"));
    const client = connect(["a", "b", "c", "d"]);
    await serve("page", async () => (await Promise.all([client.find(), client.find()]))[1]);
    for (const name of ["a", "b"]) clock.after(2_000, () => network.host(name).vanish());
    assert.equal(countOf(await (isNested ? connect(["page"]) : client).send(200), "ok"), 200);
  });
}
