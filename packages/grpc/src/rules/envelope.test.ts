import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { reassemblyPool } from "@pipit/connection/internal";
import { messagePrefixBytes, type MessageSink, type PartialMessage, readMessages } from "./envelope.ts";

const messageBytes = 1024 * 1024;
const frameBytes = 16 * 1024;

/** Receives a random message, one DATA frame in each step, and checks it. */
function* receive(): Generator<void, void> {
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
    yield;
  }
  assert.equal(received.length, 1);
  assert.ok(received[0]?.equals(body.subarray(messagePrefixBytes)));
}

test("a long message reuses every buffer that an earlier one has outgrown", (t) => {
  const take = t.mock.method(reassemblyPool, "take");
  const countBuffers = (): number => new Set(take.mock.calls.map(({ result }) => result?.buffer)).size;
  Array.from(receive());
  const count = countBuffers();
  assert.ok(count > 1);
  Array.from(receive());
  assert.equal(countBuffers(), count);
});

test("interleaved long messages stay intact while they exchange buffers", () => {
  let running: Generator<void, void>[] = [];
  for (let step = 0; step < 6 || running.length > 0; step++) {
    if (step < 6) running.push(receive());
    running = running.filter((each) => each.next().done !== true);
  }
});
