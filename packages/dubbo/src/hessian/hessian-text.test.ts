import assert from "node:assert/strict";
import { test } from "node:test";
import { writeUnits } from "./hessian-text.ts";

test("a character above U+FFFF is written as two surrogates, also in a long text", () => {
  const bytes = Buffer.alloc(400);
  const end = writeUnits(bytes, 0, `${"a".repeat(100)}😀`);
  assert.equal(bytes.toString("hex", 100, end), "eda0bdedb880");
});
