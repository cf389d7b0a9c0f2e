import assert from "node:assert/strict";
import { test } from "node:test";
import { estimateSize } from "./estimate-size.ts";

test("text, bytes and collections count with their size", () => {
  const rows = Array.from({ length: 1000 }, () => ({ id: 1, name: "x".repeat(92) }));
  assert.equal(estimateSize({ rows, data: new Uint8Array(500), tags: new Map([["ab", "cd"]]) }), 100_504);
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
  assert.equal(estimateSize(parent), 8008);
  assert.equal(getCount, 0);

  let deep = {};
  for (let i = 0; i < 100_000; i++) deep = { deep };
  assert.equal(estimateSize(deep), 8);

  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  assert.equal(estimateSize({ proxy }), 8);
});

test("an object that many items share is measured and counted once", () => {
  const data = new Uint8Array(1000);
  const index = { a: "x".repeat(500) };
  assert.equal(estimateSize({ data, index }), 1500);
  assert.equal(estimateSize({ data, index }), 16);
});

test("an estimate runs no trap of a Proxy, and no iterator of a subclass", (t) => {
  const run = t.mock.fn(() => []);
  const collections = [[], new Map(), new Set()].map((empty) => Object.assign(empty, { [Symbol.iterator]: run }));
  estimateSize({ proxy: new Proxy({}, { ownKeys: run }) });
  for (const collection of collections) estimateSize(collection);
  assert.equal(run.mock.callCount(), 0);
});
