// The test runner fails a test that leaves an unhandled rejection.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { z as zod4 } from "zod";
import * as mini from "zod/mini";
import { z as zod3 } from "zod/v3";
import { AsyncSchemaError, requireSync, runSchema } from "../src/validators/run-schema.ts";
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
    ...(z === zod4 && {
      "z.property()": [z.any().check(z.property("a", failing(rejectsLater).refine(rejects))), pair],
    }),
  };
  for (const [what, [schema, value]] of Object.entries(cases)) {
    test(`${version}: a failure in ${what} leaves no unhandled rejection`, async () => {
      for (const canWait of [true, false])
        await assert.rejects(async () => runSchema(schema, value, { canWait }), failure);
      await nextTurn();
    });
  }

  test(`${version}: a refinement runs once, whether it is async or not, and the value valid or not`, async () => {
    for (const wrap of [(isValid: boolean) => isValid, (isValid: boolean) => Promise.resolve(isValid)]) {
      const codes = new Set(["a", "b"]);
      const redeem = z.string().refine((code) => wrap(codes.delete(code)), "Unknown code");
      const schema = z.object({ code: redeem, name: z.string().min(1, "No name") });
      const problems = async (code: string, name: string): Promise<unknown> =>
        (await runSchema(schema, { code, name }, { canWait: true })).issues?.map(({ path, message }) => [
          path,
          message,
        ]);
      assert.equal(await problems("a", "Ada"), undefined);
      assert.deepEqual(await problems("b", ""), [[["name"], "No name"]]);
      assert.deepEqual(await problems("a", "Ada"), [[["code"], "Unknown code"]]);
    }
  });

  test(`${version}: a schema without refinements does not delay a request`, () => {
    const schema = z.object({ tags: z.array(z.string().min(1)).optional() });
    assert.deepEqual(runSchema(schema, { tags: ["a"], more: 1 }, { canWait: true }), { value: { tags: ["a"] } });
  });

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

test("Zod Mini: a transform that rejects leaves no unhandled rejection if the caller cannot wait", async () => {
  const schema = mini.pipe(mini.string(), mini.transform(rejects));
  await assert.rejects(async () => runSchema(schema, "x", { canWait: false }), failure);
  await nextTurn();
});

test("Zod 4: a synchronous refinement runs once if the caller cannot wait, and its issue has a message", () => {
  let runs = 0;
  const schema = zod4.object({ name: zod4.string().refine((name) => (runs++, name !== ""), "No name") });
  const run = (name: string) => requireSync(runSchema(schema, { name, more: 1 }, { canWait: false }));
  assert.deepEqual(run("Ada"), { value: { name: "Ada" } });
  assert.equal(run("").issues?.[0]?.message, "No name");
  assert.equal(runs, 2);
});

test("Zod 4: a caller that cannot wait gets Zod's faster, synchronous mode, until the schema meets a promise", () => {
  const name = zod4.string().refine((text) => text !== "" || Promise.resolve(true));
  const schema = zod4.object({ name: name.or(zod4.literal("")) });
  const modes: unknown[] = [];
  const run = schema._zod.run.bind(schema._zod);
  schema._zod.run = (payload, context) => (modes.push(context.async), run(payload, context));
  const validate = (text: string) => runSchema(schema, { name: text }, { canWait: false });
  assert.deepEqual(validate("Ada"), { value: { name: "Ada" } });
  assert.ok(validate("") instanceof Promise);
  assert.deepEqual(validate("Ada"), { value: { name: "Ada" } });
  assert.deepEqual(modes, [false, false, true, true]);
});

test("Zod 4: a transform that changes its input and then throws fails the validation", () => {
  const schema = zod4.any().transform((list: unknown[]) => list.pop() === undefined || throws());
  assert.throws(() => runSchema(schema, ["a"], { canWait: false }), failure);
});

test("Zod 4: a union's async member needs a caller that can wait, unless an earlier member accepts the value", () => {
  const [email, empty] = [zod4.string().refine(rejects), zod4.literal("")];
  const validate = (schema: zod4.ZodType) => requireSync(runSchema(schema, "", { canWait: false }));
  assert.deepEqual(validate(empty.or(email)), { value: "" });
  // The first member that matches wins, so the result depends on the promise.
  assert.throws(() => validate(email.or(empty)), AsyncSchemaError);
});

test("Zod 4: issues get their messages without a change to the schema's method", () => {
  const schema = zod4.string("Send text");
  Object.defineProperty(schema._zod, "run", { value: schema._zod.run, writable: false });
  assert.equal(requireSync(runSchema(schema, 1)).issues?.[0]?.message, "Send text");
});
