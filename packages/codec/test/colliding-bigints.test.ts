// Runs in its own process: no server or full client has enabled the count of all colliding keys, as in a page.
import assert from "node:assert/strict";
import { test } from "node:test";
import { decodedSize } from "../src/bytes/decoded-size.ts";
import { jsonVariants } from "@pipit/formats/internal";

test("the JSON of a fetch client counts bigints with equal lowest 64 bits", () => {
  const json = jsonVariants(undefined).typed;
  const limited = (value: unknown): unknown => ((decodedSize.wordsLeft = 100_000), json.parse(json.stringify(value)));
  const collections = (keyOf: (i: bigint) => bigint): unknown[] => {
    const keys = Array.from({ length: 500 }, (_, i) => keyOf(BigInt(i + 1)));
    return [new Set(keys), new Map(keys.map((key) => [key, 1]))];
  };
  for (const value of collections((i) => (i % 2n === 0n ? 1n : -1n) * ((i << 64n) + 1n)))
    assert.throws(() => limited(value), /memory limit/);
  for (const value of collections((i) => (1n << 64n) + i)) assert.deepEqual(limited(value), value);
});
