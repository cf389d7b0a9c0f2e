import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom, virtualClock } from "@pipit/simulation";
import { Reconnects } from "./reconnects.ts";

const backoff = { baseMs: 1000, factor: 2, jitter: 0, maxMs: 60_000 };

test("the reconnect backoff starts over after a successful connection", async () => {
  const clock = virtualClock();
  const connectsAtMs: number[] = [];
  const reconnects = new Reconnects(clock, seededRandom(1), backoff, () => void connectsAtMs.push(clock.now()));
  for (const atMs of [0, 10_000, 30_000]) clock.at(atMs, () => reconnects.failed());
  clock.at(20_000, () => reconnects.ready(true, 0));
  await clock.advance(60_000);
  assert.deepEqual(connectsAtMs, [1000, 12_000, 31_000]);
});

test("only successive short-lived connections cause a backoff", async () => {
  const clock = virtualClock();
  const reconnects = new Reconnects(clock, seededRandom(1), backoff, () => undefined);
  const backsOff: boolean[] = [];
  for (const lifeMs of [10, 5000, 10, 10]) {
    reconnects.ready(true, 0);
    await clock.advance(lifeMs);
    backsOff.push(reconnects.lost(0));
  }
  assert.deepEqual(backsOff, [false, false, false, true]);
});
