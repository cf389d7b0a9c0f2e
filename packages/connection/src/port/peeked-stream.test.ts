import assert from "node:assert/strict";
import { test } from "node:test";
import type { ByteStream } from "@pipit/core";
import { PeekedStream } from "./peeked-stream.ts";

test("input is no longer collected once the port has answered and ended the stream", () => {
  const sizes: number[] = [];
  const stream = new PeekedStream({ end() {} } as ByteStream, {
    onFirst: (bytes) => void sizes.push(bytes.length),
    onEarlyClose() {},
  });
  stream.onData(new Uint8Array(1));
  stream.onData(new Uint8Array(2));
  stream.end();
  stream.onData(new Uint8Array(1000));
  assert.deepEqual(sizes, [1, 3]);
});
