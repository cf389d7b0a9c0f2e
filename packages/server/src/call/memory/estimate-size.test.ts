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

  let deep: object = { id: 1 };
  for (let i = 0; i < 90_000; i++) deep = { deep };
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

test("small rows that several lists share count once", () => {
  const rows = Array.from({ length: 1000 }, () => ({ name: "x".repeat(100) }));
  assert.deepEqual([bytesOf([...rows]), bytesOf([...rows])], [100_000, 8000]);
});

test("a store with too many objects is measured only in part, and only for the first item that links to it", () => {
  const store = { rows: Array.from({ length: 1_100_000 }, () => ({ id: 1 })) };
  const first = estimateSize({ store });
  assert.ok(first.bytes <= 100_000 * 8);
  assert.deepEqual([first.heapBytes, estimateSize({ store }).heapBytes], [Infinity, 56]);
});

test("a large batch counts with all its rows, also if they are nested or link back", () => {
  const group = () => {
    const parent = { rows: [] as object[] };
    for (let i = 0; i < 1000; i++) parent.rows.push({ parent });
    return parent;
  };
  assert.equal(estimateSize(Array.from({ length: 150 }, group)).heapBytes, 48 + 150 * (96 + 56_000));
});

test("the rows of a linked store beyond the first 100,000 do not count as bytes to send", () => {
  const store = { rows: Array.from({ length: 300_000 }, () => ({ id: 1 })) };
  assert.ok(estimateSize({ store }).bytes <= 100_000 * 8);
});

test("a large batch is not measured beyond the heap that its caller cares about", () => {
  const batch = () => [Array.from({ length: 110_000 }, () => ({})), Array.from({ length: 110_000 }, () => ({}))];
  assert.equal(estimateSize(batch(), 8_000_000).heapBytes, Infinity);
});

test("an estimate runs no trap of a Proxy, and no iterator of a subclass", (t) => {
  const run = t.mock.fn(() => []);
  const collections = [[], new Map(), new Set()].map((empty) => Object.assign(empty, { [Symbol.iterator]: run }));
  bytesOf({ proxy: new Proxy({}, { ownKeys: run }) });
  for (const collection of collections) bytesOf(collection);
  assert.equal(run.mock.callCount(), 0);
});

test("every element counts, wherever it is", () => {
  const texts = (long: number) => Array.from({ length: 1000 }, (_, index) => (index === long ? "x".repeat(100) : ""));
  for (const position of [0, 8, 501, 999]) {
    const list = texts(position);
    const rows = () => list.map((text) => ({ text }));
    assert.deepEqual(
      [list, rows(), Object.fromEntries(rows().entries()), new Map(list.entries())].map(bytesOf),
      [100, 100, 100, 8100],
    );
  }
  const set = new Set([1, 2, 3, 4, 5, 6, 7, 8, "x".repeat(100)]);
  assert.deepEqual([set, { ["x".repeat(100)]: "" }, new ArrayBuffer(9)].map(bytesOf), [164, 100, 9]);
});

test("the work follows the memory of a value, and not its paths or its length", () => {
  let shared: object = { text: "x".repeat(1000) };
  for (let i = 0; i < 100; i++) shared = { left: shared, right: shared };
  assert.equal(bytesOf(shared), 1000 + 100 * 8);

  const sparse = ["ab"];
  sparse[2 ** 32 - 2] = "cde";
  assert.equal(bytesOf(sparse), 5);
});

test("an object that cannot be measured does not hide the rest of a value", () => {
  assert.equal(bytesOf([["ab"], Object.create(Map.prototype), ["cde"]]), 5);
});

test("a value is opaque if it contains a getter, a function, a Proxy or an instance of a class", () => {
  const getter = Object.defineProperty({}, "text", { enumerable: true, get: () => "" });
  const hiding = [getter, { toJSON: () => "" }, new Proxy({}, {}), new URL("file:///"), new (class extends Map {})()];
  for (const value of hiding) assert.equal(estimateSize([{ value }]).isOpaque, true);
  const plain = [Object.create(null), new Date(), Buffer.alloc(1), new Map([[1, new Set()]])];
  assert.equal(estimateSize({ plain }).isOpaque, false);
});
