import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { findHiddenField } from "./hidden-data.ts";

/* test/integration/validation/reply-transforms.test.ts has the schemas that give such outputs. */

const cycle: Record<string, unknown> = { name: "Ada" };
cycle["self"] = cycle;

test("data that the output lacks is named by its innermost field", () => {
  for (const [sent, output, field] of [
    [{ user: { name: "Ada", age: 36 } }, { user: { name: "Ada" } }, "age"],
    [{ pin: "1234" }, { pin: "123" }, "pin"],
    [{ tags: ["a", "b"] }, { tags: ["a"] }, "tags"],
    [["a", "b"], ["a"], ""],
    [{ born: new Date(5) }, {}, "born"],
    [{ tags: new Set(["a"]) }, {}, "tags"],
    [{ tags: new Set(["a", "b"]) }, { tags: ["a"] }, "tags"],
    [{ tags: ["a", "b"] }, { tags: new Map() }, "tags"],
    [{ users: [{ hash: "x" }] }, { users: 1 }, "hash"],
    [{ key: Uint8Array.of(1, 2) }, { prefix: Uint8Array.of(1) }, "key"],
    [{ rank: 0 }, ["first"], "rank"],
    [{ isAdmin: false }, {}, "isAdmin"],
    [{ ...cycle, hash: "x" }, cycle, "hash"],
  ] as const) {
    assert.equal(findHiddenField(sent, output), field, inspect(sent));
  }
});

test("data that is empty, converted or elsewhere in the output is not hidden", () => {
  for (const [sent, output] of [
    [{ a: null, b: undefined, c: " " }, {}],
    [{ name: " Ada " }, { name: "ADA" }],
    [{ name: " Ada " }, { user: { title: "Ada" } }],
    [{ name: "Ada" }, { Ada: true }],
    [{ name: "Ada" }, { name: [] }],
    [{ id: 7 }, "7"],
    [{ id: 7n }, { key: 7 }],
    [{ id: 1234 }, { id: "#" }],
    [{ key: Uint8Array.of(1) }, { renamed: Buffer.of(1) }],
    [{ price: { cents: 5 } }, { price: () => "0.05" }],
    [{ tags: ["a", "b"] }, { tags: 2 }],
    [{ hash: "x", toJSON: () => ({}) }, {}],
  ] as const) {
    assert.equal(findHiddenField(sent, output), undefined, inspect(sent));
  }
});
