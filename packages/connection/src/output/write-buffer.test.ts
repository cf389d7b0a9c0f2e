import assert from "node:assert/strict";
import { test } from "node:test";
import type { Writer } from "@pipit/codec";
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

/** A connection whose socket takes every write at once. */
function connectionOf(pool: SlabPool) {
  const buffer = bufferOf(pool);
  const writes: number[][] = [];
  const write = (bytes: Uint8Array) => writes.push([...bytes]) > 0;
  buffer.attach({ write, copiesWrites: true, unsentBytes: 0 } as never);
  const sendItem = (byte: number) => {
    buffer.append(Uint8Array.of(byte));
    buffer.flushLoneItem();
  };
  return { buffer, writes, sendItem };
}

test("from its second event on, a broadcast uses one write buffer for all connections", (t) => {
  const pool = new SlabPool();
  const connections = Array.from({ length: 100 }, () => connectionOf(pool));
  const publish = (byte: number) => {
    for (const { sendItem } of connections) sendItem(byte);
    for (const { buffer } of connections) buffer.flush();
  };
  publish(1);
  const take = t.mock.method(pool, "take");
  publish(2);
  // A turn without an item, as for a ping, changes nothing.
  for (const { buffer } of connections) buffer.flush();
  publish(3);
  assert.equal(new Set(take.mock.calls.map(({ result }) => result)).size, 1);
  for (const { writes } of connections) assert.deepEqual(writes, [[1], [2], [3]]);
});

for (const second of ["item", "trailer"]) {
  test(`an item shares its write with the next ${second}, except once after a lone item`, () => {
    const { buffer, writes, sendItem } = connectionOf(new SlabPool());
    sendItem(0);
    buffer.flush();
    for (let turn = 0; turn < 3; turn++) {
      sendItem(1);
      if (second === "item") sendItem(2);
      else buffer.append(Uint8Array.of(2));
      buffer.flush();
    }
    assert.deepEqual(writes, [[0], [1], [2], [1, 2], [1, 2]]);
  });
}

const mib = 2 ** 20;
/** Reserves spare room, as the encoder of text does. */
const longText = {
  encodeTo(writer: Writer): void {
    writer.reserve(3 * mib);
    writer.pos += mib;
  },
};

test("a long message behind a long backlog keeps no spare room", () => {
  const buffer = bufferOf(new SlabPool());
  const written: Uint8Array[] = [];
  buffer.attach({ write: (bytes: Uint8Array) => written.push(bytes), unsentBytes: 5 * mib } as never);
  buffer.finishFrame(buffer.beginFrame(0), 0, longText, undefined, Infinity);
  buffer.flush();
  const start = buffer.beginFrame(0);
  buffer.encode(longText, undefined, buffer.writer);
  written.push(buffer.takeFrom(start, 5 * mib));
  assert.deepEqual(
    written.map((bytes) => bytes.buffer.byteLength),
    [mib, mib],
  );
});

test("long messages that are dropped, each with an error in its place, reuse one buffer", () => {
  const buffer = bufferOf(new SlabPool());
  buffer.attach({ write: () => false, unsentBytes: 5 * mib } as never);
  const used = new Set<ArrayBufferLike>();
  for (let turn = 0; turn < 5; turn++) {
    const start = buffer.beginFrame(0);
    buffer.encode(longText, undefined, buffer.writer);
    used.add(buffer.writer.buffer);
    buffer.dropFrom(start);
    buffer.beginFrame(9);
    buffer.flush();
  }
  assert.equal(used.size, 1);
});
