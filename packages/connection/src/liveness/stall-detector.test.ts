import assert from "node:assert/strict";
import { test } from "node:test";
import type { Clock } from "@pipit/core";
import { StallDetector } from "./stall-detector.ts";
import { Traffic } from "./traffic.ts";

/** A guard for a session that has received a part of a frame. The test runs its timers. */
function guarded(): { session: { partial: boolean; frames: number }; runTimer: () => void; faults: string[] } {
  const timers: (() => void)[] = [];
  const clock: Clock = { now: () => 0, after: (_, fn) => (timers.push(fn), () => undefined), soon: () => undefined };
  const faults: string[] = [];
  const session = {
    partial: true,
    unfinished: false,
    frames: 3,
    chunks: 0,
    get closed() {
      return faults.length > 0;
    },
    fault: (text: string) => void faults.push(text),
  };
  new StallDetector(clock, new Traffic()).check(session, 10);
  return { session, runTimer: () => timers.shift()?.(), faults };
}

test("after a stall, the rest of a frame that is read in the next turn is in time", () => {
  const { session, runTimer, faults } = guarded();
  runTimer();
  session.partial = false; // the sockets are read
  session.frames++;
  runTimer();
  assert.deepEqual(faults, []);
});

test("a frame that is never completed ends the connection", () => {
  const { runTimer, faults } = guarded();
  runTimer();
  assert.deepEqual(faults, []);
  runTimer();
  assert.deepEqual(faults, ["Peer stalled: no complete frame received for 10 ms"]);
});
