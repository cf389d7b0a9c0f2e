import assert from "node:assert/strict";
import { test } from "node:test";
import { virtualClock } from "@pipit/simulation";
import { ConcurrencyLimit } from "./concurrency-limit.ts";

test("a free slot goes to the oldest waiting call, and only the others time out", async () => {
  const clock = virtualClock();
  const limit = new ConcurrencyLimit(clock, { max: 1, maxQueued: 2, maxWaitMs: 100 });
  const events: string[] = [];
  assert.ok(limit.tryEnter());
  for (const name of ["first", "second"]) {
    limit.wait({ resume: () => void events.push(`${name} runs`), giveUp: () => void events.push(`${name} times out`) });
  }
  limit.exit();
  await clock.advance(200);
  assert.deepEqual(events, ["first runs", "second times out"]);
});
