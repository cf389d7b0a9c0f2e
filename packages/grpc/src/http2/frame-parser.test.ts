import assert from "node:assert/strict";
import test from "node:test";
import { Reader } from "@pipit/codec";
import { FrameParser, type FrameSink } from "./frame-parser.ts";
import { Flag, FrameType, putFrameHeader } from "./frames.ts";

function frame(type: number, flags: number, streamId: number, payload: Uint8Array): Buffer {
  const bytes = Buffer.alloc(9 + payload.length);
  putFrameHeader(new DataView(bytes.buffer, bytes.byteOffset), 0, payload.length, type, flags, streamId);
  bytes.set(payload, 9);
  return bytes;
}

/** Writes down what the parser reports; the parts of a DATA frame as one. */
function recorder(): { readonly sink: FrameSink; readonly seen: unknown[] } {
  const seen: unknown[] = [];
  let data: Buffer = Buffer.alloc(0);
  const sink: FrameSink = {
    closed: false,
    onFrame(type, flags, streamId, bytes, start, end) {
      seen.push([type, flags, streamId, Buffer.from(bytes.subarray(start, end)).toString()]);
    },
    onData(streamId, flags, bytes, start, end, padding, isLast) {
      data = Buffer.concat([data, bytes.subarray(start, end)]);
      if (!isLast) return;
      seen.push([FrameType.data, flags, streamId, data.toString(), padding]);
      data = Buffer.alloc(0);
    },
  };
  return { sink, seen };
}

const padded = Buffer.concat([Buffer.of(3), Buffer.from("text"), Buffer.alloc(3)]);
const traffic = Buffer.concat([
  frame(FrameType.settings, 0, 0, Buffer.alloc(0)),
  frame(FrameType.data, 0, 1, Buffer.from("hello")),
  frame(FrameType.data, Flag.padded, 3, padded),
  frame(FrameType.headers, 4, 5, Buffer.from("block")),
  frame(FrameType.data, Flag.endStream, 1, Buffer.alloc(0)),
  frame(200, 7, 0x7fffffff, Buffer.from("unknown")),
  frame(FrameType.data, Flag.padded, 3, Buffer.of(0)),
]);
const expected = [
  [4, 0, 0, ""],
  [0, 0, 1, "hello", 0],
  [0, 8, 3, "text", 4],
  [1, 4, 5, "block"],
  [0, 1, 1, "", 0],
  [200, 7, 0x7fffffff, "unknown"],
  [0, 8, 3, "", 1],
];

test("frames are the same, wherever their bytes are cut", () => {
  for (let first = 0; first <= traffic.length; first++) {
    for (let second = first; second <= traffic.length; second++) {
      const { sink, seen } = recorder();
      const parser = new FrameParser(16_384, new Reader());
      for (const part of [traffic.subarray(0, first), traffic.subarray(first, second), traffic.subarray(second)]) {
        parser.push(part, sink);
      }
      assert.deepEqual(seen, expected, `cut at ${first} and ${second}`);
      assert.equal(parser.partial, false);
    }
  }
});

test("an answer in HTTP/1 is named as such, and not as a long frame", () => {
  const answer = Buffer.from("HTTP/1.1 400 Bad Request\r\n\r\n");
  const message = "The server responded with HTTP/1: the port does not serve gRPC, or expects TLS";
  assert.throws(() => new FrameParser(16_384, new Reader()).push(answer, recorder().sink), { message });
});

test("frames come out when their bytes come one by one", () => {
  const { sink, seen } = recorder();
  const parser = new FrameParser(16_384, new Reader());
  for (const byte of traffic) parser.push(Buffer.of(byte), sink);
  assert.deepEqual(seen, expected);
});

const refused: Readonly<Record<string, readonly [frame: Buffer, code: number]>> = {
  "DATA above the announced size": [frame(FrameType.data, 0, 1, Buffer.alloc(20_001)), 6],
  "DATA with more padding than bytes": [frame(FrameType.data, Flag.padded, 1, Buffer.of(2, 0)), 1],
  "padded DATA of no bytes": [frame(FrameType.data, Flag.padded, 1, Buffer.alloc(0)), 6],
};

for (const [name, [bytes, code]] of Object.entries(refused)) {
  test(`the parser refuses ${name} as soon as it can know`, () => {
    assert.throws(() => new FrameParser(20_000, new Reader()).push(bytes.subarray(0, 10), recorder().sink), { code });
  });
}

test("the parser holds no frame of more than 32 KiB, whatever it announced", () => {
  const head = frame(FrameType.headers, 0, 1, Buffer.alloc(32_769)).subarray(0, 9);
  assert.throws(() => new FrameParser(1_000_000, new Reader()).push(head, recorder().sink), { code: 11 });
});
