import assert from "node:assert/strict";
import { test } from "node:test";
import { bytes, Reader } from "@pipit/codec";
import { decodeMessage, type MessageType } from "./message-type.ts";

const type: MessageType = { codec: bytes, schema: "bytes", longBytes: 0, validate: undefined };

test("received bytes share their buffer with no other message, since a program may transfer it", () => {
  const message = bytes.encode(new Uint8Array(60_000).fill(7), { copy: true });
  const decode = (reader: Reader): Uint8Array => decodeMessage(bytes, type, reader, "internal", "Reply") as Uint8Array;

  const alone = decode(new Reader(message));
  assert.equal(alone.buffer, message.buffer); // no copy

  const read = new Uint8Array(message.length + 100);
  read.set(message);
  const first = decode(new Reader(read, 0, message.length));
  assert.deepEqual([first.length, first.at(-1)], [60_000, 7]);
  assert.notEqual(first.buffer, read.buffer);
});

test("a user's own codec that returns a view does not get the read buffer, which other calls reuse", () => {
  const decodeFrom = (reader: Reader): Uint8Array => reader.bytes.subarray(reader.pos, reader.end);
  const codec = Object.assign(Object.create(bytes) as typeof bytes, { decodeFrom });
  const buffer = Uint8Array.of(9, 1, 2, 9);
  const message = decodeMessage(codec, { ...type, codec }, new Reader(buffer, 1, 3), "internal", "Reply");
  buffer.fill(0);
  assert.deepEqual(message, Uint8Array.of(1, 2));
});
