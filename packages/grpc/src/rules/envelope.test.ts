import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { messagePrefixBytes, type MessageSink, type PartialMessage, readMessages } from "./envelope.ts";

const messageBytes = 1024 * 1024;
const frameBytes = 16 * 1024;

/** Receives a random message, one DATA frame in each step, and checks it. Adds the large buffers it uses to `buffers`. */
function* receive(buffers: Set<Uint8Array>): Generator<void, void> {
  const body = randomBytes(messagePrefixBytes + messageBytes);
  body.writeUInt8(0);
  body.writeUInt32BE(messageBytes, 1);
  const received: Buffer[] = [];
  const sink: MessageSink = {
    maxMessageBytes: messageBytes,
    isReading: true,
    allowsPooling: true,
    onMessage: (bytes, start, end) => void received.push(Buffer.from(bytes.subarray(start, end))),
  };
  let partial: PartialMessage | undefined;
  for (let pos = 0; pos < body.length; pos += frameBytes) {
    partial = readMessages(partial, body, pos, Math.min(pos + frameBytes, body.length), sink);
    if (partial?.pooled !== undefined) buffers.add(partial.pooled);
    yield;
  }
  assert.equal(received.length, 1);
  assert.ok(received[0]?.equals(body.subarray(messagePrefixBytes)));
}

test("a long message reuses every buffer that an earlier one has outgrown", () => {
  const buffers = new Set<Uint8Array>();
  Array.from(receive(buffers));
  const { size } = buffers;
  assert.ok(size > 1);
  Array.from(receive(buffers));
  assert.equal(buffers.size, size);
});

test("interleaved long messages stay intact while they exchange buffers", () => {
  let running: Generator<void, void>[] = [];
  for (let step = 0; step < 6 || running.length > 0; step++) {
    if (step < 6) running.push(receive(new Set()));
    running = running.filter((each) => each.next().done !== true);
  }
});
