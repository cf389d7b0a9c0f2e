import assert from "node:assert/strict";
import { test } from "node:test";
import { oneway, service, unary } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { ListeningTransport } from "../../test/support/listening-transport.ts";
import { createServer } from "../create-server.ts";
import type { ServerOptions } from "../options.ts";
import { LatencyLimiter } from "./latency-limiter.ts";

const Work = service("latency.Work", {
  read: unary<number, void>(),
  write: unary<number, void>(),
  notify: oneway<number>(),
});
const Other = service("latency.Other", { read: unary<number, void>() });
const { read, write, notify } = Work.methods;
const targetLatencyMs = 100;

/** Starts a server whose requests say how long they take. It misses its target, and ten calls of `busyMs` fill it. */
async function overloaded(busyMs: number, options: ServerOptions = {}) {
  const clock = virtualClock();
  const sleep = (ms: number) => new Promise<void>((resolve) => clock.after(ms, resolve));
  const server = createServer({ clock, ...options })
    .handle(Work, { read: sleep, write: sleep, notify: sleep }, { targetLatencyMs })
    .handle(Other, { read: sleep });
  const transport = new ListeningTransport();
  await server.listen({ transport });
  for (let count = 0; count < 10; count++) {
    transport.call(read, 2 * targetLatencyMs);
    transport.call(read, busyMs);
  }
  await clock.advance(3 * targetLatencyMs);
  return { clock, server, transport };
}

for (const overloadProtection of [true, false]) {
  test(`a target covers the unary methods of its service, with overloadProtection ${overloadProtection}`, async () => {
    const { server, transport } = await overloaded(1_000, { overloadProtection });
    const { ended, error } = transport.call(write, 1);
    assert.deepEqual([ended, error?.code, error?.retryAfterMs], ["refuse", "resource_exhausted", targetLatencyMs]);
    assert.match(error?.message ?? "", /\(targetLatencyMs\)$/);
    for (const method of [notify, Other.methods.read]) assert.equal(transport.call(method, 1).error, undefined);
    assert.equal(server.stats().calls.refused, 1);
  });
}

test("the limit is lifted after five targets without a rejection", async () => {
  const { clock, server, transport } = await overloaded(400);
  await clock.advance(5 * targetLatencyMs);
  for (let count = 0; count < 100; count++) transport.call(read, 1);
  assert.equal(server.stats().calls.refused, 0);
});

test("the limit is lifted once most calls are fast, although slow calls would still fill it", async () => {
  const { clock, server, transport } = await overloaded(400);
  const refusedAfterMix = async (): Promise<number> => {
    for (let count = 0; count < 100; count++) {
      transport.call(read, count % 5 === 4 ? 10 * targetLatencyMs : 1);
      await clock.advance(5);
    }
    return server.stats().calls.refused;
  };
  const atFirst = await refusedAfterMix();
  assert.ok(atFirst > 0);
  assert.equal(await refusedAfterMix(), atFirst);
});

test("a bare majority of slow calls among a few sets no limit", () => {
  const admitsAfter = (slowCount: number): boolean => {
    const limiter = new LatencyLimiter(targetLatencyMs);
    for (let count = 0; count < 100; count++) limiter.started();
    for (let count = 0; count < 8; count++) limiter.ended(1_000, count < slowCount ? 0 : 999);
    return limiter.admits(1_000, 1);
  };
  assert.deepEqual([5, 6, 7, 8].map(admitsAfter), [true, true, false, false]);
});

test("handlers that hang do not block the service forever", async () => {
  const { clock, transport } = await overloaded(1e9);
  const ends = [];
  for (let count = 0; count < 40; count++) {
    const call = transport.call(read, 1);
    await clock.advance(targetLatencyMs);
    ends.push(call.ended);
  }
  assert.deepEqual([ends[0], new Set(ends.slice(15))], ["refuse", new Set(["reply"])]);
});

