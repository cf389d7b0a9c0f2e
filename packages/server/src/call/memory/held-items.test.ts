import assert from "node:assert/strict";
import { test } from "node:test";
import { type CallSource, isRpcError } from "@pipit/core";
import { heapStatistics } from "@pipit/core/internal";
import { holdItem } from "./held-items.ts";

const text = "x".repeat(2 ** 20);

/** Returns an item that is measured as larger than the heap. Its rows share their text, so it takes little memory. */
const hugeItem = () => ({ rows: new Array<string>(Math.ceil(heapStatistics().limitBytes / text.length)).fill(text) });

test("one item that links to a large cache leaves room for others, but a connection holds only two such items", () => {
  const source = { running: 0 } as CallSource;
  const held = [hugeItem(), { text }, hugeItem(), hugeItem()].map((item) => holdItem(source, item, () => item));
  for (const release of held) if (typeof release === "function") release();
  assert.deepEqual(held.map(isRpcError), [false, false, false, true]);
});

test("a connection holds several batches of over 100,000 small rows", () => {
  const source = { running: 0 } as CallSource;
  const batches = Array.from({ length: 3 }, () => Array.from({ length: 101_000 }, () => ({ x: 1 })));
  const held = batches.map((item) => holdItem(source, item, () => item));
  for (const release of held) if (typeof release === "function") release();
  assert.deepEqual(held.map(isRpcError), [false, false, false]);
});
