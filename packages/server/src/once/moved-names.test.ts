import assert from "node:assert/strict";
import { test } from "node:test";
import * as c from "@pipit/codec";
import { typeGraphOf } from "@pipit/codec/internal";
import { hasMovedNames } from "./moved-names.ts";

/* database/stored-schemas.test.ts shows what a retry gets if names have moved. */

function hasMoved(value: unknown, writer: unknown, reader: unknown): boolean {
  return hasMovedNames(value, typeGraphOf(writer)?.schema ?? assert.fail(), typeGraphOf(reader)?.schema);
}

const fields = (...names: string[]) => c.struct(Object.fromEntries(names.map((name) => [name, c.optional(c.u32)])));
type Item = ReturnType<typeof fields>;

const item = { a: 1 };
const containers: Readonly<Record<string, readonly [wrap: (item: Item) => unknown, value: unknown]>> = {
  struct: [(of) => c.struct({ first: c.u32, of }), { first: 1, of: item }],
  union: [(of) => c.union({ first: c.u32, of }), { type: "of", value: item }],
  tuple: [(of) => c.tuple([c.u32, of]), [1, item]],
  array: [c.array, [item]],
  set: [c.set, new Set([item])],
  record: [c.record, { key: item }],
  "map's value": [(of) => c.map(c.u32, of), new Map([[1, item]])],
  "map's key": [(of) => c.map(of as never, c.u32), new Map([[item, 1]])],
  nullable: [c.nullable, item],
};

for (const [name, [wrap, value]] of Object.entries(containers)) {
  test(`a moved field is found in a ${name}, and a renamed one has not moved`, () => {
    const results = [fields("b", "a"), fields("x", "b")].map((to) => hasMoved(value, wrap(fields("a", "b")), wrap(to)));
    assert.deepEqual(results, [true, false]);
  });
}

test("a name has moved if it is elsewhere now, or if another name has taken its position", () => {
  for (const [names, expected] of [
    [["a", "b"], false],
    [["x", "a"], true],
    [["b"], true],
    [[], false],
  ] as const) {
    assert.equal(hasMoved(item, fields("a", "b"), fields(...names)), expected, names.join());
    assert.equal(hasMoved("a", c.enumeration(["a", "b"]), c.enumeration([...names, "z"] as string[])), expected);
  }
});

test("only the names that a value has count, also if one side is nullable or of another kind", () => {
  const [Before, After] = [fields("a", "b"), fields("b", "a")];
  for (const [value, writer, reader, expected] of [
    [item, Before, c.nullable(After), true],
    [item, c.nullable(Before), After, true],
    [null, c.nullable(Before), After, false],
    [{}, Before, After, false],
    [item, Before, c.u32, false],
    [item, Before, undefined, false],
    [item, Before, c.enumeration(["b", "a"]), false],
    ["a", c.enumeration(["a", "b"]), After, false],
    [Int16Array.of(1), c.typedArray(Int16Array), After, false],
  ] as const) {
    assert.equal(hasMoved(value, writer, reader), expected);
  }
});
