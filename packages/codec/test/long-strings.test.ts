import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { interpreted } from "../src/engine/codec.ts";
import { array, string, struct } from "../src/index.ts";

test("long strings, which the generated encoder does not join, keep their place among short and wide ones", async () => {
  // A type that is used twice gets a function of its own.
  const Pair = struct({ a: string, b: string });
  const Page = struct({ title: string, first: Pair, rest: array(Pair), footer: string });
  const reference = interpreted(Page);
  const text = fc
    .tuple(fc.constantFrom("a", "b", "é"), fc.constantFrom(0, 3, 1022, 1023, 1024, 5000), fc.constantFrom("", ".", "’"))
    .map(([letter, length, end]) => letter.repeat(length) + end);
  const pair = fc.record({ a: text, b: text });
  const page = fc.record({ title: text, first: pair, rest: fc.array(pair, { maxLength: 2 }), footer: text });
  const property = fc.property(page, (value) => assert.deepEqual(Page.encode(value), reference.encode(value)));
  await fc.assert(property, { seed: 1, numRuns: 1500 });
});
