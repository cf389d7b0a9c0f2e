// Runs in its own process: it measures the heap, and turns code generation off.
import assert from "node:assert/strict";
import { test } from "node:test";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { times } from "../fuzz/support/growth.ts";
import { decodedSize } from "../src/bytes/decoded-size.ts";
import { disableCodeGeneration } from "../src/support/may-compile.ts";
import { decode, encode } from "./cbor-support.ts";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;
disableCodeGeneration();

const rowCount = 20_000;
const skip = "Bun" in globalThis && "the charges are V8's sizes";

function usedBytes(): number {
  collectGarbage();
  return getHeapStatistics().used_heap_size;
}

const keyLists = {
  "20 keys": times(20, (i) => `a${i}`),
  "32 keys": times(32, (i) => `b${i}`),
  "an inherited name": [...times(31, (i) => `c${i}`), "valueOf"],
  "a small numeric key": ["4"],
  "a large numeric key": ["100000"],
};

for (const [name, keys] of Object.entries(keyLists)) {
  test(`repeated maps with ${name} take less than twice the memory that is charged`, { skip }, () => {
    // A row with a prototype would create the hidden classes that the decoder's objects then share.
    const row = Object.create(null) as Record<string, number>;
    for (const key of keys) row[key] = 1;
    const encoded = encode(new Array(rowCount).fill(row));
    const before = usedBytes();
    const wordLimit = 2 ** 30;
    decodedSize.wordsLeft = wordLimit;
    const rows = decode(encoded) as object[];
    const chargedBytes = 8 * (wordLimit - decodedSize.wordsLeft);
    const takenBytes = usedBytes() - before;
    assert.ok(takenBytes < 2 * chargedBytes, `took ${takenBytes} bytes, charged ${chargedBytes}`);
    assert.deepEqual(rows.at(-1), { ...row });
  });
}
