import assert from "node:assert/strict";
import { test } from "node:test";
import { ValidationMemory } from "./validation-memory.ts";

const mib = 2 ** 20;

/** Returns a heap of 100 MiB, and a validation in it. */
function heapOf() {
  const heap = {
    liveMib: 5,
    garbageMib: 0,
    youngGarbageMib: 0,
    fullCollections: 0,
    usedBytes: () => (heap.liveMib + heap.garbageMib + heap.youngGarbageMib) * mib,
    capacityBytes: () => 100 * mib,
    collect(type: string) {
      heap.youngGarbageMib = 0;
      if (type === "minor") return true;
      heap.garbageMib = 0;
      heap.fullCollections++;
      return true;
    },
  };
  return { heap, memory: new ValidationMemory(heap) };
}

/** Validates 1,000 values at each usage, which is the live MiB and perhaps those of garbage. Returns whether it was stopped. */
function isStopped(usages: readonly (number | readonly [number, number])[], isWideRow = true): boolean {
  const { heap, memory } = heapOf();
  let hasRoom = true;
  for (const usage of usages) {
    [heap.liveMib, heap.garbageMib] = typeof usage === "number" ? [usage, 0] : usage;
    for (let i = 0; i < 1000; i++) hasRoom = memory.hasRoom(isWideRow);
  }
  assert.ok(heap.fullCollections <= 1, "Full collections are rare");
  if (hasRoom) assert.equal(memory.confirm("result"), "result");
  else assert.throws(() => memory.confirm("result"), { code: "resource_exhausted" });
  return !hasRoom;
}

test("a validation may fill 85 % of the heap", () => {
  assert.deepEqual([isStopped([5, 85]), isStopped([5, 86])], [false, true]);
});

test("only wide rows stop a validation", () => {
  assert.deepEqual([isStopped([5, 99], false), isStopped([5, 99], true)], [false, true]);
});

test("a stopped validation skips every kind of value", () => {
  const { heap, memory } = heapOf();
  memory.hasRoom(true);
  heap.liveMib = 90;
  for (let i = 0; i < 1000; i++) memory.hasRoom(true);
  assert.equal(memory.hasRoom(false), false);
});

test("garbage does not stop a validation", () => {
  assert.deepEqual([isStopped([5, [80, 12]]), isStopped([5, [81, 12]])], [false, true]);
});

test("a validation is not stopped if the runtime cannot tell garbage from values in use", () => {
  const { heap, memory } = heapOf();
  heap.collect = () => false;
  memory.hasRoom(true);
  heap.garbageMib = 90;
  assert.ok(Array.from({ length: 1000 }, () => memory.hasRoom(true)).every(Boolean));
});

test("a cache that fills the heap does not stop a validation that keeps little", () => {
  assert.deepEqual([isStopped([88, 93]), isStopped([88, [89, 9]]), isStopped([88, 94])], [false, false, true]);
});

test("young garbage beside a cache causes no full collection, of which V8 tolerates only a few", () => {
  const { heap, memory } = heapOf();
  heap.liveMib = 88;
  for (let i = 0; i < 10_000; i++, heap.youngGarbageMib += 0.01) assert.ok(memory.hasRoom(true));
  assert.equal(heap.fullCollections, 0);
});

test("garbage at the start does not hide the growth", () => {
  assert.ok(isStopped([[20, 70], 20, 91]));
});

test("a stopped validation stays stopped after a collection", () => {
  assert.ok(isStopped([5, 91, 5]));
});

test("what other code allocates while a validation waits does not stop it", async () => {
  const { heap, memory } = heapOf();
  memory.hasRoom(true);
  await Promise.resolve();
  heap.liveMib = 95;
  for (let i = 0; i < 1000; i++) assert.ok(memory.hasRoom(true));
});

test("a validation that fills the heap between its waits is stopped", async () => {
  const { heap, memory } = heapOf();
  while (heap.liveMib < 100 && memory.hasRoom(true)) {
    heap.liveMib++;
    await Promise.resolve();
  }
  assert.equal(heap.liveMib, 86);
});
