// Runs in its own process: it emits SIGTERM.
// What `afterCall` does on any protocol. That it runs exactly once is in guarantees/after-call.ts.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import {
  afterCall,
  type Context,
  createServer,
  currentContext,
  databaseReplyStore,
  type InterceptorRequest,
  type Observer,
  type RpcError,
  service,
  shutdownOnSignals,
  string,
  unary,
} from "pipit";
import { createLocalClient, createLocals, httpHandler } from "pipit/http";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { memoryDatabase } from "../../../packages/conformance/test/support/memory-database.ts";
import { collect, deferred, failure, outcome } from "../../../packages/conformance/test/support/outcome.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { type MakeWorld, type World, worlds } from "../../../packages/conformance/test/support/world.ts";
import { mountable } from "../../../packages/conformance/test/support/mountable.ts";

const Shop = service("test.Shop", { get: unary(string, string) });
const Orders = service("test.Orders", { buy: unary(string, string, { idempotency: "once" }) });
const Billing = service("test.Billing", { record: unary(string, string) });

const never = (): Promise<never> => new Promise(() => undefined);
const sleep = (world: World, ms: number): Promise<void> => new Promise((resolve) => world.clock.after(ms, resolve));

/** Runs a test in memory, in virtual time. */
function it(name: string, body: (world: World) => Promise<void>): void {
  holdsEverywhere((define) => define(name, body), { memory: worlds["memory"] as MakeWorld });
}

/** A server whose handler gives `fn` to `afterCall`, and replies at once. */
async function startShop(world: World, fn: Parameters<typeof afterCall>[1], options = {}) {
  const errors: RpcError[] = [];
  const server = world.server({ onError: (error) => void errors.push(error as RpcError), ...options }).handle(Shop, {
    get(text, context) {
      afterCall(context, fn);
      return text;
    },
  });
  return { server, errors, shop: world.client(await world.listen(server)).service(Shop) };
}

// The function's context.

it("after a cancellation, nested calls have each user's token, trace, tag and criticality, and 10 s", async (world) => {
  const bills: unknown[][] = [];
  const billingServer = world.server().handle(Billing, {
    record(user, { metadata, traceparent, tracestate, tag, criticality, remainingMs }) {
      bills.push([user, metadata.text("authorization"), traceparent, tracestate, tag, criticality, remainingMs()]);
      return "";
    },
  });
  const token = new AsyncLocalStorage<string>();
  const metadata = (): Record<string, string> => ({ authorization: (currentContext() && token.getStore()) ?? "none" });
  const billing = world.client(await world.listen(billingServer), { credentials: { metadata } }).service(Billing);
  const server = world
    .server({ identify: (call) => call.metadata.text("authorization")?.replace("token of ", "") })
    .use((request, next) => token.run(request.metadata.text("authorization") ?? "", () => next(request)))
    .handle(Shop, {
      async get(text, context) {
        afterCall(context, () => billing.record(String((currentContext() as Context).user), { timeoutMs: 60_000 }));
        await once(context.signal, "abort");
        return text;
      },
    });
  const shop = world.client(await world.listen(server)).service(Shop);
  const traceOf = (user: string): string => `00-${(user === "ada" ? "a" : "b").repeat(32)}-0123456789abcdef-01`;
  const controller = new AbortController();
  const calls = ["ada", "bob"].map((user) => {
    const sent = { authorization: `token of ${user}`, traceparent: traceOf(user), tracestate: `shop=${user}` };
    return failure(shop.get("", { metadata: sent, tag: user, criticality: "sheddable", signal: controller.signal }));
  });
  await world.until(() => server.stats().inFlight === 2);
  controller.abort();
  await world.run(Promise.all(calls));
  await world.until(() => bills.length === 2);
  const expected = ["ada", "bob"].map((user) => [
    user,
    `token of ${user}`,
    traceOf(user),
    `shop=${user}`,
    user,
    0,
    10_000,
  ]);
  assert.deepEqual(bills, expected);
});

it("a function that is given in another user's call still has its own call's user", async (world) => {
  const user = new AsyncLocalStorage<string>();
  const waiting: (() => void)[] = [];
  const seen: unknown[] = [];
  const server = world
    .server()
    .use((request, next) => user.run(request.metadata.text("user") ?? "", () => next(request)))
    .handle(Shop, {
      get(text, context) {
        for (const wake of waiting.splice(0)) wake();
        if (text !== "wait") return text;
        return new Promise<string>((resolve) => {
          waiting.push(() => {
            afterCall(context, () => seen.push(user.getStore()));
            resolve(text);
          });
        });
      },
    });
  const shop = world.client(await world.listen(server)).service(Shop);
  const first = shop.get("wait", { metadata: { user: "ada" } });
  await world.until(() => waiting.length === 1);
  await world.run(Promise.all([first, shop.get("wake", { metadata: { user: "bob" } })]));
  assert.deepEqual(seen, ["ada"]);
});

