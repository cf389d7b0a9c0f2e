import assert from "node:assert/strict";
import { test } from "node:test";
import { between, seededRandom } from "@pipit/simulation";
import { CallTable } from "./call-table.ts";

test("a call is found by its id, however many have come after it", () => {
  const table = new CallTable<number>();
  const open = new Set<number>();
  for (let id = 1; id <= 20_000; id++) {
    table.add(id, id);
    open.add(id);
    // Every hundredth stays open for long.
    const done = id % 100 === 0 ? id - 9000 : id - (id % 7);
    const isOpen = open.delete(done);
    assert.equal(table.take(done), isOpen ? done : undefined);
  }
  assert.equal(table.count, open.size);
  assert.deepEqual(new Set(table.all()), open);
  for (const id of open) assert.equal(table.take(id), id);
  assert.deepEqual([table.count, table.all()], [0, []]);
});

test("with HTTP/2's odd ids, the table finds the open streams and no others", () => {
  const random = seededRandom(3);
  const table = new CallTable<number>(2);
  const open = new Set<number>();
  for (let id = 1; id < 60_000; id += 2) {
    table.add(id, id);
    open.add(id);
    // Most streams end soon, some stay for many rounds of the ring.
    const old = id - 2 * between(random, 0, 50);
    if (open.has(old) && old % 101 !== 0) {
      assert.deepEqual(
        [table.get(old), table.take(old), table.take(old), table.get(old)],
        [old, old, undefined, undefined],
      );
      open.delete(old);
    }
    const wanted = between(random, 0, id - 1) | 1;
    assert.equal(table.get(wanted), open.has(wanted) ? wanted : undefined);
    assert.equal(table.count, open.size);
  }
  assert.deepEqual(
    table.all().sort((a, b) => a - b),
    [...open],
  );
});

test("bigint ids that round to the same number stay distinct", () => {
  const table = new CallTable<string>();
  table.add(2n ** 62n, "first");
  table.add(2n ** 62n + 1n, "second");
  assert.deepEqual(table.all(), ["first", "second"]);
  assert.deepEqual([table.take(2n ** 62n + 1n), table.get(2n ** 62n), table.count], ["second", "first", 1]);
});

test("a long-lived call is not found after it was taken", () => {
  const table = new CallTable<string>();
  table.add(1, "old");
  // Takes the old call's slot in the ring.
  table.add(4097, "new");
  assert.deepEqual([table.get(1), table.take(1), table.get(1)], ["old", "old", undefined]);
});
