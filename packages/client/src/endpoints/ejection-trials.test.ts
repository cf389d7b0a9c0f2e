import assert from "node:assert/strict";
import { test } from "node:test";
import type { Ejection, EndpointStats } from "@pipit/balancer";
import type { AttemptReport } from "./attempt-report.ts";
import { EjectionTrials } from "./ejection-trials.ts";

const timeoutMs = 1_000;
const success = { result: "ok", isFault: false } as const;
const failure = { result: "failed", isFault: true } as const;

/** Trials for a pool in which the endpoint `up` takes the calls, and the others are ejected for the given reasons. */
function setUp(reasons?: Readonly<Record<string, Ejection["reason"]>>) {
  const ejected = new Map(Object.entries(reasons ?? { down: "success_rate" }));
  const trials = new EjectionTrials({
    stats: () =>
      [{ id: "up" }, ...[...ejected].map(([id, reason]) => ({ id, ejection: { reason } }))] as EndpointStats[],
    restore: (id) => ejected.delete(id),
  });
  const record = (id: string, end: Pick<AttemptReport, "result" | "isFault">, nowMs = 0, elapsedMs = 1): boolean => {
    const sentAtMs = nowMs - elapsedMs;
    return trials.record({ id, ...end, sentAtMs, nowMs, deadlineMs: sentAtMs + timeoutMs });
  };
  /** Records failures at `up` until a trial is due. Returns their number and the trial's endpoint, if there is one. */
  const failUntilTrial = (nowMs: number): { count: number; id: string } | undefined => {
    for (let count = 1; count <= 100; count++) {
      record("up", failure, nowMs);
      const id = trials.take();
      if (id !== undefined) return { count, id };
    }
    return undefined;
  };
  return { trials, ejected, record, failUntilTrial };
}

test("five failures earn one trial call, whose success restores the endpoint", () => {
  const { trials, ejected, record, failUntilTrial } = setUp();
  assert.deepEqual(failUntilTrial(0), { count: 5, id: "down" });
  assert.equal(trials.take(), undefined);
  assert.equal(record("down", success), true);
  assert.equal(ejected.size, 0);
});

test("each failed trial doubles the failures and the time that the next one needs, up to eight times", () => {
  const { record, failUntilTrial } = setUp();
  const counts = [0, 1, 2, 3, 4].map((minute) => {
    const trial = failUntilTrial(minute * 60_000);
    assert.equal(record("down", failure), false);
    return trial?.count;
  });
  assert.deepEqual(counts, [5, 10, 20, 40, 40]);

  const spaced = setUp();
  spaced.failUntilTrial(0);
  for (const dueMs of [1_000, 3_000, 7_000, 11_000]) {
    spaced.record("down", failure);
    assert.equal(spaced.failUntilTrial(dueMs - 1), undefined);
    assert.equal(spaced.failUntilTrial(dueMs)?.id, "down");
  }
});

test("a successful trial resets the backoff", () => {
  const { record, failUntilTrial } = setUp({ first: "success_rate", second: "success_rate" });
  assert.equal(failUntilTrial(0)?.id, "first");
  record("first", success);
  assert.deepEqual(failUntilTrial(500), { count: 5, id: "second" });
});

test("ejected endpoints take turns, except those that the application has ejected", () => {
  const { failUntilTrial } = setUp({ first: "success_rate", byApplication: "manual", second: "success_rate" });
  const ids = [0, 60_000, 120_000].map((nowMs) => failUntilTrial(nowMs)?.id);
  assert.deepEqual(ids, ["first", "second", "first"]);
});

test("a success counts as slow above a quarter of its timeout and twice the quickest success", () => {
  const earnsTrial = (quickestMs: number, elapsedMs: number): boolean => {
    const { trials, record } = setUp();
    record("up", success, 0, quickestMs);
    for (let count = 0; count < 5; count++) record("up", success, 0, elapsedMs);
    return trials.take() !== undefined;
  };
  assert.deepEqual([earnsTrial(10, 250), earnsTrial(10, 251)], [false, true]);
  assert.deepEqual([earnsTrial(300, 600), earnsTrial(300, 601)], [false, true]);
});

test("rare failures never add up to a trial, but frequent ones do", () => {
  const earnsTrial = (successesPerFailure: number): boolean => {
    const { trials, record } = setUp();
    for (let count = 0; count < 100; count++) {
      record("up", failure);
      for (let index = 0; index < successesPerFailure; index++) record("up", success);
    }
    return trials.take() !== undefined;
  };
  assert.deepEqual([earnsTrial(20), earnsTrial(15)], [false, true]);
});

test("a trial does not restore an endpoint that the application has ejected meanwhile, and counts only once", () => {
  const { ejected, record, failUntilTrial } = setUp();
  failUntilTrial(0);
  ejected.set("down", "manual");
  assert.equal(record("down", success), false);
  ejected.set("down", "success_rate");
  assert.equal(record("down", success), false);
});

test("neither successes nor failures without an ejection delay a later trial", () => {
  const { ejected, record, failUntilTrial } = setUp({});
  for (let count = 0; count < 5; count++) record("up", failure);
  for (let count = 0; count < 100; count++) record("up", success);
  ejected.set("down", "success_rate");
  assert.deepEqual(failUntilTrial(500), { count: 5, id: "down" });
});
