// Runs in its own process: it measures the heap.
import assert from "node:assert/strict";
import { test } from "node:test";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { times } from "../fuzz/support/growth.ts";
import { array, codecFromSchema, struct, u8 } from "../src/index.ts";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

const rowCount = 4000;

function usedBytes(): number {
  collectGarbage();
  return getHeapStatistics().used_heap_size;
}

test("a field whose name is a number does not allocate an array of that length in each row", () => {
  const Rows = array(struct({ 1000: u8 }));
  const rows = times(rowCount, () => ({ 1000: 1 }));
  const encoded = Rows.encode(rows);
  const before = usedBytes();
  const decoded = codecFromSchema(Rows.schema).decode(encoded);
  const bytesPerRow = (usedBytes() - before) / rowCount;
  assert.ok(bytesPerRow < 1000, `${bytesPerRow} bytes for each row`);
  assert.deepEqual(decoded, rows);
});
