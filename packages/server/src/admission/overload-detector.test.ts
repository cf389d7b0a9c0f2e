import assert from "node:assert/strict";
import { test } from "node:test";
import { type Overload, OverloadDetector } from "./overload-detector.ts";

interface Load {
  readonly perSecond: number;
  readonly expiredPerSecond: number;
  readonly fromMs?: number;
  readonly running?: number;
}

/** Lets `perSecond` handlers end and as many deadlines pass as `expiredPerSecond` says, for `seconds`. Returns what was told, and when. */
function run(
  watch: OverloadDetector,
  { perSecond, expiredPerSecond, fromMs = 0, running = 5000 }: Load,
  seconds: number,
): [number, Overload][] {
  const told: [number, Overload][] = [];
  for (let index = 0; index < seconds * expiredPerSecond; index++) {
    const atMs = fromMs + (index * 1000) / expiredPerSecond;
    const overload = watch.expired(atMs, running, Math.round((atMs * perSecond) / 1000));
    if (overload !== undefined) told.push([atMs, overload]);
  }
  return told;
}

function calm(elapsedMs: number): OverloadDetector {
  const watch = new OverloadDetector();
  for (let count = 0; count < 100; count++) watch.ended(elapsedMs);
  // They wait for each other now.
  for (let count = 0; count < 100; count++) watch.ended(100 * elapsedMs);
  return watch;
}

test("when most calls run out of time, the watch tells once how many handlers can work at once", () => {
  const told = run(calm(20), { perSecond: 500, expiredPerSecond: 1000 }, 60);
  assert.deepEqual(told, [[5000, { expired: 5001, slots: 10 }]]);
});

test("it tells so again after ten minutes", () => {
  const watch = calm(20);
  run(watch, { perSecond: 500, expiredPerSecond: 1000 }, 10);
  assert.equal(run(watch, { perSecond: 500, expiredPerSecond: 1000, fromMs: 610_000 }, 10).length, 1);
});

test("few calls that run out of time are no overload", () => {
  assert.deepEqual(run(calm(20), { perSecond: 500, expiredPerSecond: 100 }, 60), []);
  assert.deepEqual(run(calm(20), { perSecond: 1, expiredPerSecond: 1 }, 60), []);
});

test("long polls that end by their deadlines are none", () => {
  assert.deepEqual(run(calm(10_000), { perSecond: 500, expiredPerSecond: 500, running: 5000 }, 60), []);
  assert.deepEqual(run(new OverloadDetector(), { perSecond: 0, expiredPerSecond: 500 }, 60), []);
  assert.deepEqual(run(calm(20), { perSecond: 0, expiredPerSecond: 500 }, 60), []);
});
