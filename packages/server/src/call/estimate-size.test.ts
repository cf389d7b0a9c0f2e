import assert from "node:assert/strict";
import { test } from "node:test";
import { estimateSize } from "./estimate-size.ts";

const bytesOf = (value: unknown): number => estimateSize(value).bytes;

test("the heap holds text and the objects around the data, but no byte strings", () => {
  const heapOf = (value: unknown): number => estimateSize(value).heapBytes;
  const rows = Array.from({ length: 1000 }, () => ({ id: 1 }));
  assert.deepEqual(["x".repeat(1000), new Uint8Array(1000), rows].map(heapOf), [1024, 48, 48 + 56_000]);
});

test("text, bytes and collections count with their size", () => {
  const rows = Array.from({ length: 1000 }, () => ({ id: 1, name: "x".repeat(92) }));
  assert.equal(bytesOf({ rows, data: new Uint8Array(500), tags: new Map([["ab", "cd"]]) }), 100_504);
});

test("an estimate runs no getter, and survives cycles, depth and a revoked Proxy", () => {
  let getCount = 0;
  const parent = {
    children: [] as object[],
    get total() {
      return ++getCount;
    },
  };
  for (let i = 0; i < 1000; i++) parent.children.push({ parent });
  assert.equal(bytesOf(parent), 8008);
  assert.equal(getCount, 0);

  let deep = {};
  for (let i = 0; i < 100_000; i++) deep = { deep };
  assert.equal(bytesOf(deep), 8);

  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  assert.equal(bytesOf({ proxy }), 8);
});

test("an object that many items share is measured and counted once", () => {
  const data = new Uint8Array(1000);
  const index = { a: "x".repeat(500) };
  assert.equal(bytesOf({ data, index }), 1500);
  assert.equal(bytesOf({ data, index }), 16);
});

test("an estimate runs no trap of a Proxy, and no iterator of a subclass", (t) => {
  const run = t.mock.fn(() => []);
  const collections = [[], new Map(), new Set()].map((empty) => Object.assign(empty, { [Symbol.iterator]: run }));
  bytesOf({ proxy: new Proxy({}, { ownKeys: run }) });
  for (const collection of collections) bytesOf(collection);
  assert.equal(run.mock.callCount(), 0);
});

test("the first 8 elements stand for a collection, and 128 objects for a value", () => {
  const texts = (long: number) => Array.from({ length: 16 }, (_, index) => (index === long ? "x".repeat(100) : ""));
  assert.deepEqual([texts(7), texts(8), new Set(["ab", null]), new ArrayBuffer(9)].map(bytesOf), [200, 0, 10, 9]);
  const nested = (depth: number): unknown => (depth === 0 ? new Uint8Array(100) : { inner: nested(depth - 1) });
  assert.deepEqual([nested(128), nested(129)].map(bytesOf), [100, 8]);
});

test("a value that cannot be measured counts as nothing", () => {
  assert.equal(bytesOf(Object.create(Map.prototype)), 0);
});
