import assert from "node:assert/strict";
import { test } from "node:test";
import type { Clock } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { LoopDelayMeter } from "./loop-delay-meter.ts";

test("the meter returns the mean delay of the last second, and stops its timer when it is not read", () => {
  let nowMs = 0;
  let timer: { atMs: number; fn: () => void } | undefined;
  const clock: Clock = {
    now: () => nowMs,
    after(delayMs, fn) {
      timer = { atMs: nowMs + delayMs, fn };
      return () => undefined;
    },
    soon: (fn) => fn(),
  };
  const fire = (lateMs: number): void => {
    const due = timer;
    timer = undefined;
    nowMs = (due?.atMs ?? 0) + lateMs;
    due?.fn();
  };
  const meter = new LoopDelayMeter(clock);
  assert.equal(meter.meanMs(), 0);
  for (let count = 0; count < 10; count++) fire(20);
  assert.equal(meter.meanMs(), 20);
  for (let count = 0; count < 5; count++) fire(0);
  assert.equal(meter.meanMs(), 10);
  let fired = 0;
  const runs = (): boolean => timer !== undefined;
  while (runs() && fired++ < 100) fire(0);
  assert.equal(fired, 31);
  assert.equal(meter.meanMs(), 0);
  fire(20);
  assert.equal(meter.meanMs(), 20, "Samples from before the pause are forgotten");
});

test("the meter has one background timer however often it is read, which ends 3 s after the last read", async () => {
  const clock = virtualClock();
  const meter = new LoopDelayMeter(clock);
  await clock.advance(1);
  for (const _ of [1, 2]) meter.meanMs();
  await clock.run();
  assert.equal(clock.now(), 1);
  const timers = [];
  for (const ms of [3099, 1]) timers.push(await clock.advance(ms).then(() => clock.waitingCount));
  assert.deepEqual(timers, [1, 0]);
});
