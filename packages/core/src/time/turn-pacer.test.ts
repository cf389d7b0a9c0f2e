import assert from "node:assert/strict";
import { test } from "node:test";
import { systemClock } from "../system/system-clock.ts";
import { TurnPacer } from "./turn-pacer.ts";

function nextTurn(): Promise<void> {
  return new Promise((resolve) => systemClock.after(0, resolve));
}

test("a stream that sends little in each turn never waits, however much it has sent", async () => {
  const pacer = new TurnPacer(systemClock, { onWritable: () => assert.fail("The stream has not waited") });
  for (let turn = 0; turn < 50; turn++) {
    for (let i = 0; i < 100; i++) pacer.countItem(1000);
    assert.equal(pacer.isPaused, false);
    await nextTurn();
  }
});

test("a paused stream is resumed once, in the next turn", async () => {
  let resumes = 0;
  const pacer = new TurnPacer(systemClock, { onWritable: () => void resumes++ });
  pacer.countItem(4 * 1024 * 1024);
  assert.equal(pacer.isPaused, true);
  await nextTurn();
  assert.deepEqual([pacer.isPaused, resumes], [false, 1]);
});

test("a delayed call keeps its outcome, and calls after the pause are not delayed", async () => {
  const pacer = new TurnPacer(systemClock);
  const result = Promise.resolve("sent");
  const error = new Error("failed");
  while (pacer.paceCall(result) === result);
  assert.deepEqual(await Promise.allSettled([pacer.paceCall(result), pacer.paceCall(Promise.reject(error))]), [
    { status: "fulfilled", value: "sent" },
    { status: "rejected", reason: error },
  ]);
  assert.equal(pacer.paceCall(result), result);
});