test("targetLatencyMs must be positive", () => {
  for (const value of [0, -1, Number.NaN]) {
    const handle = () => createServer().handle(Other, { read() {} }, { targetLatencyMs: value });
    assert.throws(handle, /Option targetLatencyMs: expected more than 0/);
  }
});

/** Runs `count` calls that end at `nowMs`. The first `slow` of them take `slowMs`, and the others `otherMs`. */
function endCalls(
  limiter: LatencyLimiter,
  nowMs: number,
  { count = 8, slow = 8, slowMs = 101, otherMs = 100 } = {},
): void {
  for (let index = 0; index < count; index++) {
    limiter.started();
    limiter.ended(nowMs, nowMs - (index < slow ? slowMs : otherMs));
  }
}

/** A limiter whose first window began at 1,000 ms, and lasted for `windowMs`. */
function afterWindow(windowMs = 50, calls: Parameters<typeof endCalls>[2] = {}): LatencyLimiter {
  const limiter = new LatencyLimiter(targetLatencyMs);
  limiter.admits(1000, 1);
  endCalls(limiter, 1000 + windowMs, calls);
  return limiter;
}

/** Starts calls until one is rejected, and returns their number. 99 stands for no limit. */
function fill(limiter: LatencyLimiter, nowMs: number, criticality: 0 | 1 | 2 = 1): number {
  let count = 0;
  for (; count < 99 && limiter.admits(nowMs, criticality); count++) limiter.started();
  return count;
}

test("as many calls may run as complete within the target, but at least three, and more if they are critical", () => {
  assert.deepEqual(
    ([0, 1, 2] as const).map((criticality) => fill(afterWindow(), 1050, criticality)),
    [12, 16, 20],
  );
  assert.deepEqual(
    [100, 1000].map((windowMs) => fill(afterWindow(windowMs), 1000 + windowMs)),
    [8, 3],
  );
});

test("a limit needs half a target and eight calls, which take longer than the target", () => {
  const limiters = [afterWindow(49), afterWindow(50, { count: 7 }), afterWindow(50, { slowMs: 100 })];
  assert.deepEqual(
    limiters.map((limiter) => fill(limiter, 1050)),
    [99, 99, 99],
  );
});

test("each window moves the limit halfway to its throughput, unless most calls take less than half the target", () => {
  const limits = [{}, { slow: 0, otherMs: 50 }, { slow: 2, otherMs: 49 }, { slow: 1, otherMs: 49 }].map((calls) => {
    const limiter = afterWindow();
    endCalls(limiter, 1150, calls);
    return fill(limiter, 1150);
  });
  assert.deepEqual(limits, [12, 12, 12, 99]);
});

test("after a rejection, calls of that criticality are rejected until a third of the limit is free", () => {
  const limiter = afterWindow();
  fill(limiter, 1050);
  for (let count = 0; count < 5; count++) limiter.ended(1050, 0);
  assert.deepEqual([limiter.admits(1050, 0), limiter.admits(1050, 1)], [true, false]);
  limiter.ended(1050, 0);
  assert.equal(fill(limiter, 1050), 6);
});

test("a limit lasts for five targets after a rejection, and for fifteen while no window ends", () => {
  assert.deepEqual(
    [1550, 1551].map((nowMs) => fill(afterWindow(), nowMs)),
    [16, 99],
  );
  const limiter = afterWindow();
  fill(limiter, 1050);
  assert.deepEqual(
    [1550, 2050, 2550, 2551].map((nowMs) => limiter.admits(nowMs, 1)),
    [false, false, false, true],
  );
});

test("a call may wait one target for the event loop, but only a quarter for one target after a call waited too long", () => {
  const limiter = new LatencyLimiter(targetLatencyMs);
  const waitsAt = (nowMs: number) => ([0, 1, 2] as const).map((criticality) => limiter.maxWaitMs(nowMs, criticality));
  limiter.waitedTooLong(1000, 1);
  assert.deepEqual(
    [waitsAt(1099), waitsAt(1100)],
    [
      [75, 25, 125],
      [75, 100, 125],
    ],
  );
});
