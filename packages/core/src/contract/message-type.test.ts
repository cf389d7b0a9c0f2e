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
