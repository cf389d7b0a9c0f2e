import assert from "node:assert/strict";
import { test } from "node:test";
import { reassemblyPool } from "../framing/reassembly-pool.ts";
import { EncodedRequest } from "./encoded-request.ts";

const bufferBytes = 100_000;

/** Delivers a request of `size` ones in a pooled buffer, as a transport does. */
function receive(size: number): { request: EncodedRequest; buffer: ArrayBufferLike } {
  const bytes = reassemblyPool.take(bufferBytes).fill(1);
  const request = new EncodedRequest();
  request.set(bytes, 0, size);
  request.keep();
  reassemblyPool.release(bytes);
  return { request, buffer: bytes.buffer };
}

function isReused(buffer: ArrayBufferLike): boolean {
  return reassemblyPool.take(bufferBytes).fill(2).buffer === buffer;
}

test("a waiting request stays in its pooled buffer until it is dropped", () => {
  const { request, buffer } = receive(bufferBytes);
  assert.ok(request.bytes.buffer === buffer && !isReused(buffer));
  request.drop();
  assert.ok(isReused(buffer));
});

test("a waiting request is copied out of a buffer that is much longer", () => {
  const { request, buffer } = receive(60_000);
  assert.ok(isReused(buffer));
  assert.equal(request.bytes.buffer.byteLength, 60_000);
  assert.ok(request.bytes.every((byte) => byte === 1));
});

test("a buffer is not reused during decoding, even if the call ends, and is released if decoding fails", () => {
  const { request, buffer } = receive(bufferBytes);
  const read = (): never => {
    request.drop();
    throw new Error(`reused: ${isReused(buffer)}`);
  };
  assert.throws(() => request.take(read, undefined, undefined), /reused: false/);
  assert.ok(isReused(buffer));
});
