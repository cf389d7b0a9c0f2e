import assert from "node:assert/strict";
import { test } from "node:test";
import { any, exactAny } from "../src/kinds/any.ts";

/** The powers of two up to the largest bignum's, with their neighbours and negations. */
const edges = [...Array(72).keys(), 8191]
  .flatMap((bits) => [-1n, 0n, 1n].map((offset) => 2n ** BigInt(bits) + offset))
  .flatMap((value) => [value, -value]);

/** An array whose only item is a bignum of RFC 8949, section 3.4.3. */
function inArray(value: bigint, leadingZeros = 0): Uint8Array {
  const hex = (value < 0n ? -1n - value : value).toString(16);
  const digits = Buffer.from("00".repeat(leadingZeros) + "0".repeat(hex.length % 2) + hex, "hex");
  const { length } = digits;
  const header = length < 24 ? [0x40 + length] : [0x59, length >> 8, length & 0xff];
  return Uint8Array.of(0x81, value < 0n ? 0xc3 : 0xc2, ...header, ...digits);
}

function isSafe(value: bigint): boolean {
  return value >= Number.MIN_SAFE_INTEGER && value <= Number.MAX_SAFE_INTEGER;
}

test("a safe integer that is a bigint, and an integer beyond 64 bits, are sent as the shortest bignum", () => {
  for (const value of edges.filter((edge) => isSafe(edge) || edge >= 2n ** 64n || edge < -(2n ** 64n))) {
    assert.deepEqual(new Uint8Array(exactAny.encode([value])), inArray(value));
  }
});

test("a bignum keeps every bit, and is a number in `any` only if that is exact", () => {
  for (const value of edges) {
    for (const leadingZeros of value > 2n ** 72n || value < -(2n ** 72n) ? [0] : [0, 9]) {
      const bytes = inArray(value, leadingZeros);
      assert.deepEqual(exactAny.decode(bytes), [value]);
      assert.deepEqual(any.decode(bytes), [isSafe(value) ? Number(value) : value]);
    }
  }
});
