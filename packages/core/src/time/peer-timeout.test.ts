import assert from "node:assert/strict";
import { test } from "node:test";
import { simulatedNetwork, virtualClock } from "@pipit/simulation";
import { startPeerTimeout } from "./peer-timeout.ts";

/** Returns when a timeout expires in a process that is stalled during each of the given intervals. */
async function expiryMs(timeoutMs: number, stalls: readonly (readonly [number, number])[] = []): Promise<number> {
  const clock = virtualClock();
  const host = simulatedNetwork({ clock }).host("a");
  for (const [fromMs, toMs] of stalls) {
    clock.at(fromMs, () => host.freeze());
    clock.at(toMs, () => host.thaw());
  }
  await clock.runUntil(new Promise<void>((resolve) => startPeerTimeout(host.clock, timeoutMs, resolve)));
  return clock.now();
}

test("without a stall, a peer timeout expires exactly on time", async () => {
  for (const timeoutMs of [0, 1, 10, 25, 999, 3000, 3001]) assert.equal(await expiryMs(timeoutMs), timeoutMs);
});

test("a stall counts as at most a tenth of a peer timeout", async () => {
  assert.equal(await expiryMs(3000, [[0, 60_000]]), 62_700);
  assert.equal(await expiryMs(3000, [[1501, 60_000]]), 61_200);
});

test("a peer timeout expires even if the process stalls all the time", async () => {
  const stalls = Array.from({ length: 20 }, (_, index) => [index * 5000 + 1, (index + 1) * 5000] as const);
  assert.equal(await expiryMs(3000, stalls), 50_000);
});

test("a reply that is waiting when a peer timeout is due is read first, and cancels it", () => {
  for (const timeoutMs of [5, 3000]) {
    // An event loop whose turns run the timers that were set before, and then read the sockets.
    const timers = new Set<() => void>();
    let elapsedMs = 0;
    const clock = {
      after(delayMs: number, fn: () => void) {
        const timer = () => {
          elapsedMs += delayMs;
          fn();
        };
        timers.add(timer);
        return () => void timers.delete(timer);
      },
    };
    const cancel = startPeerTimeout(clock, timeoutMs, () => assert.fail("expired before the reply was read"));
    const runTimers = () => {
      const due = [...timers];
      timers.clear();
      for (const timer of due) timer();
    };
    for (let turn = 0; turn < 100; turn++) {
      runTimers();
      if (elapsedMs >= timeoutMs) cancel();
    }
    assert.deepEqual([elapsedMs, timers.size], [timeoutMs, 0]);
  }
});

test("a cancelled peer timeout leaves no timer", async () => {
  const clock = virtualClock();
  const cancel = startPeerTimeout(clock, 3000, () => assert.fail("expired"));
  await clock.advance(1000);
  cancel();
  assert.equal(clock.waitingCount, 0);
});