test("the function runs after the commit, where context.transaction and transactionOf throw", async () => {
  const database = memoryDatabase();
  const events: string[] = [];
  const store = databaseReplyStore({
    ...database,
    transaction: (run, timeoutMs) =>
      Promise.resolve(database.transaction(run, timeoutMs)).finally(() => events.push("end")),
  });
  const errors: unknown[] = [];
  const server = createServer(mountable({ replyStore: store, onError: (error) => void errors.push(error) })).handle(
    Orders,
    {
      buy(item, context) {
        store.transactionOf(context);
        events.length = 0;
        afterCall(context, () => events.push("afterCall"));
        afterCall(context, () => context.transaction);
        afterCall(context, () => store.transactionOf(context));
        afterCall(context, () => (currentContext() as Context).transaction);
        return item;
      },
    },
  );
  await createLocalClient(Orders, httpHandler(server)).buy("tea");
  await server.close();
  assert.deepEqual([events[0], events.includes("afterCall")], ["end", true]);
  assert.equal(errors.length, 3);
  for (const error of errors) assert.match(String(error), /^TypeError: Cannot use the call's transaction in afterCall/);
});

// When it runs.

it("a function that is given after the end runs too, but not synchronously", async (world) => {
  const contexts: Context[] = [];
  const server = world.server().handle(Shop, { get: (text, context) => (contexts.push(context), text) });
  await world.run(world.client(await world.listen(server)).call(Shop.methods.get, ""));
  let runs = 0;
  afterCall(contexts[0] as Context, () => runs++);
  assert.equal(runs, 0);
  await world.run(server.close());
  assert.equal(runs, 1);
});

it("an interceptor's function runs for each duplicate of a once call, and the handler's only once", async (world) => {
  const ran: string[] = [];
  const server = world
    .server({ callerKey: () => "" })
    .use((request, next) => next({ ...request }))
    .use((request, next) => {
      afterCall(request, () => ran.push(request.replay === true ? "duplicate" : "first"));
      return next(request);
    })
    .handle(Orders, { buy: (item, context) => (afterCall(context, () => ran.push("handler")), item) });
  const { buy } = world.client(await world.listen(server)).service(Orders);
  for (let count = 0; count < 2; count++) await world.run(buy("tea", { idempotencyKey: "order" }));
  assert.deepEqual(ran, ["first", "handler", "duplicate"]);
});

it("an interceptor's function runs if the caller has left before the stream starts", async (world) => {
  const codes: unknown[] = [];
  const server = world
    .server()
    .use(async (request, next) => {
      await once(request.signal, "abort");
      afterCall(request, ({ code }) => codes.push(code));
      return next(request);
    })
    .handle(Probe, { items: () => [{ text: "" }] } as never);
  const controller = new AbortController();
  const client = world.client(await world.listen(server));
  const answer = collect(client.call(Probe.methods.items, { text: "" }, { signal: controller.signal }));
  await world.until(() => server.stats().inFlight === 1);
  controller.abort();
  await world.run(answer);
  await world.until(() => codes.length > 0);
  assert.deepEqual(codes, ["cancelled"]);
});

it("a function that an observer gives runs also for a call that is shed", async (world) => {
  const codes: unknown[] = [];
  const observer: Observer = {
    serverCall(context) {
      afterCall(context, ({ code }) => codes.push(code));
      return undefined;
    },
  };
  const server = world
    .server({ observer, maxConcurrentCalls: 1, maxQueuedCalls: 0 })
    .handle(Shop, { get: (text) => sleep(world, 100).then(() => text) });
  const { get } = world.client(await world.listen(server), { retries: false }).service(Shop);
  await world.run(Promise.all([outcome(get("")), outcome(get(""))]));
  assert.deepEqual([codes[0], codes.at(-1)], ["resource_exhausted", undefined]);
});

it("functions that hang delay no reply and hold no slot; after 10 s each is aborted and reported", async (world) => {
  const signals: AbortSignal[] = [];
  const hang = ({ signal }: { signal: AbortSignal }): Promise<never> => (signals.push(signal), never());
  const { server, shop, errors } = await startShop(world, hang, { maxConcurrentCalls: 1, maxQueuedCalls: 0 });
  for (let count = 0; count < 3; count++) assert.equal(await world.run(shop.get("tea")), "tea");
  await world.pass(9000);
  assert.deepEqual([server.stats().inFlight, errors.length, signals.some(({ aborted }) => aborted)], [0, 0, false]);
  await world.pass(1000);
  assert.deepEqual(
    errors.map(({ code }) => code),
    Array(3).fill("deadline_exceeded"),
  );
  assert.deepEqual(
    signals.map(({ reason }) => reason as unknown),
    errors,
  );
});

// Errors.

it("observers get the errors of afterCall with the id that onError gets, but not a cancelled handler's", async (world) => {
  const observed: string[] = [];
  const reported: string[] = [];
  const observer: Observer = {
    serverCall: () => ({
      onEnd: (_call, code) => void observed.push(`end ${code}`),
      onError: (error, id) => void observed.push(`${String(error)} ${id}`),
    }),
  };
  const server = world
    .server({ observer, onError: (error, { id }) => void reported.push(`${String(error)} ${id}`) })
    .handle(Shop, {
      async get(_, context) {
        await once(context.signal, "abort");
        afterCall(context, () => assert.fail("thrown"));
        afterCall(context, () => Promise.reject(new Error("rejected")));
        throw new Error("late");
      },
    });
  await world.run(failure(world.client(await world.listen(server)).call(Shop.methods.get, "", { timeoutMs: 100 })));
  await world.run(server.close());
  assert.match(reported.join(), /^Error: late \w{16},[^,]*thrown \w{16},Error: rejected \w{16}$/);
  assert.deepEqual(observed, ["end deadline_exceeded", ...reported.slice(1)]);
});

it("afterCall rejects a mock, a copy of a context, a client's request, and a value that is no function", async (world) => {
  const contexts: Context[] = [];
  const requests: InterceptorRequest[] = [];
  const server = world.server().handle(Shop, { get: (text, context) => (contexts.push(context), text) });
  const client = world
    .client(await world.listen(server))
    .use((request, next) => (requests.push(request), next(request)));
  await world.run(client.call(Shop.methods.get, ""));
  for (const other of [undefined, null, {}, { ...contexts[0] }, requests[0]]) {
    assert.throws(() => afterCall(other as never, never), /^TypeError: afterCall needs a handler's context/);
  }
  assert.throws(() => afterCall(contexts[0] as Context, never() as never), /^TypeError: afterCall needs a function/);
});

// Shutdown.

it("close() waits for a running function, and for one that it adds, but drain() does not", async (world) => {
  const events: string[] = [];
  const server = world.server().handle(Shop, {
    get(text, context) {
      afterCall(context, async () => {
        await sleep(world, 3000);
        afterCall(context, () => sleep(world, 3000).then(() => events.push("second")));
        events.push("first");
      });
      return text;
    },
  });
  await world.run(world.client(await world.listen(server)).call(Shop.methods.get, ""));
  await world.run(server.drain().then(() => events.push("drained")));
  await world.run(server.close({ graceMs: 100 }).then(() => events.push("closed")));
  assert.deepEqual(events, ["drained", "first", "second", "closed"]);
});

for (const [graceMs, waitsMs] of [
  [0, 0],
  [500, 10_500],
] as const) {
  it(`with graceMs ${graceMs}, close() gives up on a hanging handler after ${waitsMs} ms, and reports it`, async (world) => {
    const errors: unknown[] = [];
    const server = world.server({ onError: (error) => void errors.push(error) }).handle(Shop, {
      get: (_, context) => (afterCall(context, () => undefined), never()),
    });
    const call = failure(world.client(await world.listen(server)).call(Shop.methods.get, "", { timeoutMs: 60_000 }));
    await world.until(() => server.stats().inFlight === 1);
    const startMs = world.clock.now();
    await world.run(server.close({ graceMs }));
    assert.equal(world.clock.now() - startMs, waitsMs);
    assert.match(errors.join(), /^[^,]*closed before a function given to afterCall could start[^,]*$/);
    await world.run(call);
  });
}

it("with graceMs 0, close() reports a running function, and lets it run on", async (world) => {
  let hasEnded = false;
  const { server, shop, errors } = await startShop(world, () => sleep(world, 1000).then(() => (hasEnded = true)));
  await world.run(shop.get(""));
  await world.run(server.close({ graceMs: 0 }));
  assert.deepEqual([hasEnded, errors.length], [false, 1]);
  assert.match(String(errors[0]), /closed while a function given to afterCall was running/);
  await world.until(() => hasEnded);
});

it("shutdownOnSignals calls onClosed after the function has ended", async (world) => {
  const events: string[] = [];
  const { server, shop } = await startShop(world, () => sleep(world, 1000).then(() => events.push("billed")));
  await world.run(shop.get(""));
  shutdownOnSignals(server, { signals: ["SIGTERM"], clock: world.clock, onClosed: () => events.push("onClosed") });
  process.emit("SIGTERM");
  await world.until(() => events.length === 2);
  assert.deepEqual(events, ["billed", "onClosed"]);
});

test("a mounted server's close() waits for the function, which has the locals of its request", async () => {
  const session = createLocals((request: Request) => request.headers.get("session"));
  const gate = deferred();
  const events: unknown[] = [];
  const server = createServer(mountable()).handle(Shop, {
    get(text, context) {
      afterCall(context, async () => {
        await gate.promise;
        events.push(session.get(currentContext() as Context));
      });
      return text;
    },
  });
  currentContext(); // Turns tracking on, as a client would.
  const headers = { "content-type": "application/json", session: "ada" };
  const request = new Request("http://localhost/test.Shop/get", { method: "POST", headers, body: '"tea"' });
  assert.equal(await (await httpHandler(server, { locals: session }).fetch(request)).json(), "tea");
  const closed = server.close().then(() => events.push("closed"));
  while (server.stats().state !== "closed") await nextTurn();
  await nextTurn();
  gate.resolve();
  await closed;
  assert.deepEqual(events, ["ada", "closed"]);
});
