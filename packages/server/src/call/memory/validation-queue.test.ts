import assert from "node:assert/strict";
import { test } from "node:test";
import { virtualClock } from "@pipit/simulation";
import { ValidationQueue } from "./validation-queue.ts";

/** A queue for 100 values. Each validation records its state, and waits until `end` is called. */
function createRig() {
  const clock = virtualClock();
  const queue = new ValidationQueue(100);
  function add(values: number, isCounted = true, remainingMs = Infinity) {
    const validation = { state: "waiting", end: (): void => {} };
    function start(): void {
      validation.state = "running";
      validation.end = queue.hold(values);
    }
    if (queue.isFreeFor(values)) start();
    else
      validation.end = queue.enqueue(
        { values, remainingMs, start, refuse: ({ code }) => (validation.state = code) },
        clock,
        isCounted,
      );
    return validation;
  }
  return { clock, add };
}

const statesOf = (validations: readonly { state: string }[]): string[] => validations.map(({ state }) => state);

test("validations run together up to the limit, a larger one runs alone, and none overtakes another", () => {
  const { add } = createRig();
  const [first, second, large, last] = [add(60), add(40), add(500), add(1)];
  first.end();
  assert.deepEqual(statesOf([second, large, last]), ["running", "waiting", "waiting"]);
  second.end();
  assert.deepEqual(statesOf([large, last]), ["running", "waiting"]);
  large.end();
  assert.equal(last.state, "running");
});

test("a validation that is withdrawn never starts, and lets the next one start", () => {
  const { add, clock } = createRig();
  const [first, withdrawn, last] = [add(60), add(60), add(40)];
  withdrawn.end();
  assert.equal(last.state, "running");
  first.end();
  assert.deepEqual([withdrawn.state, clock.waitingCount], ["waiting", 0]);
});

test("waiting validations are refused if none ends for 30 s, but not in a long queue that moves", async () => {
  const { add, clock } = createRig();
  const [first, second, third] = [add(100), add(100), add(100)];
  await clock.advance(29_000);
  first.end();
  await clock.advance(29_000);
  assert.deepEqual(statesOf([second, third]), ["running", "waiting"]);
  await clock.advance(1000);
  assert.deepEqual(statesOf([second, third]), ["running", "resource_exhausted"]);
});

test("a stall refuses a validation after half of its call's time, but not within 5 s", async () => {
  const { add, clock } = createRig();
  add(60);
  const waiting = [add(60, true, 6000), add(60, true, 20_000), add(40, true, 20_001)];
  await clock.advance(4999);
  assert.deepEqual(statesOf(waiting), ["waiting", "waiting", "waiting"]);
  await clock.advance(1);
  assert.deepEqual(statesOf(waiting), ["resource_exhausted", "waiting", "waiting"]);
  await clock.advance(5000);
  assert.deepEqual(statesOf(waiting), ["resource_exhausted", "resource_exhausted", "running"]);
});

test("a validation that is withdrawn does not end a stall", async () => {
  const { add, clock } = createRig();
  const [, waiting, withdrawn] = [add(100), add(100), add(100)];
  await clock.advance(29_500);
  withdrawn.end();
  await clock.advance(500);
  assert.equal(waiting.state, "resource_exhausted");
});

test("a validation without values that wait overtakes the queue", () => {
  const { add } = createRig();
  assert.deepEqual(statesOf([add(500), add(1), add(0)]), ["running", "waiting", "running"]);
});

test("the item of a stream is refused once eight times the limit waits", () => {
  const { add } = createRig();
  for (let i = 0; i < 10; i++) add(100, false);
  assert.throws(() => add(100, false), { code: "resource_exhausted", message: /100 values.*--max-old-space-size/ });
  assert.equal(add(100).state, "waiting");
});
