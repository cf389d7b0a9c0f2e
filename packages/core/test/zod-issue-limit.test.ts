import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import type { StandardSchemaV1 } from "@pipit/codec";
import { type Validator, validatorOf } from "../src/contract/validator.ts";

const times = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));
const keyed = (prefix: string, value: unknown) => Object.fromEntries(times(count, (i) => [prefix + i, value]));

/** Validates a value as a part of a large request. */
async function validate(schema: StandardSchemaV1, value: unknown) {
  const validator = validatorOf(schema) as Validator;
  return validator.validate(value, validator.admit([value, times(10_000, () => 0)], undefined));
}

const count = 2000;
const zeros = times(count, () => 0);

let failures = 0;
const Positive = z.number().refine((value) => value > 0 || ++failures < 0);
const Row = z.object({ id: Positive });
const Tree: z.ZodType = z.lazy(() => z.object({ id: Positive, left: Tree.optional(), right: Tree.optional() }));
const tree = (depth: number): object =>
  depth === 0 ? { id: 0 } : { id: 0, left: tree(depth - 1), right: tree(depth - 1) };

const invalid: Readonly<Record<string, readonly [z.ZodType, unknown]>> = {
  "an array": [z.array(Positive), zeros],
  "an array with checks": [z.object({ ids: z.array(Positive).min(1).optional() }), { ids: zeros }],
  "a record": [z.record(z.string(), Row), keyed("a", { id: 0 })],
  "a record of unions": [z.record(z.string(), z.union([z.string(), Row])), keyed("a", { id: 0 })],
  "an object's other keys": [z.object({}).catchall(Positive), keyed("a", 0)],
  "a set": [z.set(Positive), new Set(times(count, (i) => -i))],
  "a tree": [Tree, tree(10)],
};

for (const [name, [schema, value]] of Object.entries(invalid)) {
  test(`Zod stops early after failed checks in ${name}, but not in the application's own parses`, async () => {
    failures = 0;
    assert.equal((await validate(schema, value)).issues?.length, 100);
    assert.ok(failures < 1100, `${failures} failures`);
    assert.ok((schema.safeParse(value).error?.issues.length ?? 0) >= count);
  });
}

const keysLike = (pattern: RegExp) => z.record(z.string().regex(pattern), z.number());
const valid: Readonly<Record<string, readonly [z.ZodType, unknown]>> = {
  "a later member of each union": [
    z.array(z.union([Row, z.object({ id: z.number() })])),
    times(count, () => ({ id: 0 })),
  ],
  "a later member of one union": [z.union([z.array(Positive), z.array(z.number())]), zeros],
  "a fallback": [z.object({ a: z.array(Positive).catch([]), b: z.array(z.number()) }), { a: zeros, b: zeros }],
  "intersections of strict objects": [
    z.array(z.strictObject({ a: z.number() }).and(z.strictObject({ b: z.number() }))),
    times(count, () => ({ a: 1, b: 2 })),
  ],
  "an intersection of records": [keysLike(/^a/).and(keysLike(/^b/)), { ...keyed("a", 1), ...keyed("b", 2) }],
};

for (const [name, [schema, value]] of Object.entries(valid)) {
  test(`a value stays valid if Zod discards many issues for ${name}`, async () => {
    assert.deepEqual(await validate(schema, value), { value: schema.parse(value) });
  });
}

test("no refinement or transform gets a value that was skipped", async () => {
  const Named = z.object({ name: z.string() }).transform(({ name }) => name.trim());
  const schema = z.record(z.string(), Named).refine((names) => Object.values(names).every(({ length }) => length > 0));
  assert.equal((await validate(schema, keyed("a", {}))).issues?.length, 100);
});

test("the issues that unions discard leave the others as they are", async () => {
  const kindOf = (kind: string) => z.object({ kind: z.literal(kind), id: z.number().min(1) });
  const rows = times(count, (i) => ({ kind: "b", id: i < count - 2 ? 1 : 0 }));
  const { issues } = await validate(z.array(z.union([kindOf("a"), kindOf("b")])), rows);
  assert.deepEqual(
    issues?.map(({ path }) => path),
    [count - 2, count - 1].map((i) => [i, "id"]),
  );
});

test("a watched schema keeps its defaults, messages and metadata", async () => {
  let defaults = 0;
  const error = ({ inst }: { inst?: unknown }) => (inst as z.ZodType).description;
  const schema = z.array(
    z
      .array(Positive, { error })
      .describe("Ids")
      .default(() => [++defaults]),
  );
  assert.deepEqual(await validate(schema, [undefined, undefined]), { value: [[1], [2]] });
  assert.equal((await validate(schema, [7])).issues?.[0]?.message, "Ids");
});

test("an endless schema is expanded only as far as the value goes", async () => {
  const node = (): z.ZodType =>
    z.object({ id: Positive, left: z.lazy(node).optional(), right: z.lazy(node).optional() });
  assert.equal((await validate(node(), tree(3))).issues?.length, 15);
});

/** The number of issues that Zod holds, before Pipit's last cut. */
async function heldIssues(schema: z.ZodType, value: unknown): Promise<number> {
  let held = Infinity;
  await validate(
    schema.refine(() => true, { when: ({ issues }) => ((held = issues.length), false) }),
    value,
  );
  return held;
}

test("a record's rejected keys are bounded, also after an intersection", async () => {
  const schema = z.object({ meta: z.object({}).and(z.object({})), tags: keysLike(/^a/) });
  assert.ok((await heldIssues(schema, { meta: {}, tags: keyed("b", 1) })) < 600);
});

test("superRefine cannot add an issue for each item", async () => {
  const schema = z.array(z.number()).superRefine((ids, context) => ids.forEach(() => context.addIssue("Duplicate")));
  assert.equal(await heldIssues(schema, zeros), 1500);
});

test("an intersection rejects the one key among many that no side knows", async () => {
  const value = { ...keyed("a", 1), ...keyed("b", 2), c: 3, ...keyed("d", 4) };
  const { issues } = await validate(keysLike(/^a/).and(keysLike(/^b/)).and(keysLike(/^d/)), value);
  assert.match(issues?.map(({ message }) => message).join() ?? "", /^Unrecognized key: "c"$/);
});

test("an intersection whose outputs conflict throws Zod's error", async () => {
  const schema = z.object({ a: z.array(z.string().trim()) }).and(z.object({ a: z.array(z.string()) }));
  await assert.rejects(validate(schema, { a: ["x", " y"] }), /Unmergable intersection. Error path: \["a","?1"?\]/);
});
