import assert from "node:assert/strict";
import { test } from "node:test";
import { Writer } from "@pipit/codec";
import { SlabPool } from "./slab-pool.ts";

test("a message gets no buffer that is far too large, since a slow reader would hold on to it", () => {
  const pool = new SlabPool();
  const large = new Writer(1_000_000);
  pool.give(large);
  assert.equal(pool.findLong(40_000), undefined);
  assert.equal(pool.findLong(1_000_001), undefined);
  assert.equal(pool.findLong(300_000), large);
  assert.equal(pool.findLong(300_000), undefined);
});

test("a slab that has grown serves long messages", () => {
  const pool = new SlabPool();
  const slab = pool.take();
  slab.reserve(200_000);
  pool.give(slab);
  assert.equal(pool.findLong(100_000), slab);
  assert.notEqual(pool.take(), slab);
});

test("a full pool drops its oldest buffers, so that it follows the size of the messages", () => {
  const pool = new SlabPool();
  const [first, second, third] = [new Writer(4_190_000), new Writer(4_190_000), new Writer(300_000)] as const;
  for (const writer of [first, second, third, new Writer(9_000_000)]) pool.give(writer);
  assert.equal(pool.findLong(100_000), third);
  assert.equal(pool.findLong(4_000_000), second);
  assert.equal(pool.findLong(4_000_000), undefined);
});

test("a new write buffer suits the expected output, since a broadcast takes one for each connection", () => {
  const sizes = [0, 100, 3000, 20_000, 1_000_000].map((bytes) => new SlabPool().take(bytes).bytes.length);
  assert.deepEqual(sizes, [2048, 2048, 6000, 40_000, 65_536]);
});
