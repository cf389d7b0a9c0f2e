import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, until } from "../../tooling/until.ts";

const pause = async (): Promise<void> => undefined;

test("a wait counts its pauses, however long they take, and then names its condition", async () => {
  let checks = 0;
  const waiting = until(() => ++checks < 0, { timeoutMs: 100, intervalMs: 10, pause });
  await assert.rejects(waiting, /Timed out after 100 ms waiting until .*checks/);
  assert.equal(checks, 11);
});

test("a wait on a clock checks once more after a stall that outlasts its limit", async () => {
  let nowMs = 0;
  await until(() => (nowMs += 1000) > 1000, { timeoutMs: 100, now: () => nowMs, pause });
});

test("an error ends until, but eventually tries again and reports the last one", async () => {
  let tries = 0;
  const fail = (): never => assert.fail(`Try ${++tries}`);
  await assert.rejects(until(fail, { pause }), { message: "Try 1" });
  await assert.rejects(eventually(fail, { timeoutMs: 10, pause }), /The last check failed: Try 4$/);
  assert.equal(await eventually(() => (tries < 6 ? fail() : "done"), { pause }), "done");
});
