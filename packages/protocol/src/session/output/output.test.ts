import assert from "node:assert/strict";
import { test } from "node:test";
import type { Writer } from "@pipit/codec";
import type { ByteStream } from "@pipit/core";
import { maxCopiedBytes, SlabPool } from "@pipit/connection/internal";
import { BulkSend } from "./bulk-send.ts";
import { Output } from "./output.ts";
import { FrameType } from "../frames/constants.ts";

const kibibyte = 1024;

/** A stream that accepts everything or nothing, and records what is written to it. */
class Sink implements ByteStream {
  readonly peer = { address: "nowhere:1", secure: true, local: true };
  readonly copiesWrites = true;
  readonly writes: number[] = [];
  readonly memory = new Set<ArrayBufferLike>();
  unsentBytes = 0;
  takesNothing = false;

  write(bytes: Uint8Array): boolean {
    return this.writeAll([bytes]);
  }

  writeAll(parts: readonly Uint8Array[]): boolean {
    const size = parts.reduce((sum, { length }) => sum + length, 0);
    for (const { buffer } of parts) this.memory.add(buffer);
    this.writes.push(size);
    if (this.takesNothing) this.unsentBytes += size;
    return !this.takesNothing;
  }

  start(): void {}
  end(): void {}
  destroy(): void {}
  pause(): void {}
  resume(): void {}
}

/** An output on such a stream. It is flushed at the end of each turn. */
class Bench {
  readonly sink = new Sink();
  onFlush = (): void => {};
  onFlushed = (): void => {};
  onRoom = (): void => {};
  readonly output: Output = new Output(
    new SlabPool(),
    {
      scheduleFlush: () => process.nextTick(() => this.output.flush()),
      onFlush: () => {
        this.onFlush();
        return false;
      },
      onFlushed: () => this.onFlushed(),
      onRoom: () => this.onRoom(),
      nowMs: () => 0,
    },
    "server",
  );

  constructor() {
    this.output.attach(this.sink);
  }

  /** Writes an item of this size, as a session does. */
  item(bytes: number): void {
    const { output } = this;
    const start = output.begin(FrameType.item, 0, bytes);
    output.writer.pos += bytes;
    output.end(start);
    output.countItem(bytes);
    output.flushItemsEarly();
  }

