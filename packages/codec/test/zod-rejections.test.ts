// The test runner fails a test that leaves an unhandled rejection.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { z as zod4 } from "zod";
import { z as zod3 } from "zod/v3";
import { requireSync, runSchema } from "../src/engine/run-schema.ts";
import type { StandardSchemaV1 } from "../src/engine/types.ts";

const failure = new Error("The database is down");
const throws = (): never => {
  throw failure;
};
const rejects = async (): Promise<never> => throws();
const rejectsLater = (): Promise<never> => nextTurn().then(throws);

for (const [version, z] of Object.entries({ "Zod 4": zod4, "Zod 3": zod3 as unknown as typeof zod4 })) {
  const failing = (fail: () => unknown): zod4.ZodType => z.string().refine(fail);
  const pair = { a: "x", b: "y" };
  const cases: Readonly<Record<string, readonly [StandardSchemaV1, unknown]>> = {
    "one refinement": [failing(rejects), "x"],
    "one transform": [z.string().transform(rejects), "x"],
    "two refinements of a value": [failing(rejectsLater).refine(rejects), "x"],
    "a refinement that throws after an async one": [failing(rejects).refine(throws), "x"],
    "refinements of two fields": [z.object({ a: failing(rejectsLater), b: failing(rejects) }), pair],
    "a field that throws after an async one": [z.object({ a: failing(rejects), b: z.any().transform(throws) }), pair],
    "the values of a record": [z.record(z.string(), failing(rejects).superRefine(rejects)), pair],
    "a lazy schema in an array": [z.array(z.lazy(() => failing(rejects).refine(rejects)).optional()), ["x", "y"]],
  };
  for (const [what, [schema, value]] of Object.entries(cases)) {
    test(`${version}: a failure in ${what} leaves no unhandled rejection`, async () => {
      for (let use = 0; use < 2; use++) await assert.rejects(async () => runSchema(schema, value), failure);
      await nextTurn();
    });
  }

  test(`${version}: a schema that has been run parses as before`, async () => {
    let ids = 0;
    const schema = z.object({ id: z.number().default(() => ++ids), name: z.string().refine((name) => name !== "") });
    assert.deepEqual(requireSync(runSchema(schema, { name: "a" })), { value: { id: 1, name: "a" } });
    assert.deepEqual(schema.parse({ name: "b", more: 1 }), { id: 2, name: "b" });
    assert.equal((await schema.safeParseAsync({ name: "" })).success, false);
    const broken = failing(throws);
    await assert.rejects(async () => runSchema(broken, "x"), failure);
    assert.throws(() => broken.parse("x"), failure);
  });
}
