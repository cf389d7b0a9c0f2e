import assert from "node:assert/strict";
import { test } from "node:test";
import { RpcError } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { WaitLimit } from "./wait-limit.ts";
import { type Waiter, Waiters } from "./waiters.ts";

/** A queue of the calls `a`, `b` and `c`, which is the client's limit. */
function setUp(onResume: (waiters: Waiters, waiter: Waiter) => void = () => undefined) {
  const clock = virtualClock();
  const limit = new WaitLimit(clock, 3);
  const waiters = new Waiters(limit);
  const events: string[] = [];
  for (const name of "abc") {
    const waiter: Waiter = {
      resume: () => void (events.push(name) < 10 && onResume(waiters, waiter)),
      giveUp: () => void events.push(`${name} fails with ${limit.size} waiting`),
    };
    waiters.add(waiter);
  }
  return { clock, limit, waiters, events };
}

test("waiting calls keep the process alive until the last has left, each time", async () => {
  const { clock, limit, waiters } = setUp();
  const [first] = [...waiters] as [Waiter];
  for (let count = 0; count < 2; count++) waiters.delete(first);
  assert.deepEqual([limit.size, limit.full], [2, false]);
  waiters.passStream(() => true);
  await clock.advance(200_000);
  assert.equal(clock.waitingCount, 1);
  waiters.resume();
  assert.equal(clock.waitingCount, 0);
  waiters.add(first);
  assert.equal(clock.waitingCount, 1);
});

test("a resumed call that waits again is not resumed in the same round", () => {
  const { waiters, events } = setUp((queue, waiter) => queue.add(waiter));
  waiters.resume();
  assert.deepEqual(events, ["a", "b", "c"]);
});

test("calls are resumed only while there is capacity, and one for each stream", () => {
  const { waiters, events } = setUp();
  waiters.passStream(() => false);
  waiters.resume(() => events.length === 0);
  waiters.passStream(() => true);
  assert.deepEqual(events, ["a", "b"]);
});

test("a stream passes through calls that end at once, even if more streams are freed than calls wait", () => {
  const { waiters, events } = setUp((queue) => queue.passStream(() => true));
  waiters.passStream(() => true);
  assert.deepEqual(events, ["a", "b", "c"]);
});

test("all calls leave the queue before the first is failed", () => {
  const { limit, waiters, events } = setUp();
  const { code, handled } = limit.refusal();
  assert.deepEqual([limit.full, code, handled], [true, "resource_exhausted", "no"]);
  waiters.giveUp(new RpcError("unavailable", "Gone"));
  assert.deepEqual(events, ["a fails with 0 waiting", "b fails with 0 waiting", "c fails with 0 waiting"]);
});
