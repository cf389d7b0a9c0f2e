import assert from "node:assert/strict";
import { test } from "node:test";
import { toHex } from "../support/to-hex.ts";
import { systemRandom } from "./system-random.ts";

test("no random byte is handed out twice, and results share no memory", (t) => {
  let next = 0;
  // Consecutive numbers show which part of the pool a result comes from.
  t.mock.method(crypto, "getRandomValues", (array: Uint8Array) => {
    const words = new Uint32Array(array.buffer);
    for (let i = 0; i < words.length; i++) words[i] = ++next;
    return array;
  });
  const seen: number[] = [];
  for (let i = 0; i < 500; i++) {
    const count = [4, 16, 256, 1024, 12][i % 5] as number;
    const bytes = systemRandom.bytes(count);
    assert.equal(bytes.buffer.byteLength, count);
    seen.push(...new Uint32Array(bytes.buffer), systemRandom.u32());
  }
  assert.equal(new Set(seen).size, seen.length);
  assert.ok(!seen.includes(0));
  assert.deepEqual(
    [0, 1, 7].map((count) => systemRandom.bytes(count).length),
    [0, 1, 7],
  );
});

test("toHex agrees with Buffer for every byte", () => {
  const all = Uint8Array.from({ length: 256 }, (_, i) => i);
  assert.equal(toHex(all), Buffer.from(all).toString("hex"));
});