  drain(): void {
    this.sink.takesNothing = false;
    this.sink.unsentBytes = 0;
    this.output.onDrain();
  }
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test("without small messages, the first item of a turn is written at once, and the others in parts of 1 MiB", async () => {
  const bench = new Bench();
  for (let i = 0; i < 60; i++) bench.item(64 * kibibyte);
  await turn();
  const inKibibytes = bench.sink.writes.map((size) => Math.floor(size / kibibyte));
  assert.deepEqual(inKibibytes.slice(0, 3), [64, 1024, 1024]);
});

test("beside small messages, each item of 64 KiB is written by itself", async () => {
  const bench = new Bench();
  bench.item(64 * kibibyte);
  for (let i = 0; i < 60; i++) {
    bench.output.countSmall();
    bench.item(64 * kibibyte);
  }
  await turn();
  assert.ok(Math.max(...bench.sink.writes) < 65 * kibibyte, `${Math.max(...bench.sink.writes)} bytes`);
});

test("without small messages, the first chunk of a long message is written by itself, and the others in parts of 1 MiB", async () => {
  const bench = new Bench();
  bench.output.sendBulk(new BulkSend(1, new Uint8Array(2 * 1024 * kibibyte), undefined, () => undefined));
  await turn();
  const inKibibytes = bench.sink.writes.map((size) => Math.floor(size / kibibyte));
  assert.deepEqual(inKibibytes, [64, 1028, 955]);
});

test("frames before a long message are written even if the message is dropped at the last moment", async () => {
  const bench = new Bench();
  const bulk = new BulkSend(1, new Uint8Array(100 * kibibyte), undefined, () => undefined);
  bench.output.end(bench.output.begin(FrameType.request, 0));
  bench.output.sendBulk(bulk);
  bench.onFlush = () => bench.output.dropBulk(bulk);
  await turn();
  assert.deepEqual(bench.sink.writes, [9]);
});

test("frames that are written when a flush is reported follow those of this flush", async () => {
  for (const size of [100, 60 * kibibyte]) {
    const bench = new Bench();
    const { output } = bench;
    const write = (bytes: number): void => {
      const start = output.begin(FrameType.request, 0, bytes);
      output.writer.pos += bytes;
      output.end(start);
    };
    bench.onFlushed = () => {
      bench.onFlushed = () => undefined;
      write(70 * kibibyte);
      output.flushCallsEarly();
      output.flushItemsEarly();
    };
    write(size);
    await turn();
    assert.deepEqual(bench.sink.writes, [size + 9, 70 * kibibyte + 9]);
  }
});

test("a flush while a message is encoded writes no part of its frame, which is written whole afterwards", async () => {
  const bench = new Bench();
  const { output } = bench;
  const start = output.begin(FrameType.reply, 0);
  const encodeTo = (writer: Writer): void => {
    output.end(output.begin(FrameType.error, 1));
    output.flush();
    assert.deepEqual(bench.sink.writes, []);
    writer.pos += 10;
  };
  output.encode({ encodeTo }, undefined);
  output.end(start);
  await turn();
  assert.deepEqual(bench.sink.writes, [9 + 10 + 9]);
});

test("a buffer that the socket did not take at once is used again when it has", async () => {
  const bench = new Bench();
  bench.sink.takesNothing = true;
  bench.item(64 * kibibyte);
  await turn();
  assert.equal(bench.sink.memory.size, 1);
  bench.drain();
  bench.item(64 * kibibyte);
  await turn();
  assert.equal(bench.sink.writes.length, 2);
  assert.equal(bench.sink.memory.size, 1);
});

test("when the socket is the bottleneck, blocked streams and a long message take turns after each drain", async () => {
  const bench = new Bench();
  const { output, sink } = bench;
  const bulk = new BulkSend(1, new Uint8Array(4 * 1024 * kibibyte), undefined, () => undefined);
  let items = 0;
  bench.onRoom = () => {
    for (; !output.waitIfFull(); items++) bench.item(64 * kibibyte);
  };
  sink.takesNothing = true;
  output.sendBulk(bulk);
  await turn();
  assert.ok(output.waitIfFull());

  const senders: string[] = [];
  for (let drains = 0; drains < 4; drains++) {
    const before = { items, sent: bulk.sent };
    output.onMark(output.lastMark, 0);
    sink.unsentBytes = 0;
    output.onDrain();
    await turn();
    if (items > before.items) senders.push("stream");
    if (bulk.sent > before.sent) senders.push("long message");
  }
  assert.deepEqual(senders, ["stream", "long message", "stream", "long message"]);
});

test("endLate writes a frame together with the frames that follow from the same read", async () => {
  const bench = new Bench();
  const { output } = bench;
  const waiter = Promise.resolve()
    .then(() => undefined)
    .then(() => output.end(output.begin(FrameType.request, 1)));
  output.endLate(output.begin(FrameType.pong, 0));
  await waiter;
  await turn();
  assert.deepEqual(bench.sink.writes, [18]);
  output.endLate(output.begin(FrameType.pong, 0));
  await turn();
  assert.deepEqual(bench.sink.writes, [18, 9]);
});

test("later frames do not overwrite flushed frames that a client keeps for retries", () => {
  const kept: Uint8Array[] = [];
  const host = {
    scheduleFlush: () => {},
    onFlush: (bytes: Uint8Array) => {
      kept.push(bytes);
      return true;
    },
    onFlushed: () => {},
    onRoom: () => {},
    nowMs: () => 0,
  };
  const output = new Output(new SlabPool(), host, "client");
  output.attach(new Sink());
  for (const value of [1, 2, 3]) {
    // Smaller output is copied when it is flushed, so it would never share memory with a write buffer.
    output.append(new Uint8Array(maxCopiedBytes + 1).fill(value));
    output.flush();
  }
  const distinctValues = kept.map((bytes) => [...new Set(bytes)]);
  assert.deepEqual(distinctValues, [[1], [2], [3]]);
});
