import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { z } from "zod";
import * as mini from "zod/mini";
import { runSchema } from "../src/validators/run-schema.ts";
import { isSyncZod } from "../src/validators/libraries/zod-is-sync.ts";

type Wrap = (inner: z.ZodType) => readonly [z.ZodType, unknown];

/** Each place in which a schema can hold another, with a value that reaches it. */
const containers: Readonly<Record<string, Wrap>> = {
  itself: (inner) => [inner, "x"],
  object: (inner) => [z.object({ a: inner }), { a: "x", b: 1 }],
  "field that is named like a member of Zod's definitions": (inner) => [
    z.object({ defaultValue: inner }),
    { defaultValue: "x" },
  ],
  catchall: (inner) => [z.object({}).catchall(inner), { a: "x" }],
  array: (inner) => [z.array(inner).min(1), ["x"]],
  tuple: (inner) => [z.tuple([z.number(), inner]), [1, "x"]],
  "rest of a tuple": (inner) => [z.tuple([z.number()], inner), [1, "x"]],
  record: (inner) => [z.record(z.string(), inner), { a: "x" }],
  "map key": (inner) => [z.map(inner, z.number()), new Map([["x", 1]])],
  set: (inner) => [z.set(inner), new Set(["x"])],
  union: (inner) => [z.union([z.number(), inner]), "x"],
  "discriminated union": (inner) => [
    z.discriminatedUnion("k", [z.object({ k: z.literal(1), a: inner })]),
    { k: 1, a: "x" },
  ],
  wrappers: (inner) => [inner.nullable().optional().nonoptional().default("y").readonly(), "x"],
  lazy: (inner) => [z.lazy(() => inner), "x"],
  "recursive lazy schema": (inner) => {
    const nested: z.ZodType = z.lazy(() => z.union([z.array(nested), inner]));
    return [nested, [["x"]]];
  },
  intersection: (inner) => [z.object({ b: z.number() }).and(z.object({ a: inner })), { a: "x", b: 1 }],
  "start of a pipe": (inner) => [inner.pipe(z.unknown()), "x"],
  "end of a pipe": (inner) => [z.unknown().pipe(inner), "x"],
  fallbacks: (inner) => [inner.catch("y").prefault("x"), undefined],
  "recursive object": (inner) => {
    const tree: z.ZodType = z.object({
      a: inner,
      get more() {
        return tree.optional();
      },
    });
    return [tree, { a: "x", more: { a: "x" } }];
  },
};

const later = (text: string): Promise<string> => Promise.resolve(text);
const waiting = [
  z.string().refine(later),
  z.string().transform(later),
  z.string().check(async () => {}),
  z.lazy(() => z.string().refine(later)),
  z.preprocess(later, z.string()),
  z.custom((value) => later(String(value))),
];

for (const [name, wrap] of Object.entries(containers)) {
  test(`${name}: runs synchronously with built-in checks, and gives Zod's results`, async () => {
    for (const inner of [z.string().trim().min(1).regex(/x/), z.enum(["x"]), z.email(), z.int().positive()]) {
      const [schema, value] = wrap(inner);
      assert.ok(isSyncZod(schema));
      assert.deepEqual(runSchema(schema, value), await schema["~standard"].validate(value));
    }
  });

  test(`${name}: a user's function inside is awaited`, async () => {
    for (const inner of waiting) {
      const [schema, value] = wrap(inner);
      assert.ok(!isSyncZod(schema));
      assert.deepEqual(await runSchema(schema, value), { value: await schema.parseAsync(value) });
    }
  });
}

test("a format with a user's refinement, and Zod Mini, are classified too", () => {
  assert.ok(!isSyncZod(z.email().refine(later)));
  assert.ok(isSyncZod(mini.object({ a: mini.string().check(mini.minLength(1)) })));
  assert.ok(!isSyncZod(mini.object({ a: mini.string().check(mini.refine(later)) })));
});

test("classes, files and JSON run synchronously, unless they have a refinement", async () => {
  const cases: [z.ZodType | mini.ZodMiniType, unknown][] = [
    [z.instanceof(Uint8Array).describe("A photo"), new Uint8Array(1)],
    [mini.instanceof(Temporal.PlainDate), Temporal.PlainDate.from("2030-01-31")],
    [z.file().max(9).mime("text/plain"), new File(["x"], "a.txt", { type: "text/plain" })],
    [z.json(), { a: [1, null] }],
    [z.templateLiteral(["id-", z.number()]), "id-1"],
  ];
  for (const [schema, value] of cases) {
    assert.ok(isSyncZod(schema));
    assert.deepEqual(runSchema(schema, value), { value });
    const refined = (schema as z.ZodType).check(z.refine(() => Promise.resolve(false), "No"));
    assert.ok(!isSyncZod(refined));
    assert.equal((await runSchema(refined, value)).issues?.[0]?.message, "No");
  }
});

