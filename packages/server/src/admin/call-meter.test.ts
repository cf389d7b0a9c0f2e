import assert from "node:assert/strict";
import { test } from "node:test";
import { systemClock } from "@pipit/core";
import { CallMeter } from "./call-meter.ts";

function meterAt(startMs: number) {
  const time = { nowMs: startMs };
  return { time, meter: new CallMeter({ ...systemClock, now: () => time.nowMs }, startMs) };
}

test("a steady rate is reported at any moment, and is forgotten after 20 seconds", () => {
  const { time, meter } = meterAt(123_456);
  for (let call = 1; call <= 3500; call++) {
    time.nowMs += 10;
    meter.record(call % 10 === 0, undefined);
    if (call % 350 !== 0) continue;
    const { callsPerSecond, errorsPerSecond, p50Ms } = meter.rates();
    assert.deepEqual([Math.round(callsPerSecond), Math.round(errorsPerSecond), p50Ms], [100, 10, undefined]);
  }
  time.nowMs += 20_000;
  assert.deepEqual(meter.rates(), { callsPerSecond: 0, errorsPerSecond: 0 });
});

test("percentiles are within 5 % of the exact ones", () => {
  for (const unitMs of [0.003, 0.07, 1, 41, 900]) {
    const { meter } = meterAt(0);
    for (let units = 1; units <= 1000; units++) meter.record(false, -units * unitMs);
    const { p50Ms = 0, p99Ms = 0 } = meter.rates();
    for (const ratio of [p50Ms / (500 * unitMs), p99Ms / (990 * unitMs)]) assert.ok(Math.abs(ratio - 1) < 0.05);
  }
});

test("latencies outside the histogram count in its first and last bucket", () => {
  const { meter } = meterAt(0);
  meter.record(false, 0);
  meter.record(false, -1e12);
  const { p50Ms, p99Ms = 0 } = meter.rates();
  assert.deepEqual([p50Ms, p99Ms > 3_600_000], [0.001, true]);
});

test("a rate spans at least one second, and a call counts until the end of the next period of 10 s", () => {
  const { time, meter } = meterAt(0);
  meter.record(true, -8);
  const rates = [0, 2000, 19_999, 20_000].map((nowMs) => {
    time.nowMs = nowMs;
    const { callsPerSecond, errorsPerSecond, p50Ms = 0 } = meter.rates();
    return [callsPerSecond, errorsPerSecond, Math.round(p50Ms)];
  });
  assert.deepEqual(rates, [
    [1, 1, 8],
    [0.5, 0.5, 8],
    [1 / 19.999, 1 / 19.999, 8],
    [0, 0, 0],
  ]);
});

test("the 99th percentile ignores one slow call in a hundred, but not two", () => {
  const p99s = [1, 2].map((slowCount) => {
    const { meter } = meterAt(0);
    for (let call = 0; call < 100; call++) meter.record(false, call < slowCount ? -8 : -1);
    return Math.round(meter.rates().p99Ms ?? 0);
  });
  assert.deepEqual(p99s, [1, 8]);
});

test("rates are right again after a long silence", () => {
  const { time, meter } = meterAt(0);
  time.nowMs = 95_000;
  for (let call = 0; call < 30; call++) meter.record(false, undefined);
  assert.equal(meter.rates().callsPerSecond, 2);
});

test("percentiles cover the calls of the previous period and of the current one", () => {
  const { time, meter } = meterAt(0);
  for (const latencyMs of [8, 8]) meter.record(false, -latencyMs);
  time.nowMs = 10_000;
  for (const latencyMs of [1, 1, 1, 8, 8]) meter.record(false, time.nowMs - latencyMs);
  assert.equal(Math.round(meter.rates().p50Ms ?? 0), 8);
});
