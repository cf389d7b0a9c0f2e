import assert from "node:assert/strict";
import { test } from "node:test";
import { virtualClock } from "@pipit/simulation";
import type { Waiter } from "../endpoints/waiters.ts";
import { ConcurrencyLimit } from "./concurrency-limit.ts";

test("a free slot goes to the oldest waiting call, and only the others time out", async () => {
  const clock = virtualClock();
  const limit = new ConcurrencyLimit(clock, { max: 1, maxQueued: 2, maxWaitMs: 100 });
  const events: string[] = [];
  assert.ok(limit.tryEnter());
  for (const name of ["first", "second"]) {
    limit.wait({ resume: () => void events.push(`${name} runs`), giveUp: () => void events.push(`${name} times out`) });
  }
  limit.exit();
  await clock.advance(200);
  assert.deepEqual(events, ["first runs", "second times out"]);
});

test("handovers do not search the queue from its start, and keep its order while calls leave and join", (t) => {
  const limit = new ConcurrencyLimit(virtualClock(), { max: 1, maxQueued: 10 });
  let order = "";
  function join(name: string): Waiter {
    const waiter: Waiter = { resume: () => void (order += name), giveUp: assert.ifError };
    limit.wait(waiter);
    return waiter;
  }
  assert.ok(limit.tryEnter());
  for (const name of "abc") join(name);
  const leaving = join("d");
  const searches = t.mock.method(Map.prototype, "keys").mock;
  for (const name of "efg") {
    limit.exit();
    join(name);
  }
  searches.restore();
  assert.equal(searches.callCount(), 1);
  limit.leave(leaving);
  for (let count = 0; count < 4; count++) limit.exit();
  assert.equal(order, "abcefg");
  assert.ok(limit.tryEnter());
});

test("by default as many calls wait as run, each for a second, and then leave the queue", async () => {
  const clock = virtualClock();
  const limit = new ConcurrencyLimit(clock, { max: 2 });
  const events: string[] = [];
  assert.deepEqual([limit.tryEnter(), limit.tryEnter(), limit.tryEnter()], [true, true, false]);
  for (let count = 0; count < 3; count++)
    limit.wait({
      resume: () => assert.fail("Resumed"),
      giveUp: ({ code }) => void events.push(`${code} at ${clock.now()}`),
    });
  await clock.run();
  assert.deepEqual(
    events,
    [0, 1000, 1000].map((atMs) => `resource_exhausted at ${atMs}`),
  );
  assert.equal(limit.full, false);
});

test("a limit may have no queue, but no negative one, and no wait of zero", () => {
  assert.equal(new ConcurrencyLimit(virtualClock(), { max: 1, maxQueued: 0 }).full, true);
  assert.throws(() => new ConcurrencyLimit(virtualClock(), { max: 1, maxQueued: -1 }), /maxQueued/);
  assert.throws(() => new ConcurrencyLimit(virtualClock(), { max: 1, maxWaitMs: 0 }), /maxWaitMs/);
});
