import assert from "node:assert/strict";
import { test } from "node:test";
import { changed } from "./changed.ts";

test("a parsed property named __proto__ does not become the prototype of the copy", () => {
  const copy = changed(JSON.parse('{"__proto__":{"idempotencyKey":"k"},"tag":"a"}'), { timeoutMs: 5 });
  assert.deepEqual([copy.idempotencyKey, copy.tag, copy.timeoutMs], [undefined, "a", 5]);
});
