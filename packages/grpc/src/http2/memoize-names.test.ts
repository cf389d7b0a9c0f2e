import assert from "node:assert/strict";
import test from "node:test";
import { memoizeNames } from "./memoize-names.ts";

test("a name's result is kept until a hundred other names have results", () => {
  const resultOf = memoizeNames((name) => (name.startsWith("invalid") ? undefined : { name }));
  const first = resultOf("first");
  for (let i = 0; i < 200; i++) assert.equal(resultOf(`invalid-${i}`), undefined);
  for (let i = 0; i < 99; i++) resultOf(`other-${i}`);
  assert.equal(resultOf("first"), first);
  resultOf("last");
  assert.notEqual(resultOf("first"), first);
  assert.deepEqual(resultOf("first"), { name: "first" });
});
