import assert from "node:assert/strict";
import { test } from "node:test";
import { virtualClock } from "@pipit/simulation";
import { RetryBudget } from "./retry-budget.ts";

function spend(budget: RetryBudget): number {
  let count = 0;
  while (budget.withdraw()) count++;
  return count;
}

test("without any calls, the budget is 10 retries for each second of the window, all at once", () => {
  assert.equal(spend(new RetryBudget(virtualClock())), 100);
});

test("every five calls in the window allow one more retry", () => {
  const budget = new RetryBudget(virtualClock());
  for (let index = 0; index < 1000; index++) budget.deposit();
  assert.equal(spend(budget), 300);
});

test("calls and retries leave the window after ten seconds, in steps of a second", async () => {
  const clock = virtualClock();
  const budget = new RetryBudget(clock);
  for (let index = 0; index < 1000; index++) budget.deposit();
  assert.equal(spend(budget), 300);
  await clock.advance(9000);
  assert.equal(spend(budget), 0);
  await clock.advance(1000);
  assert.equal(spend(budget), 100);
});

test("calls of a long time without failures do not add up to a larger budget", async () => {
  const clock = virtualClock();
  const budget = new RetryBudget(clock);
  for (let second = 0; second < 600; second++) {
    await clock.advance(1000);
    for (let call = 0; call < 100; call++) budget.deposit();
  }
  assert.equal(spend(budget), 300);
});

test("if all calls fail, retries add at most 20 % and 10 per second to the load", async () => {
  const clock = virtualClock();
  const budget = new RetryBudget(clock);
  let retries = 0;
  for (let second = 0; second < 60; second++) {
    for (let call = 0; call < 1000; call++) {
      budget.deposit();
      if (budget.withdraw()) retries++;
    }
    await clock.advance(1000);
  }
  assert.ok(retries <= 60_000 * 0.2 + 60 * 10 + 100, `${retries} retries`);
  assert.ok(retries >= 60_000 * 0.2, `${retries} retries`);
});

test("invalid options of a budget are refused", () => {
  assert.throws(() => new RetryBudget(virtualClock(), { ratio: -1 }), /budget\.ratio/);
  assert.throws(() => new RetryBudget(virtualClock(), { perSecond: -1 }), /budget\.perSecond/);
  assert.throws(() => new RetryBudget(virtualClock(), { windowMs: 9 }), /budget\.windowMs/);
});

test("the smallest budget is valid, and so is one given as text", () => {
  assert.equal(spend(new RetryBudget(virtualClock(), { ratio: 0, perSecond: 100, windowMs: 10 })), 1);
  assert.equal(spend(new RetryBudget(virtualClock(), { ratio: "0.5", perSecond: "1" } as never)), 10);
});

test("a window that begins late on the clock moves like any other, also after a long pause", async () => {
  const clock = virtualClock(1_000_000);
  const budget = new RetryBudget(clock);
  for (const [pauseMs, count] of [
    [0, 100],
    [9999, 0],
    [1, 100],
    [25_000, 100],
  ] as const) {
    await clock.advance(pauseMs);
    assert.equal(spend(budget), count);
  }
});

test("a call without retries of its own takes none from the budget", () => {
  const budget = new RetryBudget(virtualClock(), { perSecond: 0.1 });
  assert.deepEqual(
    [0, 1, 1].map((left) => budget.withdrawFor(left)),
    ["tree spent", undefined, "budget spent"],
  );
});
