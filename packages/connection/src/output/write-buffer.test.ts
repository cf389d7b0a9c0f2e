import assert from "node:assert/strict";
import { test } from "node:test";
import { SlabPool, slabBytes } from "./slab-pool.ts";
import { WriteBuffer } from "./write-buffer.ts";

const bufferOf = (pool: SlabPool) => new WriteBuffer(() => {}, { firstBatchBytes: slabBytes, pool });

test("many connections that write a small frame in the same turn hold little memory", () => {
  const pool = new SlabPool();
  const buffers = Array.from({ length: 1000 }, () => bufferOf(pool));
  for (const buffer of buffers) buffer.append(new Uint8Array(17));
  const heldBytes = buffers.reduce((sum, { writer }) => sum + writer.bytes.length, 0);
  assert.ok(heldBytes < 4_000_000, `${heldBytes} bytes`);
});

test("output that outgrows a small buffer is complete, and the connection's next buffer is a whole slab", () => {
  const buffer = bufferOf(new SlabPool());
  const sent = Uint8Array.from({ length: 50_000 }, (_, i) => i % 251);
  for (let start = 0; start < sent.length; start += 100) buffer.append(sent.subarray(start, start + 100));
  assert.deepEqual(new Uint8Array(buffer.take() ?? []), sent);
  assert.equal(buffer.open(1).bytes.length, slabBytes);
});
