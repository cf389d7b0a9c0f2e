import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { runSchema } from "../src/validators/run-schema.ts";
import { boundedCopy } from "../src/zod/bounded-copy.ts";

const ids = Array.from({ length: 1000 }, (_, i) => i);
const entries = ids.map((id) => [`k${id}`, id] as const);
const tree = (depth: number): object => (depth === 0 ? { id: 0 } : { id: 0, l: tree(depth - 1), r: tree(depth - 1) });

for (const isAsync of [false, true]) {
  let calls = 0;
  const Id = z.number().transform((id) => (calls++, isAsync ? Promise.resolve(id) : id));
  const Tree: z.ZodType = z.lazy(() => z.object({ id: Id, l: Tree.optional(), r: Tree.optional() }));
  const requests: Readonly<Record<string, readonly [z.ZodType, unknown]>> = {
    "an array": [z.array(Id), ids],
    "an array of fallbacks": [z.array(Id.catch(0)), ids],
    "nested arrays": [z.array(z.array(Id)), [ids, ids]],
    "a set": [z.set(Id), new Set(ids)],
    "a map": [z.map(z.string(), Id), new Map(entries)],
    "a record": [z.record(z.string(), Id), Object.fromEntries(entries)],
    "a catchall": [z.object({}).catchall(Id), Object.fromEntries(entries)],
    "a tree": [Tree, tree(10)],
  };

  for (const [name, [schema, value]] of Object.entries(requests)) {
    test(`${name} with ${isAsync ? "an asynchronous" : "a"} transform stops when the heap has no room`, async () => {
      calls = 0;
      const refined = schema.refine(() => assert.fail("A refinement got unvalidated members"));
      const memory = { hasRoom: () => calls < 100 };
      const options = { abortEarly: true, copyZod: boundedCopy, canWait: true, memory };
      const { issues } = await runSchema(refined, value, options);
      assert.deepEqual([calls, issues !== undefined], [100, true]);
    });
  }
}

const objectOf = (count: number) =>
  z.object(Object.fromEntries(ids.slice(0, count).map((id) => [`f${id}`, z.number().default(0)])));
const lists = (row: z.ZodType): z.ZodType => {
  const Lists: z.ZodType = z.lazy(() => z.union([z.array(Lists), row]));
  return Lists;
};
const places: Readonly<Record<string, readonly [(row: z.ZodType) => z.ZodType, unknown]>> = {
  "a list": [(row) => z.array(row), [{}]],
  "nested lists": [(row) => z.array(z.array(row)), [[{}]]],
  "a record": [(row) => z.record(z.string(), row), { key: {} }],
  "a field": [(row) => z.array(z.object({ row: row.optional() })), [{ row: {} }]],
  "a getter": [
    (row) =>
      z.array(
        z.object({
          get row() {
            return row;
          },
        }),
      ),
    [{ row: {} }],
  ],
  "a tuple": [(row) => z.array(z.tuple([row])), [[{}]]],
  "a union": [(row) => z.array(z.union([z.string(), row])), [{}]],
  "an intersection's left side": [(row) => z.array(row.and(z.object({}))), [{}]],
  "an intersection's right side": [(row) => z.array(z.object({}).and(row)), [{}]],
  "a pipe": [(row) => z.array(z.preprocess(() => ({}), row)), [null]],
  "a prefault": [(row) => z.array(row.prefault({})), [undefined]],
  "a recursive union": [lists, [[{}]]],
};

/** Whether the validation of a value asks for a measurement of the heap. */
async function isMeasured(schema: z.ZodType, value: unknown): Promise<boolean> {
  let hasAsked = false;
  const memory = { hasRoom: (isWideRow: boolean) => ((hasAsked ||= isWideRow), true) };
  const { issues } = await runSchema(schema, value, { copyZod: boundedCopy, canWait: true, memory });
  assert.equal(issues, undefined);
  return hasAsked;
}

for (const [name, [schemaOf, value]] of Object.entries(places)) {
  test(`a row in ${name} is wide if it can have over twelve fields or a large numeric name`, async () => {
    // Zod reads the shape of an object at its first use, which changes the copy.
    for (const isUsed of [false, true]) {
      const narrow = [objectOf(12), z.strictObject({})];
      const numeric = z.object({ 1000: z.number().optional() });
      const wide = [objectOf(13), numeric, z.looseObject({}), z.record(z.string(), z.number())];
      for (const [index, row] of [...narrow, ...wide].entries()) {
        const schema = schemaOf(row);
        if (isUsed) schema.parse(value);
        assert.equal(await isMeasured(schema, value), index >= narrow.length, `row ${index}, used before: ${isUsed}`);
      }
    }
  });
}

test("the search for a wide object reads only the shapes of an endless schema that a value needs", async () => {
  let depth = 0;
  const endless = (): z.ZodType =>
    z.object({
      get next() {
        assert.ok(++depth < 100, "The search follows the getters");
        return endless().optional();
      },
    });
  assert.equal(await isMeasured(z.array(endless()), [{ next: {} }]), false);
});

test("lists without wide rows are never measured, whatever their validation takes", async () => {
  const Known = z.number().refine(async () => true);
  const requests: readonly (readonly [z.ZodType, unknown])[] = [
    [z.array(Known), ids],
    [z.array(z.object({ id: Known })), ids.map((id) => ({ id }))],
    [z.array(z.coerce.date()), ids],
    [z.array(z.array(z.coerce.date())), [ids, ids]],
    [z.record(z.string(), Known), Object.fromEntries(entries)],
  ];
  for (const [index, [schema, value]] of requests.entries())
    assert.equal(await isMeasured(schema, value), false, `request ${index}`);
});
