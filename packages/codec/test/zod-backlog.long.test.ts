import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import type { StandardSchemaV1 } from "../src/engine/types.ts";
import { runSchema } from "../src/validators/run-schema.ts";
import { boundedCopy } from "../src/zod/bounded-copy.ts";

/** A heap for about 10,000 of the members below, each of which has two promises. */
const heapLimitBytes = 29_998 * 4096;
const validate = async (schema: StandardSchemaV1, value: unknown) =>
  runSchema(schema, value, { abortEarly: true, copyZod: boundedCopy, canWait: true, heapLimitBytes });

const ids = Array.from({ length: 11_500 }, (_, i) => i + 1);
const entries = ids.map((id) => [`k${id}`, id] as const);

let calls = 0;
let running = 0;
let mostRunning = 0;
const Id = z.number().transform(async (id, context) => {
  calls++;
  mostRunning = Math.max(mostRunning, ++running);
  await Promise.resolve();
  running--;
  if (id === 0.5) throw new Error("The database is down");
  if (id <= 0) context.addIssue("Unknown id");
  return -id;
});

/** The members of a collection in their order, which `deepEqual` would ignore. */
const listOf = (value: unknown): unknown[] =>
  value instanceof Set || value instanceof Map ? [...value] : Object.entries(value as object);
const negated = entries.map(([key, id]) => [key, -id]);

const collections: Readonly<Record<string, readonly [z.ZodType, unknown, unknown[]]>> = {
  "an array": [z.array(Id), ids, listOf(ids.map((id) => -id))],
  "a set": [z.set(Id), new Set(ids), ids.map((id) => -id)],
  "a map": [z.map(z.string(), Id), new Map(entries), negated],
  "a map with asynchronous keys": [z.map(Id, z.any()), new Map(ids.map((id) => [id, 0])), ids.map((id) => [-id, 0])],
  "a record": [z.record(z.string(), Id), Object.fromEntries(entries), negated],
  "a catchall": [z.object({}).catchall(Id), Object.fromEntries(entries), negated],
};

for (const [name, [schema, value, expected]] of Object.entries(collections)) {
  test(`the members of ${name} are validated once each, in batches, and before its refinement`, async () => {
    calls = mostRunning = 0;
    let refined: unknown;
    const result = await validate(
      schema.refine((output) => (refined = listOf(output))),
      value,
    );
    assert.deepEqual([result.issues, calls, mostRunning], [undefined, ids.length, 10_000]);
    assert.deepEqual(listOf((result as { value: unknown }).value), expected);
    assert.deepEqual(refined, expected);
  });
}

test("nested collections share a batch", async () => {
  mostRunning = 0;
  const { issues } = await validate(z.array(z.array(Id)), [ids.slice(0, 6000), ids.slice(0, 6000)]);
  assert.ok(issues === undefined && mostRunning <= 10_000, `${mostRunning} at once`);
});

test("fewer members start at once if each has many refinements", async () => {
  mostRunning = 0;
  const rows = ids.slice(0, 5000).map((id) => [id, id, id, id, id]);
  const { issues } = await validate(z.array(z.tuple([Id, Id, Id, Id, Id])), rows);
  assert.ok(issues === undefined && mostRunning <= 15_000, `${mostRunning} at once`);
});

test("a postponed member's issue has its path", async () => {
  const { issues } = await validate(z.object({ ids: z.array(Id) }), { ids: [...ids, 0] });
  assert.deepEqual(
    issues?.map(({ path, message }) => [path, message]),
    [[["ids", ids.length], "Unknown id"]],
  );
});

test("no further batch starts after many issues", async () => {
  calls = 0;
  const { issues } = await validate(
    z.array(Id),
    ids.map(() => 0),
  );
  assert.deepEqual([issues?.length, calls], [100, 10_000]);
});

test("a postponed member that rejects fails the validation", async () => {
  await assert.rejects(validate(z.array(Id), [...ids, 0.5, 0.5]), /database is down/);
});

test("of two keys that a record makes equal, the later one wins, as in Zod", async () => {
  const schema = z.record(z.string().toLowerCase(), Id);
  for (const value of [
    { ...Object.fromEntries(entries), K1: 7 },
    { K11500: 7, ...Object.fromEntries(entries) },
  ])
    assert.deepEqual(await validate(schema, value), { value: await schema.parseAsync(value) });
});

test("no member of an unknown release of Zod is postponed", async () => {
  const Future = Id.describe("An id");
  Object.assign(Future._zod, { version: { major: 5, minor: 0 } });
  mostRunning = 0;
  await validate(z.array(Future), ids);
  assert.equal(mostRunning, ids.length);
});
