// Runs in its own process: a row that has exceeded its limit concerns all later validations.
import assert from "node:assert/strict";
import { test } from "node:test";
import { hasRoomForRows, ValidationMemory } from "./validation-memory.ts";

const mib = 2 ** 20;

/** Returns a watch of a heap whose limit is 100 MiB, and that heap. */
function heapOf(oldMib = 60) {
  const heap = { usedMib: 5 };
  const measure = () => ({ usedBytes: heap.usedMib * mib, limitBytes: 100 * mib });
  return { heap, memory: new ValidationMemory(measure, () => oldMib * mib) };
}

/** Validates 1,000 values at each usage, in MiB. Returns whether it was stopped. */
function isStopped(usages: readonly number[], { stepsPerValue = 0, oldMib = 60 } = {}): boolean {
  const { heap, memory } = heapOf(oldMib);
  let hasRoom = true;
  let steps = 1e9;
  for (heap.usedMib of usages) for (let i = 0; i < 1000; i++) hasRoom = memory.hasRoom((steps += stepsPerValue));
  if (hasRoom) assert.equal(memory.confirm("result"), "result");
  else assert.throws(() => memory.confirm("result"), { code: "resource_exhausted" });
  return !hasRoom;
}

/** The lowest usage at which a validation is stopped, if it began at `startMib`. */
function limitOf(options: Parameters<typeof isStopped>[1], startMib = 5): number | undefined {
  return Array.from({ length: 100 }, (_, usedMib) => usedMib).find((used) => isStopped([startMib, used], options));
}

test("a validation may fill nine tenths of the old generation, or three fifths of a heap that is mostly young", () => {
  assert.deepEqual([limitOf({ oldMib: 90 }), limitOf({ oldMib: 30 })], [82, 61]);
});

test("an asynchronous validation keeps a reserve for each started step, but at most half of its growth", () => {
  const limits = [1, 10, 1000].map((stepsPerValue) => limitOf({ oldMib: 90, stepsPerValue }));
  assert.deepEqual(limits, [81, 72, 56]);
  assert.equal(limitOf({ oldMib: 30, stepsPerValue: 1 }), 41);
});

test("an asynchronous validation needs no reserve for a cache", () => {
  assert.equal(limitOf({ oldMib: 90, stepsPerValue: 1000 }, 40), 68);
});

test("a cache that fills the heap does not stop a validation that needs little", () => {
  assert.deepEqual([isStopped([75, 94]), isStopped([75, 94], { stepsPerValue: 1000 })], [false, false]);
});

test("garbage at the start does not hide the growth", () => {
  assert.ok(isStopped([80, 20, 70]));
});

test("a stopped validation stays stopped after a collection", () => {
  assert.ok(isStopped([5, 70, 5]));
});

test("what other code allocates while a validation waits does not stop it", async () => {
  const { heap, memory } = heapOf();
  memory.hasRoom(0);
  await Promise.resolve();
  heap.usedMib = 80;
  for (let i = 0; i < 1000; i++) assert.ok(memory.hasRoom(0));
});

test("a validation that fills the heap between its waits is stopped, and not for the steps of others", async () => {
  const { heap, memory } = heapOf();
  for (let steps = 0; heap.usedMib < 100 && memory.hasRoom(steps); steps += 1e6) {
    heap.usedMib++;
    await Promise.resolve();
  }
  assert.equal(heap.usedMib, 61);
});

test("after rows that have exceeded their limit, a full heap stops a validation that needs little", () => {
  const row = {};
  assert.ok(hasRoomForRows(row));
  assert.deepEqual([isStopped([55, 60]), isStopped([55, 61]), row], [false, true, {}]);
});
