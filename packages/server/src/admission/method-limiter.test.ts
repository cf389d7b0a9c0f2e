import assert from "node:assert/strict";
import { test } from "node:test";
import { MethodLimiter } from "./method-limiter.ts";

const timeoutMs = 1_000;
const workMs = 10;

/** Sends one worker twice the calls that it can serve, until the limiter notices. */
function overload() {
  const limiter = new MethodLimiter();
  for (let nowMs = workMs; nowMs < 10 * timeoutMs; nowMs += workMs) {
    const startMs = nowMs / 2;
    const isLate = nowMs > startMs + timeoutMs;
    if (!isLate) limiter.inTime++;
    limiter.sampled(nowMs, startMs, startMs + timeoutMs, isLate ? "cancelled" : "in time");
    if (isLate) limiter.cancelled(nowMs, nowMs);
    if (limiter.isLimiting) return { limiter, nowMs };
  }
  return assert.fail("The overload was not detected");
}

test("while a backlog drains, more critical calls may queue longer, but none until it expires", () => {
  const longestWaitMs = (criticality: 0 | 1 | 2) => {
    const { limiter, nowMs } = overload();
    while (limiter.running < 1_000 && limiter.pushbackMs(nowMs, nowMs + timeoutMs, criticality) === undefined) {
      limiter.running++;
    }
    return limiter.running * workMs;
  };
  const [sheddable, usual, critical] = [longestWaitMs(0), longestWaitMs(1), longestWaitMs(2)];
  assert.ok(sheddable < usual && usual < critical && critical < timeoutMs, `${sheddable}, ${usual}, ${critical} ms`);
});
