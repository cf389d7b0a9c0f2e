// Shapes come from a server, and may be circular or expand without bound.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Shape } from "@pipit/core/internal";
import { readByShape } from "../../src/messages/shape-reader.ts";
import { templateOfShape } from "../../src/messages/shape-template.ts";
import { typeOfShape } from "../../src/messages/shape-type.ts";
import { optionsOf } from "../../src/messages/shapes.ts";
import { format } from "../../src/text/source-text.ts";

/** A shape of 40 objects, each of which has the next one twice. */
function doubling(required: readonly string[]): Shape {
  const definitions = Array.from({ length: 40 }, (_, level): [string, Shape] => {
    const next = { $ref: `#/$defs/${level + 1}` };
    return [String(level), { type: "object", properties: { a: next, b: next }, required }];
  });
  return { $ref: "#/$defs/0", $defs: Object.fromEntries(definitions) };
}

test("a shape that doubles at each level gives a bounded template and type, or an error", () => {
  assert.ok(JSON.stringify(templateOfShape(doubling([]))).length < 10_000);
  assert.ok(format(typeOfShape(doubling([]))).length < 1_000_000);
  assert.throws(() => templateOfShape(doubling(["a", "b"])), /over 100000 values/);
  assert.throws(() => templateOfShape({ type: "array", minItems: 1e12 }), /over 100000 values/);
});

test("a large shape that is repeated gives a bounded type, and no template", () => {
  const prefixItems = Array.from({ length: 40 }, () => ({ $ref: "#/$defs/large" }));
  const shape: Shape = { type: "array", prefixItems, $defs: { large: { const: "x".repeat(1_000_000) } } };
  assert.ok(format(typeOfShape(shape)).length < 20_000_000);
  assert.throws(() => templateOfShape(shape), /too large for a template/);
});

test("a type that is listed many times is read once", () => {
  const shape = { type: ["object", "null", "object", ["object"]] } as Shape;
  assert.deepEqual(optionsOf(shape), [{ type: "object" }, { type: "null" }]);
});

test("a shape that refers only to itself leaves the message as it is", () => {
  const self = { $ref: "#" };
  for (const shape of [self, { anyOf: [self, self] }, { allOf: [self, self] }]) {
    assert.deepEqual(readByShape(shape, { a: 1 }), { a: 1 });
    assert.equal(templateOfShape(shape), undefined);
    assert.match(format(typeOfShape(shape)), /unknown/);
  }
});

test("a required member is not missing if its definition may accept its absence", () => {
  const json = { at: "2030-01-31T12:00:00Z" };
  const readWith = (definition: Shape): unknown => {
    const timed = { type: "object", properties: { at: { "x-type": "date" } } };
    const other = { type: "object", properties: { extra: { $ref: "#/$defs/extra" } }, required: ["extra"] };
    return readByShape({ anyOf: [timed, other], $defs: { extra: definition } }, json);
  };
  for (const definition of [{ "x-lenient": true }, { "x-type": "preprocess" }, {}] as const) {
    assert.equal(readWith(definition), json);
  }
  for (const definition of [{ type: "string" }, { $ref: "#/$defs/extra" }]) {
    assert.deepEqual(readWith(definition), { at: new Date(json.at) });
  }
});

test("a deep message of a recursive union is read once for each level", () => {
  const operator = (name: string): Shape => ({
    type: "object",
    properties: { op: { const: name }, of: { $ref: "#" } },
  });
  const shape = { anyOf: [operator("abs"), operator("negate"), { "x-type": "bigint" }] };
  const nested = (depth: number, leaf: unknown): unknown =>
    depth === 0 ? leaf : { op: "negate", of: nested(depth - 1, leaf) };
  assert.deepEqual(readByShape(shape, nested(60, "5")), nested(60, 5n));
});

test("a member named __proto__ stays a member", () => {
  const shape: Shape = { type: "object", additionalProperties: { "x-type": "bigint" } };
  assert.deepEqual(Object.entries(readByShape(shape, JSON.parse('{"__proto__":"1"}')) as object), [["__proto__", 1n]]);
});
