import assert from "node:assert/strict";
import { test } from "node:test";
import { optional, string, struct, u32, versioned } from "../index.ts";

const notesWith = (limit: number | (() => number)) =>
  versioned(struct({ text: string, limit: optional(u32, { default: limit }) }));

test("a computed default that its type cannot store fails the encoding of a value that needs it", () => {
  const notes = notesWith(() => 2 ** 40);
  assert.throws(() => notes.encode({ text: "a" }), { name: "CodecError", message: /default of "limit" gave no valid/ });
  assert.throws(() => notes.encode({ text: 7 as never }), { name: "CodecError", path: "$.text" });
  assert.deepEqual(notes.decode(notes.encode({ text: "a", limit: 1 })), { text: "a", limit: 1 });
});

test("a computed default is stored, and a constant one may be outside its type", () => {
  let count = 0;
  const counted = notesWith(() => ++count);
  const bytes = counted.encode({ text: "a" });
  assert.deepEqual(counted.decode(bytes), counted.decode(bytes));
  const unlimited = notesWith(Infinity);
  assert.equal(unlimited.decode(unlimited.encode({ text: "a" })).limit, Infinity);
});
