import assert from "node:assert/strict";
import { test } from "node:test";
import { any, map, u8 } from "@pipit/codec";
import { decodedSize } from "@pipit/codec/internal";
import { beginDecoding, endDecoding } from "./decoded-size.ts";

test("the counts of a map's colliding keys last only while a received message is decoded", () => {
  const codec = map(any, u8);
  const bytes = codec.encode(new Map(Array.from({ length: 200 }, (_, i) => [(1n << 127n) + BigInt(i), 1])));
  const outer = beginDecoding(true);
  codec.decode(bytes);
  const counted = decodedSize.keyCounts?.size;
  endDecoding(outer);
  assert.deepEqual([counted, decodedSize.keyCounts], [1, undefined]);
  codec.decode(bytes);
  assert.equal(decodedSize.keyCounts, undefined);
});
