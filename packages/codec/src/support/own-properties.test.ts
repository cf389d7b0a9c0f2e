import assert from "node:assert/strict";
import { test } from "node:test";
import { isSmallIndex } from "./own-properties.ts";

test("a long name is not parsed as a small index, since Hessian repeats it for a byte", () => {
  assert.deepEqual(["5", "8191", "8192", `${"0".repeat(1000)}5`].map(isSmallIndex), [true, true, false, false]);
});
