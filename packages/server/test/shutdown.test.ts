// The steps of a server's shutdown, with listeners that the test controls.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { type Listener, RpcError } from "@pipit/core";
import { processWide } from "@pipit/core/internal";
import { drainSignal, memoryReplyStore } from "../src/index.ts";
import { cancelled, never, scriptedServer } from "./support/scripted-server.ts";

const lost = new RpcError("unavailable", "The connection is lost");

/** A server with an attached listener, which records what the server asks of it, and when. */
async function withListener(t: TestContext, drain: () => Promise<void>, finish: () => Promise<void>) {
  // An attached listener exposes the server.
  const strict = { except: ["authentication", "schemas"] } as const;
  const rig = await scriptedServer(t, { strict, replyStore: memoryReplyStore() });
  const events: string[] = [];
  const note = (name: string): void => void events.push(`${name} ${rig.clock.now()}`);
  const listener: Listener = {
    address: "",
    host: "",
    port: 0,
    connections: 2,
    drain: () => (note("drain"), drain()),
    finish: () => (note("finish"), finish()),
    destroy: () => note("destroy"),
  };
  rig.server.attach(() => listener);
  return { ...rig, events, listener };
}

test("close drains for graceMs, gives late calls up to a second, and then destroys the listeners", async (t) => {
  for (const [graceMs, expected] of [
    [undefined, ["drain 0", "finish 10000", "destroy 11000"]],
    [300, ["drain 0", "finish 300", "destroy 600"]],
    [0, ["drain 0", "destroy 0"]],
  ] as const) {
    const { clock, server, events } = await withListener(t, never, never);
    await clock.runUntil(Promise.all([server.close({ graceMs }), server.close({ graceMs: 1 })]));
    assert.deepEqual(events, expected);
  }
});

test("drain happens once, finishes the listeners, and leaves no timer", async (t) => {
  const { clock, server, events } = await withListener(
    t,
    async () => {},
    async () => {},
  );
  await Promise.all([server.drain(), server.drain()]);
  assert.deepEqual(events, ["drain 0", "finish 0"]);
  await server.close();
  await clock.advance(0);
  assert.equal(clock.waitingCount, 0);
});

test("a server counts all its listeners, and takes no further one once it drains", async (t) => {
  const { server, transport, listener } = await withListener(
    t,
    async () => {},
    async () => {},
  );
  server.attach(() => listener);
  const { addresses, connections } = server.stats();
  assert.deepEqual([addresses, connections, processWide().servers.has(server)], [["host:1"], 4, true]);
  await server.drain();
  assert.throws(() => server.attach(() => listener), /the server is draining/);
  await server.close();
  await assert.rejects(server.listen({ transport }), /the server is closed/);
  assert.equal(processWide().servers.has(server), false);
  assert.throws(() => server.close({ grace: 1 } as never), /no option "grace"/);
});

test("close waits for the once and one-way calls that have lost their connection, until its grace period ends", async (t) => {
  const { clock, server, start } = await scriptedServer(t);
  const [first, second] = ["a", "b"].map((idempotencyKey) => start("once", { idempotencyKey }));
  const [brief, endless] = [start("oneway"), start("oneway")];
  // A transport may report the loss twice.
  for (const call of [first, first, second, brief, endless]) call?.incoming.handler?.onCancel(lost);
  for (const [index, call] of [brief, first, second].entries()) clock.after(100 * (index + 1), () => call?.finish(""));
  await clock.runUntil(server.close({ graceMs: 1000 }));
  assert.deepEqual(
    [clock.now(), second?.context().signal.aborted, endless.context().signal.aborted],
    [1000, false, true],
  );
});

test("close waits for a single once call that has lost its connection", async (t) => {
  const { clock, server, call, sleep } = await scriptedServer(t);
  call("once", () => sleep(100), { idempotencyKey: "a" }).handler?.onCancel(lost);
  await clock.runUntil(server.close());
  assert.equal(clock.now(), 100);
});

test("close runs the calls that a busy event loop has deferred", async (t) => {
  const { server, clock, call, block } = await scriptedServer(t);
  const after = clock.after.bind(clock);
  // The backlog never gets its turn.
  t.mock.method(clock, "after", (...args: Parameters<typeof after>) =>
    args[2]?.background ? () => {} : after(...args),
  );
  call("unary", () => block(30));
  const deferred = call("oneway", () => {});
  assert.equal(server.stats().queued, 1);
  await clock.runUntil(server.close());
  assert.equal(deferred.ended, "end");
});

test("a drain signal aborts at the shutdown or with its call, but not after the call has ended", async (t) => {
  const { clock, server, start } = await scriptedServer(t);
  const [running, left, ended] = [start("unary"), start("unary"), start("unary")];
  const signals = [running, left, ended].map(({ context }) => drainSignal(context()));
  assert.equal(drainSignal(running.context()), signals[0]);
  left.incoming.handler?.onCancel(cancelled);
  ended.finish();
  await clock.advance(1);
  signals.push(drainSignal(ended.context()));
  await server.drain();
  const codes = signals.map(({ reason }) => (reason as RpcError | undefined)?.code);
  assert.deepEqual(codes, ["unavailable", "cancelled", undefined, undefined]);
});

test("the drain signal of a cancelled call is aborted at once, and that of a mock is its own signal", async (t) => {
  const call = (await scriptedServer(t)).start("unary");
  call.incoming.handler?.onCancel(cancelled);
  const { signal } = new AbortController();
  assert.deepEqual([drainSignal(call.context()).reason, drainSignal({ signal }) === signal], [cancelled, true]);
});

test("an AbortError is unavailable only if the drain signal has caused it", async (t) => {
  const { clock, server, call } = await scriptedServer(t);
  const errors = [
    (cause: unknown) => Object.assign(new Error("", { cause }), { name: "AbortError" }),
    () => Object.assign(new Error("Without a cause, as in Deno"), { name: "AbortError" }),
    () => Object.assign(new Error("", { cause: "other" }), { name: "AbortError" }),
    (cause: unknown) => new Error("A bug", { cause }),
  ];
  const calls = errors.map((errorOf) =>
    call("unary", (context) => {
      const signal = drainSignal(context);
      return new Promise((_, reject) => signal.addEventListener("abort", () => reject(errorOf(signal.reason))));
    }),
  );
  await server.drain();
  await clock.advance(1);
  assert.deepEqual(
    calls.map(({ error }) => error?.code),
    ["unavailable", "unavailable", "internal", "internal"],
  );
});

test("a subscription is rejected during a shutdown, and told to wait 5 s by a full server", async (t) => {
  const { server, call, start } = await scriptedServer(t, { maxSubscriptions: 1 });
  const { finish } = start("subscription");
  const full = call("subscription", () => []);
  finish([]);
  await server.drain();
  const late = call("subscription", () => []);
  assert.deepEqual([full.error?.retryAfterMs, late.ended, late.error?.code], [5000, "refuse", "unavailable"]);
});
