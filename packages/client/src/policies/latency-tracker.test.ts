import assert from "node:assert/strict";
import { test } from "node:test";
import { LatencyTracker } from "./latency-tracker.ts";

test("the percentile is that of the latest 256 latencies, and undefined before there are 32", () => {
  const tracker = new LatencyTracker(0.95);
  for (let ms = 1; ms <= 31; ms++) tracker.record(ms);
  assert.equal(tracker.valueMs, undefined);
  tracker.record(32);
  assert.equal(tracker.valueMs, 31);
  for (let count = 0; count < 256; count++) tracker.record(7);
  assert.equal(tracker.valueMs, 7);
});

test("a percentile out of range is refused", () => {
  for (const percentile of [0, 1, Number.NaN]) assert.throws(() => new LatencyTracker(percentile), RangeError);
});

test("the oldest of 256 latencies still counts, in whatever order they came", () => {
  const tracker = new LatencyTracker(0.999);
  for (let ms = 256; ms > 0; ms--) tracker.record(ms);
  assert.equal(tracker.valueMs, 256);
  for (let count = 0; count < 32; count++) tracker.record(1);
  assert.equal(tracker.valueMs, 224);
});
