// Each call that waits for its handler either runs, or is answered and forgotten.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { type Context, oneway, RpcError, serverStream, service, unary } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { createServer, type ServerOptions } from "../src/index.ts";
import { ListeningTransport } from "./support/listening-transport.ts";

const Jobs = service("server.Jobs", {
  run: unary<string, string>(),
  note: oneway<string>(),
  watch: serverStream<string, string>({ subscription: true }),
});
const { run, note, watch } = Jobs.methods;
const cancelled = new RpcError("cancelled", "The caller left");

/** Starts a server whose handlers run until `finish`. */
async function jobServer(t: TestContext, options: ServerOptions = {}, targetLatencyMs?: number) {
  const clock = virtualClock();
  const transport = new ListeningTransport();
  const started = new Map<string, Context>();
  let finish = (): void => undefined;
  const gate = new Promise<string>((resolve) => (finish = () => resolve("done")));
  const server = createServer({ clock, ...options }).handle(
    Jobs,
    {
      run: (name, context) => (started.set(name, context), gate),
      note: (name, context) => void started.set(name, context),
      watch: () => [],
    },
    { targetLatencyMs },
  );
  await server.listen({ transport });
  let blockedMs = 0;
  const now = clock.now.bind(clock);
  clock.now = () => now() + blockedMs;
  /** As if a handler had blocked the event loop: time passes, but no timer fires. */
  const block = (ms: number): void => void (blockedMs += ms);
  t.after(() => clock.runUntil(server.close({ graceMs: 0 })));
  return { clock, transport, server, started, finish, block };
}

test("a call that is cancelled in the queue frees its place, and does not count as refused", async (t) => {
  const { transport, server } = await jobServer(t, { maxConcurrentCalls: 1 });
  transport.call(run, "running");
  transport.call(run, "queued").handler?.onCancel(cancelled);
  const { queued, calls } = server.stats();
  assert.deepEqual({ queued, refused: calls.refused }, { queued: 0, refused: 0 });
});

test("a subscription that is cancelled in the queue no longer counts towards maxSubscriptions", async (t) => {
  const { transport } = await jobServer(t, { maxConcurrentCalls: 1, maxSubscriptions: 1 });
  transport.call(run, "running");
  transport.call(watch, "cancelled").handler?.onCancel(cancelled);
  assert.equal(transport.call(watch, "next").error, undefined);
});

test("a call is refused when it has been queued for maxQueueWaitMs", async (t) => {
  const { clock, transport } = await jobServer(t, { maxConcurrentCalls: 1, maxQueueWaitMs: 100 });
  transport.call(run, "running");
  const queued = transport.call(run, "queued");
  await clock.advance(200);
  assert.deepEqual([queued.ended, queued.error?.code], ["refuse", "resource_exhausted"]);
});

test("a queued one-way call runs although a blocked event loop has made it late", async (t) => {
  const { clock, transport, started, finish, block } = await jobServer(t, { maxConcurrentCalls: 1 });
  transport.call(run, "running");
  transport.call(note, "late", { deadlineMs: 100 });
  await clock.advance(1);
  block(200);
  finish();
  await clock.advance(1);
  assert.ok(started.has("late"));
});

test("a call does not start if its deadline has passed during identify, even if its timer has not fired yet", async (t) => {
  const { clock, transport, started, block } = await jobServer(t, { identify: async () => (block(200), "ada") });
  const late = transport.call(run, "late", { deadlineMs: 100 });
  await clock.advance(1);
  assert.deepEqual([started.size, late.error?.code], [0, "deadline_exceeded"]);
});

test("a saturated event loop answers each call that it sheds", async (t) => {
  const { clock, transport, started, block } = await jobServer(t);
  transport.call(run, "first");
  block(50);
  // The expiry of the first deferred call sheds those that have waited for half of their timeout.
  const calls = [100, 150, 150].map((ms) => transport.call(run, "deferred", { deadlineMs: clock.now() + ms }));
  block(110);
  await clock.advance(1);
  assert.deepEqual(
    calls.map(({ error }) => error?.code),
    ["deadline_exceeded", "resource_exhausted", undefined],
  );
  assert.ok(started.has("deferred"));
});

test("a call that is cancelled while a busy event loop defers it does not count as refused", async (t) => {
  const { transport, server, block } = await jobServer(t);
  transport.call(run, "first");
  block(50);
  transport.call(run, "deferred").handler?.onCancel(cancelled);
  assert.deepEqual([server.stats().queued, server.stats().calls.refused], [0, 0]);
});

test("a deferred call is answered when it has waited for its service's target latency", async (t) => {
  const { clock, transport, block } = await jobServer(t, {}, 100);
  transport.call(run, "first");
  block(50);
  const deferred = transport.call(run, "deferred");
  block(200);
  await clock.advance(1);
  assert.equal(deferred.error?.code, "resource_exhausted");
});

test("a method whose calls time out answers each call that it sheds", async () => {
  const clock = virtualClock();
  const transport = new ListeningTransport();
  let freeAtMs = 0;
  // One job at a time, at half of the rate at which they arrive.
  const server = createServer({ clock }).handle(Jobs, {
    run: () =>
      new Promise<string>((resolve) => {
        freeAtMs = Math.max(freeAtMs, clock.now()) + 10;
        clock.at(freeAtMs, () => resolve("done"));
      }),
    note() {},
    watch: () => [],
  });
  await server.listen({ transport });
  const calls = [];
  for (let i = 0; i < 300; i++) {
    calls.push(transport.call(run, "", { deadlineMs: clock.now() + 500 }));
    await clock.advance(5);
  }
  await clock.advance(500);
  assert.ok(calls.some(({ error }) => error?.message.includes("calls of this method are timing out")));
  assert.ok(calls.every(({ open }) => !open));
  await clock.runUntil(server.close());
});

test("close cancels the running calls and rejects the queued ones that a transport has left open", async (t) => {
  const { clock, transport, server, started } = await jobServer(t, { maxConcurrentCalls: 1 });
  const calls = ["running", "queued"].map((name) => transport.call(run, name, { deadlineMs: 60_000 }));
  await clock.runUntil(server.close({ graceMs: 0 }));
  assert.deepEqual(
    calls.map(({ ended }) => ended),
    ["fail", "refuse"],
  );
  assert.deepEqual([started.get("running")?.signal.aborted, started.size], [true, 1]);
});

test("a call that a transport passes in for a method without a handler is refused", async (t) => {
  const { transport } = await jobServer(t);
  const { ended, error } = transport.call(service("server.Other", { run: unary<string, string>() }).methods.run, "");
  assert.deepEqual([ended, error?.code], ["refuse", "unimplemented"]);
});

test("a refused call and an answered one both release the memory of their requests", async (t) => {
  const { clock, transport, finish } = await jobServer(t, { maxConcurrentCalls: 1, maxQueuedCalls: 0 });
  let heldBytes = 0;
  const memory = {
    startCall: (bytes: number) => void (heldBytes += bytes),
    endCall: (bytes: number) => void (heldBytes -= bytes),
  };
  const large = { requestSize: 10_000, source: { running: 0, memory } };
  transport.call(run, "running", large);
  assert.deepEqual([transport.call(run, "refused", large).ended, heldBytes], ["refuse", large.requestSize]);
  finish();
  await clock.advance(1);
  assert.equal(heldBytes, 0);
});
