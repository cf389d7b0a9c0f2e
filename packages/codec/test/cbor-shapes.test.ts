// Runs in its own process, since the tests depend on what the cache of keys has learned.
import assert from "node:assert/strict";
import { test } from "node:test";
import { isWorthLearning, newPlace, rootPlace } from "../src/cbor/cbor-shapes.ts";
import { mayCompile } from "../src/support/may-compile.ts";
import { decode, encode } from "./cbor-support.ts";

test("a frequent map is a plain object with own properties, whatever its keys", () => {
  for (const key of ["name", "__proto__", "constructor", "100000"]) {
    const record = { id: 1, [key]: { isAdmin: true } };
    for (let i = 0; i < 100; i++) assert.deepEqual(decode(encode(record)), record);
  }
});

test("a frequent map gets a compiled reader even if a key has an inherited name", () => {
  const bytes = encode({ id: 1, valueOf: 2 });
  for (let i = 0; i < 100; i++) decode(bytes);
  const shape = rootPlace().shapes.find(({ keys }) => keys.includes("valueOf")) ?? assert.fail();
  assert.equal(shape.read !== undefined, mayCompile());
});

test("keys that are data do not clear the cache of the other maps' keys", () => {
  const cache = rootPlace();
  for (let id = 0; id < 40_000; id++) {
    const record = { id, labels: { [`team${id}`]: "a", [`tier${id}`]: "b" } };
    assert.deepEqual(decode(encode(record)), record);
  }
  assert.ok(rootPlace() === cache);
});

test("a position with many misses still learns new keys", () => {
  const place = newPlace();
  place.misses = 5_000_000;
  assert.equal(Array.from({ length: 4096 }, () => isWorthLearning(place)).filter(Boolean).length, 1);
});
