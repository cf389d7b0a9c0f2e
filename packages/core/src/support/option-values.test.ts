import assert from "node:assert/strict";
import { test } from "node:test";
import { assertType, numberOr } from "./option-values.ts";

test("a numeric option takes numbers and numeric text, and has its default only if it is undefined", () => {
  assert.deepEqual(
    [undefined, "30", " 30 ", 0, Infinity].map((value) => numberOr("most", value, 7)),
    [7, 30, 30, 0, Infinity],
  );
  for (const value of [null, Number.NaN, "", " ", "30s", -1])
    assert.throws(() => numberOr("most", value, 7), /^TypeError: Option most: expected a number of at least 0/);
  assert.throws(() => numberOr("most", 0, 7, 1), /at least 1, got 0$/);
});

test("only values outside an option's type are refused, and the error quotes no text", () => {
  for (const value of [undefined, {}, true, "all"]) assertType("valid", 'object | true | "all"', value);
  for (const [value, got] of [
    [null, "null"],
    [false, "false"],
    ["secret", "string"],
  ] as const) {
    const message = `Option tls: expected object | true | undefined, got ${got}`;
    assert.throws(() => assertType("tls", "object | true", value), { name: "TypeError", message });
  }
});
