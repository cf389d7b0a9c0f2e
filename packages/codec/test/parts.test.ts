import assert from "node:assert/strict";
import { test } from "node:test";
import * as v from "valibot";
import * as z from "zod/v4";
import * as z3 from "zod/v3";
import type { StandardSchemaV1 } from "../src/index.ts";
import { rootOf } from "../src/validators/libraries/definitions.ts";
import { discriminatorOf } from "../src/validators/libraries/part-details.ts";
import { partOf } from "../src/validators/libraries/part.ts";
import { readInput } from "../src/validators/read-input.ts";

/** Writes a schema as text, from its parts alone. */
function textOf(schema: unknown): string {
  const part = partOf(schema as object);
  const inside = [
    ...(part.literals ?? []).map(String),
    ...part.inner().map(textOf),
    ...Object.entries(part.fields?.() ?? {}).map(([name, field]) => `${name}: ${textOf(field)}`),
    ...(part.items ?? []).map(textOf),
    ...(part.rest === undefined ? [] : [`...${textOf(part.rest)}`]),
    ...(part.isLoose ? ["..."] : []),
  ];
  return inside.length === 0 ? part.kind : `${part.kind}(${inside.join(", ")})`;
}

const [text, text3, textV] = [z.string(), z3.string(), v.string()];

const examples: Readonly<Record<string, readonly object[]>> = {
  "object(a: string)": [z.strictObject({ a: text }), z3.object({ a: text3 }), v.strictObject({ a: textV })],
  "object(...)": [z3.object({}).passthrough(), v.looseObject({})],
  "object(...string)": [z.object({}).catchall(text), z3.object({}).catchall(text3), v.objectWithRest({}, textV)],
  "array(...string)": [z.array(text), z3.array(text3), v.array(textV), { type: "array", items: { type: "string" } }],
  "tuple(string, ...string)": [z.tuple([text], text), z3.tuple([text3]).rest(text3), v.tupleWithRest([textV], textV)],
  "record(...string)": [z.record(text, text), z3.record(text3), v.record(textV, textV)],
  "set(...string)": [z.set(text), z3.set(text3), v.set(textV)],
  "optional(string)": [text.optional(), text3.optional(), v.optional(textV), v.exactOptional(textV)],
  "readonly(string)": [text.readonly(), text3.readonly(), text3.brand()],
  "lazy(string)": [z.lazy(() => text), z3.lazy(() => text3), v.lazy(() => textV)],
  "pipe(string)": [text.transform(Number), text3.transform(Number), text3.pipe(text3)],
  "preprocess(string)": [z.preprocess(String, text), z3.preprocess(String, text3)],
  "enum(a, b)": [z.enum(["a", "b"]), z3.enum(["a", "b"]), v.picklist(["a", "b"]), { enum: ["a", "b"] }],
  "literal(a)": [z.literal("a"), z3.literal("a"), v.literal("a")],
  "union(string, null(null))": [
    text.or(z.null()),
    text3.or(z3.null()),
    v.union([textV, v.null()]),
    { type: ["string", "null"] },
  ],
  "intersection(string, string)": [text.and(text), text3.and(text3), v.intersect([textV, textV])],
  instance: [z.instanceof(URL).refine(Boolean), v.instance(URL)],
  custom: [z.custom(), v.lazy((_input) => textV)],
};

for (const [expected, schemas] of Object.entries(examples)) {
  test(`each library's form of ${expected} has the same parts`, () => {
    for (const schema of schemas) assert.equal(textOf(schema), expected);
  });
}

test("each library's discriminated union names its key", () => {
  const unions = [
    z.discriminatedUnion("tag", [z.object({ tag: z.literal(1) })]),
    z3.discriminatedUnion("tag", [z3.object({ tag: z3.literal(1) })]),
    v.variant("tag", [v.object({ tag: v.literal(1) })]),
  ];
  for (const union of unions) assert.equal(discriminatorOf(partOf(union)), "tag");
});

test("describing a part calls no getter or function of the user", () => {
  const fail = (): never => assert.fail("called");
  const object = z.object({
    get a() {
      return fail();
    },
  });
  for (const schema of [object, z.lazy(fail), text.default(fail), v.lazy(fail)]) partOf(schema);
});

test("a reference of a JSON Schema is resolved with its escapes", () => {
  const input = (): object => ({ $ref: "#/$defs/a~1b~0%20c", $defs: { "a/b~ c": { type: "integer" } } });
  const validator = { "~standard": { vendor: "other", jsonSchema: { input } } } as unknown as StandardSchemaV1;
  assert.deepEqual(rootOf(validator), input());
  assert.deepEqual(readInput(validator).types, ["number"]);
});