test("a codec may wait, and a check that only describes does not", () => {
  assert.ok(!isSyncZod(z.codec(z.string(), z.string(), { decode: later, encode: later })));
  assert.ok(isSyncZod(z.string().check(z.describe("A name"), z.meta({ title: "Name" }))));
});

test("an endless schema ends the search, and still validates", () => {
  const endless = (): z.ZodType =>
    z.object({
      get next() {
        return z.array(endless()).optional();
      },
    });
  const schema = endless();
  assert.deepEqual(runSchema(schema, { next: [{}] }), { value: { next: [{}] } });
  assert.ok(!isSyncZod(schema));
  const endlessLazy = (): z.ZodType => z.lazy(() => z.array(endlessLazy()));
  assert.deepEqual(runSchema(endlessLazy(), [[]]), { value: [[]] });
  assert.ok(!isSyncZod(endlessLazy()));
});

test("a validation makes only a few hundred levels of an endless schema, since Zod 4.6 follows them recursively", () => {
  let levels = 0;
  const endless = (): z.ZodType => z.lazy(() => (levels++, z.array(endless())));
  assert.deepEqual(runSchema(endless(), [[]]), { value: [[]] });
  assert.ok(levels <= 600, `${levels} levels`);
});

test("a third-party check, and a refinement under a symbol key, may wait", () => {
  const Check = z.core.$constructor("Check", (check: z.core.$ZodCheck<string>, def: z.core.$ZodCheckDef) => {
    z.core.$ZodCheck.init(check as never, def);
    check._zod.check = async () => {};
  });
  assert.ok(!isSyncZod(z.string().check(new Check({ check: "unique_email" }))));
  assert.ok(!isSyncZod(z.object({ [Symbol("key")]: z.string().refine(later) })));
});

test("the search computes no default, and survives odd names and getters that throw", () => {
  assert.ok(isSyncZod(z.number().default(() => assert.fail("called"))));
  assert.deepEqual(runSchema(z.enum(["_zod", "b"]), "b"), { value: "b" });
  const broken = z.object({
    get b(): z.ZodType {
      throw new ReferenceError("Not yet initialized");
    },
  });
  assert.deepEqual(runSchema(z.object({ a: broken.optional() }), {}), { value: {} });
});

test("the objects beside a refinement run synchronously, with the results and issues of Zod's own run", async () => {
  const modes = new Set<boolean | undefined>();
  const makeOrder = (): { Order: z.ZodType; Sku: z.ZodType } => {
    const Sku = z.string().min(2);
    const Line: z.ZodType = z.strictObject({
      sku: Sku,
      count: z.int().default(1),
      get parts() {
        return z.array(Line).optional();
      },
    });
    const code = z.string().refine((text) => Promise.resolve(text === "good"), "Unknown code");
    return { Order: z.object({ code, lines: z.array(Line).refine((lines) => lines.length > 0) }), Sku };
  };
  const { Order, Sku } = makeOrder();
  const { run } = Sku._zod;
  Sku._zod.run = (payload, context) => {
    modes.add(context.async);
    return run(payload, context);
  };
  const valid = [{ sku: "ab", parts: [{ sku: "cd", count: 2 }] }];
  const invalid = [{ sku: "a", parts: [{ sku: "cd", extra: 1 }, null] }];
  for (const code of ["good", "bad"]) {
    for (const lines of [valid, invalid, [], valid]) {
      const { data, error } = await makeOrder().Order.safeParseAsync({ code, lines });
      const expected = error === undefined ? { value: data } : { issues: error.issues };
      assert.deepEqual(await runSchema(Order, { code, lines }, { canWait: true }), expected);
    }
  }
  assert.deepEqual([...modes], [false]);
});

test("an exception in such an object leaves no unhandled rejection of an earlier refinement", async () => {
  const failure = new Error("No default");
  const throws = (): never => {
    throw failure;
  };
  const schema = z.object({
    a: z.string().refine(() => Promise.reject(failure)),
    b: z.object({ c: z.object({ d: z.string().default(throws) }) }),
  });
  // Zod generates an object's parser in its third run.
  for (let i = 0; i < 4; i++)
    await assert.rejects(async () => runSchema(schema, { a: "x", b: { c: {} } }, { canWait: true }), failure);
  await nextTurn();
});

test("nor does it if the object has first run inside a schema that is too large to search", async () => {
  const failure = new Error("The database is down");
  const Link = z.object({ url: z.string().overwrite((url) => new URL(url).href) });
  const notes = Object.fromEntries(Array.from({ length: 600 }, (_, i) => [`note${i}`, z.string().optional()]));
  const valid = { link: { url: "https://example.com/" } };
  assert.deepEqual(await runSchema(z.object({ link: Link, ...notes }), valid, { canWait: true }), { value: valid });
  const schema = z.object({
    user: z.string().refine(() => nextTurn().then(() => Promise.reject(failure))),
    link: Link,
  });
  await assert.rejects(
    async () => runSchema(schema, { user: "ada", link: { url: "x" } }, { canWait: true }),
    TypeError,
  );
  await nextTurn();
  await nextTurn();
});
