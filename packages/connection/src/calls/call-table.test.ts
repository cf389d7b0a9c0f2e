import assert from "node:assert/strict";
import { test } from "node:test";
import { CallRing } from "./call-table.ts";

test("a call is found by its number, however many have come after it", () => {
  const ring = new CallRing<{ readonly number: number }>();
  const open = new Set<number>();
  for (let number = 1; number <= 20_000; number++) {
    ring.add({ number });
    open.add(number);
    // Every hundredth stays open for long.
    const done = number % 100 === 0 ? number - 9000 : number - (number % 7);
    const isOpen = open.delete(done);
    assert.equal(ring.take(done)?.number, isOpen ? done : undefined);
  }
  assert.equal(ring.count, open.size);
  assert.deepEqual(new Set(ring.all().map(({ number }) => number)), open);
  for (const number of open) assert.equal(ring.take(number)?.number, number);
  assert.deepEqual([ring.count, ring.all()], [0, []]);
});
