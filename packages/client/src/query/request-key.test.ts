import assert from "node:assert/strict";
import { test } from "node:test";
import { requestKey } from "./request-key.ts";

const hashOf = (request: unknown): string => JSON.stringify(requestKey(request));

test("different requests have different keys, also where JSON would make them equal", () => {
  const requests = [
    [null, undefined, "$undefined", true, false, "true", 1, 2, "1", 1n, 2n, "$bigint:1", Number.NaN, Infinity],
    [[], [1], [1, 2], [2, 1], {}, { a: 1 }, { a: 2 }, { b: 1 }, { a: null }, JSON.parse('{"__proto__":1}')],
    [new Map(), new Set(), new Set([1]), ["$Set"], new Map([[1, 1]]), new Map([[1, 2]])],
    [Uint8Array.of(1), Uint8Array.of(2), Int8Array.of(1), Uint8Array.of(1).buffer, Uint8Array.of(2).buffer],
    [new Date(0), new Date(1), new Date(0).toJSON(), /a/, /a/g, new URL("http://a.test"), new URL("http://b.test")],
  ].flat();
  assert.equal(new Set(requests.map(hashOf)).size, requests.length);
});

test("equal requests have equal keys, whatever the order of their parts", () => {
  for (const [one, other] of [
    [
      { b: 1, c: 2, a: 3, unset: undefined },
      { c: 2, a: 3, b: 1 },
    ],
    [new Set([1, 2]), new Set([2, 1])],
    [new Map(Object.entries({ a: 1, b: 2 })), new Map(Object.entries({ b: 2, a: 1 }))],
    [Uint8Array.of(0, 1, 2).subarray(1, 2), Uint8Array.of(1)],
  ]) {
    assert.equal(hashOf(one), hashOf(other));
  }
});

test("plain JSON is its own key, except for the name __proto__, which TanStack Query would lose", () => {
  const request = { a: [1, true, null, "text"], toJSON: "a field" };
  assert.deepEqual(requestKey(request), request);
  assert.equal(Object.hasOwn(requestKey(JSON.parse('{"__proto__":1}')) as object, "__proto__"), false);
});

test("a request whose content cannot be read has no key", () => {
  assert.throws(() => requestKey({ file: new Blob([]) }), { name: "TypeError", message: /a Blob:/ });
});
