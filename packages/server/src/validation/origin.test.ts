import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { isSameRecord, originOf } from "./origin.ts";

/* required-fields.test.ts shows which fields an object of each origin gets. */

const wrapped = (data: unknown): object => ({ toJSON: () => data });
const user = { name: "Ann", tags: ["a", "b"], home: { city: "Lyon", zip: 1 }, born: new Date(5) };

test("a parent's toJSON has copied, changed or replaced an object", () => {
  const ring = (name: string): object => {
    const node = { self: {}, name };
    return Object.assign(node, { self: node });
  };
  for (const [form, original, origin] of [
    [{ name: "Ann", tags: ["a", "b"], home: { city: "Lyon" }, born: undefined }, user, "copied"],
    [{ home: { city: "Lyon" } }, user, "copied"],
    [{ born: new Date(5) }, user, "copied"],
    [{ key: "7" }, { key: wrapped("7") }, "copied"],
    [{ key: wrapped("7") }, { key: "7" }, "copied"],
    [{ name: "Ann" }, new Map([["name", "Ann"]]), "copied"],
    [{ id: "7" }, Object.defineProperty({}, "id", { get: () => "7" }), "copied"],
    [{ name: "Ann" }, { name: "Ann", length: 180 }, "copied"],
    [{ _id: 7, name: "Ann" }, user, "changed"],
    [{ name: "Ann", tags: ["a"] }, user, "changed"],
    [{ name: "Ann", home: { city: "Nice" } }, user, "changed"],
    [{ name: "Ann", home: {} }, { name: "Ann", home: "Lyon" }, "changed"],
    [{ name: "Ann", born: new Date(6) }, user, "changed"],
    [{ name: "Ann", team: wrapped(null) }, { name: "Ann", team: { toJSON: () => assert.fail() } }, "changed"],
    [{ name: "Bob", born: undefined }, { name: "Ann" }, "replaced"],
    [{ team: {} }, { team: { toJSON: () => assert.fail() } }, "replaced"],
    [ring("Bob"), ring("Ann"), "replaced"],
  ] as const) {
    assert.equal(originOf([form], original), origin, inspect(form));
  }
});

test("the parent that has done most to an object decides", () => {
  const [copied, changed, replaced] = [{ name: "Ann" }, { name: "Ann", rank: 1 }, { name: "Bob" }];
  const origins = [[], [copied, changed], [changed, replaced, copied]].map((forms) => originOf(forms, user));
  assert.deepEqual(origins, ["copied", "changed", "replaced"]);
});

test("elements are the same record by their _id, or else by all the fields that both have", () => {
  for (const [element, source, expected] of [
    [{ _id: "7", name: "A." }, { _id: wrapped("7"), name: "Ann" }, true],
    [{ _id: wrapped("7"), name: "Ann" }, { _id: "7" }, true],
    [{ _id: 7, name: "Ann" }, { _id: 8, name: "Ann" }, false],
    [{ _id: 7, name: "Ann" }, { name: "Ann", age: 30 }, true],
    [{ name: "Ann", age: 31 }, { name: "Ann", age: 30 }, false],
    [{ name: "Ann" }, { age: 30 }, false],
    [{ name: "Ann" }, "Ann", false],
    [[1], [2], true],
    [[1], { 0: 1 }, false],
  ] as const) {
    assert.equal(isSameRecord(element, source), expected, inspect([element, source]));
  }
});
