import assert from "node:assert/strict";
import { test } from "node:test";
import { warningsOf } from "../../../../tooling/warnings.ts";
import { numberOr, warnUnlessType } from "./option-warnings.ts";

test("a numeric option takes numeric strings, and has its fallback for what is no number", async () => {
  for (const [value, expected, warningCount] of [
    [undefined, 7, 0],
    [null, 0, 1],
    ["30", 30, 0],
    [0, 0, 0],
    [Infinity, Infinity, 0],
    [Number.NaN, 7, 1],
    ["", 0, 1],
    ["30s", 7, 1],
    [-1, -1, 1],
  ] as const) {
    const warnings = await warningsOf(() => assert.equal(numberOr(`of ${value}`, value, 7), expected));
    assert.equal(warnings.length, warningCount, String(value));
  }
});

test("a number below the minimum gets the fallback, and a warning", async () => {
  const warnings = await warningsOf(() => assert.equal(numberOr("most", 0, 7, 1), 7));
  assert.deepEqual(warnings, ["Option most: expected a number of at least 1, got 0"]);
});

test("only values outside an option's type get a warning, which quotes no string", async () => {
  const warnings = await warningsOf(() => {
    for (const value of [undefined, {}, true, "all"]) warnUnlessType("valid", 'object | true | "all"', value);
    for (const [name, value] of Object.entries({ a: null, b: false, c: "true" }))
      warnUnlessType(name, "object | true", value);
  });
  assert.deepEqual(warnings, [
    "Option a: expected object | true | undefined, got null",
    "Option b: expected object | true | undefined, got false",
    "Option c: expected object | true | undefined, got string",
  ]);
});
