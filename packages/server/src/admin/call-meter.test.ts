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
