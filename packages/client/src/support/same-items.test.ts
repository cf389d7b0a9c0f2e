import assert from "node:assert/strict";
import { test } from "node:test";
import { sameItems } from "./same-items.ts";

test("lists differ if their length or any item does, even the first or last", () => {
  assert.equal(sameItems("abc", "abc"), true);
  for (const other of ["xbc", "abx", "abcd", "ab", undefined]) assert.equal(sameItems("abc", other), false);
});
