import assert from "node:assert/strict";
import { test } from "node:test";
import { virtualClock } from "@pipit/simulation";
import type { ByteStream } from "@pipit/core";
import { CloseTimer, unreadTimeoutMs } from "./close-timer.ts";
import { Traffic } from "./traffic.ts";

test("a client that has read everything late, and never ends its half, is still closed", async () => {
  const clock = virtualClock();
  const calls: string[] = [];
  const note = (name: string) => () => void calls.push(name);
  const stream = { unsentBytes: 1, pause: note("pause"), resume: note("resume"), end: note("end") };
  const timer = new CloseTimer({ ...stream, destroy: note("destroy") } as unknown as ByteStream, clock);
  timer.pause();
  timer.end();
  timer.resume();
  await clock.advance(60_000);
  assert.deepEqual(calls, ["pause", "end", "resume", "destroy"]);
});

/** A connection that has paused reading, because its client has left 1,000 bytes unread. */
function pausedConnection() {
  const clock = virtualClock();
  const traffic = new Traffic();
  const socket = {
    unsentBytes: 1000,
    isDestroyed: false,
    pause() {},
    resume() {},
    destroy: (): void => void (socket.isDestroyed = true),
  };
  const timer = new CloseTimer(
    traffic.meter(socket as unknown as ByteStream, () => undefined),
    clock,
    traffic,
  );
  timer.pause();
  return { clock, socket, timer };
}

test("a client that has caught up stays connected", async () => {
  const { clock, socket, timer } = pausedConnection();
  socket.unsentBytes = 0;
  timer.resume();
  await clock.advance(3 * unreadTimeoutMs);
  assert.equal(socket.isDestroyed, false);
});

test("a client that reads slowly stays connected until it stops reading", async () => {
  const { clock, socket } = pausedConnection();
  for (; socket.unsentBytes > 100; socket.unsentBytes -= 100) await clock.advance(unreadTimeoutMs / 2);
  assert.equal(socket.isDestroyed, false);
  await clock.advance(3 * unreadTimeoutMs);
  assert.equal(socket.isDestroyed, true);
});
