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
      const asked: unknown[] = [];
      const memory = { hasRoom: (member: unknown) => (asked.push(member), calls < 100) };
      const options = { abortEarly: true, copyZod: boundedCopy, canWait: true, memory };
      const { issues } = await runSchema(refined, value, options);
      assert.deepEqual([calls, issues !== undefined], [100, true]);
      const idsAsked = asked.map((member) => (member as { id?: number } | undefined)?.id ?? member);
      assert.ok(idsAsked.includes(0), "The check gets each member, so that it can tell rows from other values");
    });
  }
}
