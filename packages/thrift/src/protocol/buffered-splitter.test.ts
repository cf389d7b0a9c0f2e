import assert from "node:assert/strict";
import { test } from "node:test";
import { Writer } from "@pipit/codec";
import { BufferedSplitter } from "./buffered-splitter.ts";
import { HeadReader, MessageType, mostHeadBytes, writeHead } from "./message-head.ts";
import { binary, compact, type Protocol } from "./protocol.ts";
import { WireType } from "./wire-type.ts";

const name = new TextEncoder().encode("store");

/** A call whose argument is a map of `count` entries, from strings of `count` bytes to lists of `count` integers. */
function callOf(protocol: Protocol, seqid: number, count: number) {
  const writer = new Writer();
  writer.reserve(mostHeadBytes(name));
  writer.pos = writeHead(writer, protocol, MessageType.call, name, seqid);
  const out = protocol.output(writer);
  const outer = out.beginStruct();
  out.field(1, WireType.map);
  out.map(WireType.string, WireType.list, count);
  for (let entry = 0; entry < count; entry++) {
    out.binary(new Uint8Array(count));
    out.list(WireType.i32, count);
    for (let item = 0; item < count; item++) out.i32(item * 100_000);
  }
  out.boolField(2, true);
  out.endStruct(outer);
  return writer.take();
}

for (const protocol of [binary, compact]) {
  test(`oversized ${protocol.name} messages are reported once and not stored, wherever the chunks end`, () => {
    const maxMessageBytes = 100;
    const stream = Buffer.concat([1, 40, 20, 2].map((count, seqid) => callOf(protocol, seqid, count)));
    for (const chunkBytes of [1, 2, 3, 7, 64, 101, 1000, stream.length]) {
      const seen: string[] = [];
      const head = new HeadReader();
      const record = (what: string) => (bytes: Uint8Array, start: number, end: number) => {
        assert.equal(head.read(protocol, bytes, start, end), "ok");
        seen.push(`${what} ${head.seqid}`);
      };
      const splitter = new BufferedSplitter(protocol, {
        maxMessageBytes,
        isReading: true,
        onMessage: record("message"),
        onTooLong: record("too long"),
        onFault: (message) => assert.fail(message),
      });
      for (let at = 0; at < stream.length; at += chunkBytes) {
        splitter.push(stream.subarray(at, at + chunkBytes));
        assert.ok(splitter.heldBytes <= maxMessageBytes);
      }
      assert.deepEqual(seen, ["message 0", "too long 1", "too long 2", "message 3"], `chunks of ${chunkBytes}`);
      assert.equal(splitter.isPartial, false);
    }
  });

  test(`long ${protocol.name} messages stay intact while two connections exchange pooled buffers`, () => {
    const connections = [
      [200, 120, 1, 160],
      [130, 210, 150, 2],
    ].map((counts) => {
      const sent = counts.map((count, seqid) => callOf(protocol, seqid, count));
      const received: Buffer[] = [];
      const splitter = new BufferedSplitter(protocol, {
        maxMessageBytes: 1_000_000,
        isReading: true,
        onMessage: (bytes, start, end) => void received.push(Buffer.from(bytes.subarray(start, end))),
        onTooLong: () => assert.fail("too long"),
        onFault: (message) => assert.fail(message),
      });
      return { stream: Buffer.concat(sent), received, splitter };
    });
    const chunkBytes = 20_000;
    for (let at = 0; connections.some(({ stream }) => at < stream.length); at += chunkBytes)
      for (const { stream, splitter } of connections) splitter.push(stream.subarray(at, at + chunkBytes));
    for (const { stream, received } of connections) assert.ok(Buffer.concat(received).equals(stream));
  });

  test(`a malformed byte in a skipped ${protocol.name} message is a protocol error`, () => {
    const events: string[] = [];
    const splitter = new BufferedSplitter(protocol, {
      maxMessageBytes: 100,
      isReading: true,
      onMessage: () => events.push("message"),
      onTooLong: () => events.push("too long"),
      onFault: (message) => events.push(message),
    });
    splitter.push(callOf(protocol, 1, 20).subarray(0, -1));
    assert.equal(splitter.isPartial, true);
    splitter.push(Uint8Array.of(0x1e));
    assert.match(events.join(), /^too long,unknown wire type \d+$/);
  });
}
