import assert from "node:assert/strict";
import { test } from "node:test";
import { virtualClock } from "@pipit/simulation";
import type { ByteStream } from "@pipit/core";
import { CloseTimer } from "./close-timer.ts";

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
