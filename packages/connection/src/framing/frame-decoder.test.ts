import assert from "node:assert/strict";
import { test } from "node:test";
import { viewOf } from "@pipit/codec/internal";
import { FrameDecoder, type FrameLayout } from "./frame-decoder.ts";

/** A 16-bit length, then the payload. Payloads of 60,000 bytes and more are discarded. */
const layout: FrameLayout<number[][]> = {
  headerBytes: 2,
  frameBytes: (bytes, start) => 2 + viewOf(bytes).getUint16(start),
  readFrames(bytes, start, end, frames) {
    let pos = start;
    while (end - pos >= 2) {
      const next = pos + this.frameBytes(bytes, pos, frames);
      if (next - pos < 60_002) {
        if (next > end) break;
        frames.push([...bytes.subarray(pos + 2, next)]);
      }
      pos = next;
    }
    return pos;
  },
};

test("frames do not depend on the size of reads, and an oversized frame is discarded", () => {
  const stream = Uint8Array.of(0, 2, 7, 8, 0, 0, 0xea, 0x60, ...new Uint8Array(60_000), 0, 1, 9);
  for (const size of [1, 2, 3, 5, 7, 4096, stream.length]) {
    const frames: number[][] = [];
    const decoder = new FrameDecoder(layout, frames);
    for (let pos = 0; pos < stream.length; pos += size) decoder.push(stream.subarray(pos, pos + size));
    assert.deepEqual(frames, [[7, 8], [], [9]]);
    assert.equal(decoder.isPartial, false);
  }
});

test("an announced length is allocated only after a sixteenth of the frame has arrived", () => {
  const decoder = new FrameDecoder(layout, []);
  decoder.push(Uint8Array.of(0x80, 0, 1));
  assert.equal(decoder.allocatedBytes, 1024);
  decoder.push(new Uint8Array(2048));
  assert.equal(decoder.allocatedBytes, 2 + 0x8000);
});
