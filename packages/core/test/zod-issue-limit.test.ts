import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import type { StandardSchemaV1 } from "@pipit/codec";
import { runSchema } from "@pipit/codec/internal";
import { boundedCopy } from "../src/zod/bounded-copy.ts";

const times = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));
const keyed = (prefix: string, value: unknown) => Object.fromEntries(times(count, (i) => [prefix + i, value]));
const validate = async (schema: StandardSchemaV1, value: unknown) =>
  runSchema(schema, value, { abortEarly: true, copyZod: boundedCopy, canWait: true });
const copyOf = (schema: z.ZodType, isAsync: boolean): z.ZodType => boundedCopy(schema as never, isAsync);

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

test("a large request leaves the application's schema as it is", async () => {
  const Item = z.object({ ids: z.array(z.number().min(1)) });
  const List = z.array(Item);
  List.parse([{ ids: [1] }]);
  // Even a function that is put back would make V8 discard its optimized code.
  for (const schema of [List, Item, Item.shape.ids]) Object.freeze(schema._zod);
  assert.deepEqual(await validate(List, [{ ids: [1] }]), { value: [{ ids: [1] }] });
  assert.equal((await validate(List, [{ ids: zeros }])).issues?.length, 100);
});

test("the copy of a schema keeps its defaults, messages and metadata", async () => {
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

const skip = "Bun" in globalThis && "its engine drops the frames of tail calls, so the counts differ from V8's";

test("the copy of a lazy schema takes no more stack frames for each level than the schema", { skip }, async (t) => {
  const { stackTraceLimit } = Error;
  t.after(() => (Error.stackTraceLimit = stackTraceLimit));
  Error.stackTraceLimit = Number.POSITIVE_INFINITY;
  let frames = 0;
  const Last = z.number().refine(() => (frames = String(new Error("Here").stack).split("\n").length));
  const Chain: z.ZodType = z.lazy(() => z.object({ id: Last.optional(), next: Chain.optional() }));
  const value = times(100, () => 0).reduce<object>((next) => ({ next }), { id: 1 });
  await runSchema(Chain, value, { canWait: true });
  const ownFrames = frames;
  await validate(Chain, value);
  assert.ok(frames <= ownFrames, `${frames} frames instead of ${ownFrames}`);
});

/** Runs the copy without Pipit's last cut, to see what Zod holds. */
const heldIssues = async (schema: z.ZodType, value: unknown) =>
  (await copyOf(schema, true).safeParseAsync(value)).error?.issues ?? [];

test("a record's rejected keys are bounded, also after an intersection", async () => {
  const schema = z.object({ meta: z.object({}).and(z.object({})), tags: keysLike(/^a/) });
  assert.ok((await heldIssues(schema, { meta: {}, tags: keyed("b", 1) })).length < 600);
});

test("superRefine cannot add an issue for each item", async () => {
  const schema = z.array(z.number()).superRefine((ids, context) => ids.forEach(() => context.addIssue("Duplicate")));
  assert.equal((await heldIssues(schema, zeros)).length, 500);
});

test("an intersection rejects the one key among many that no side knows", async () => {
  const value = { ...keyed("a", 1), ...keyed("b", 2), c: 3, ...keyed("d", 4) };
  const { issues } = await validate(keysLike(/^a/).and(keysLike(/^b/)).and(keysLike(/^d/)), value);
  assert.match(issues?.map(({ message }) => message).join() ?? "", /^Unrecognized key: "c"$/);
});

test("an intersection does not search a list of keys for each key", () => {
  const { indexOf, includes } = Array.prototype;
  let searches = 0;
  const counted = (search: (item: unknown) => unknown) =>
    function (this: unknown[], item: unknown): unknown {
      if (this.length >= count) searches++;
      return search.call(this, item);
    };
  Object.assign(Array.prototype, { indexOf: counted(indexOf), includes: counted(includes) });
  try {
    for (const side of [z.looseObject({}), z.strictObject({})]) copyOf(side.and(side), false).safeParse(keyed("a", 1));
  } finally {
    Object.assign(Array.prototype, { indexOf, includes });
  }
  assert.ok(searches < 10, `${searches} searches`);
});

test("an intersection whose outputs conflict throws Zod's error", async () => {
  const schema = z.object({ a: z.array(z.string().trim()) }).and(z.object({ a: z.array(z.string()) }));
  await assert.rejects(validate(schema, { a: ["x", " y"] }), /Unmergable intersection. Error path: \["a","?1"?\]/);
});

test("a schema that cannot be copied validates as it is", async () => {
  const schema = z.array(z.number().min(1));
  Object.defineProperty(schema._zod, "constr", { value: undefined });
  assert.deepEqual(await validate(schema, [1]), { value: [1] });
  assert.equal((await validate(schema, [1, 0])).issues?.length, 1);
});
