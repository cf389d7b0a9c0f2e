import assert from "node:assert/strict";
import { test } from "node:test";
import { ValidationMemory } from "./validation-memory.ts";

/** Validates many values at each usage, which is a percentage of the heap's limit. Returns whether it was stopped. */
function isStopped(usages: readonly number[], isAsync = false): boolean {
  let usedBytes = 0;
  const memory = new ValidationMemory(() => ({ usedBytes, limitBytes: 100 }));
  memory.isAsync = isAsync;
  let hasRoom = true;
  for (usedBytes of usages) for (let i = 0; i < 1000; i++) hasRoom = memory.hasRoom();
  if (hasRoom) assert.equal(memory.confirm("result"), "result");
  else assert.throws(() => memory.confirm("result"), { code: "resource_exhausted" });
  return !hasRoom;
}

test("a validation stops once it has filled the heap, and an asynchronous one earlier", () => {
  assert.deepEqual([isStopped([5, 59]), isStopped([5, 61])], [false, true]);
  assert.deepEqual([isStopped([5, 39], true), isStopped([5, 41], true)], [false, true]);
});

test("a cache that fills the heap does not stop a validation that needs little", () => {
  assert.deepEqual([isStopped([75, 94]), isStopped([75, 94], true)], [false, false]);
});

test("garbage at the start does not hide the growth", () => {
  assert.ok(isStopped([80, 20, 70]));
});

test("a stopped validation stays stopped after a collection", () => {
  assert.ok(isStopped([5, 70, 5]));
});

test("what other code allocates while a validation waits does not stop it", async () => {
  let usedBytes = 5;
  const memory = new ValidationMemory(() => ({ usedBytes, limitBytes: 100 }));
  memory.hasRoom();
  await Promise.resolve();
  usedBytes = 80;
  for (let i = 0; i < 1000; i++) assert.ok(memory.hasRoom());
});

test("a validation that fills the heap in small steps between its waits is stopped", async () => {
  let usedBytes = 5;
  const memory = new ValidationMemory(() => ({ usedBytes, limitBytes: 100 }));
  while (usedBytes < 100 && memory.hasRoom()) {
    usedBytes++;
    await Promise.resolve();
  }
  assert.equal(usedBytes, 61);
});
