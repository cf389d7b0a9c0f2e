// The commands with a Zod contract. peers/validators/commands.test.ts has Valibot and ArkType.
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { createClient, createServer, Reflection, service, unary } from "pipit";
import * as z from "zod";
import { pipit } from "../pipit.ts";
import { assertReceives, epoch, outputOf, reflectionOf, relatedModels, requestSchemaIn, serveEcho } from "./echo.ts";

const text = "2030-01-31T12:00:00Z";
const date = new Date(text);

describe("the CLI and reflection describe Zod contracts", () => {
  test("call reads what template prints, for each type that JSON lacks", async (t) => {
    const request = z.object({
      date: z.date(),
      coerced: z.coerce.date(),
      preprocessed: z.preprocess((value) => new Date((value as string).replace("1970", "1971")), z.date()),
      caught: z.date().catch(date),
      bigint: z.int64(),
      caughtBigint: z.bigint().catch(7n),
      literal: z.literal(5n),
      bytes: z.instanceof(Uint8Array),
      set: z.set(z.string()),
      map: z.map(z.string(), z.int()),
      file: z.file().optional(),
      never: z.never().optional(),
    });
    await assertReceives(t, request, {
      date: epoch,
      coerced: epoch,
      preprocessed: new Date("1971-01-01"),
      caught: epoch,
      bigint: 0n,
      caughtBigint: 0n,
      literal: 5n,
      bytes: new Uint8Array(),
      set: new Set(),
      map: new Map(),
    });
    await assertReceives(t, z.void(), undefined);
  });

  test("call reads what template prints, for enums, unions, bounds, formats and defaults", async (t) => {
    const request = z.object({
      state: z.enum(["open", "paid"]),
      nullable: z.date().nullable(),
      either: z.union([z.date(), z.bigint()]),
      claimed: z.union([z.date(), z.email()]),
      objects: z.union([z.object({ at: z.date() }), z.object({ name: z.string() })]),
      tagged: z.discriminatedUnion("kind", [
        z.object({ kind: z.literal("a"), at: z.date() }),
        z.object({ kind: z.literal("b") }),
      ]),
      both: z.object({ in: z.object({ at: z.date() }) }).and(z.object({ in: z.object({ id: z.bigint() }) })),
      numbers: z.tuple([z.int().positive(), z.number().gt(0).lt(1), z.int().max(-3), z.int().min(-5)]),
      formats: z.tuple([z.uuid(), z.url(), z.iso.date()]),
      affixed: z.string().regex(/^a?$/).regex(/^b?$/),
      pair: z.array(z.date()).min(2),
      byState: z.record(z.enum(["a", "b"]), z.bigint()),
      byName: z.record(z.string(), z.date()),
      page: z.int().default(20),
    });
    await assertReceives(t, request, {
      state: "open",
      nullable: epoch,
      either: epoch,
      claimed: "user@example.com",
      objects: { at: epoch },
      tagged: { kind: "a", at: epoch },
      both: { in: { at: epoch, id: 0n } },
      numbers: [1, 0.5, -3, 0],
      formats: ["00000000-0000-0000-0000-000000000000", "https://example.com", "1970-01-01"],
      affixed: "",
      pair: [epoch, epoch],
      byState: { a: 0n, b: 0n },
      byName: { key: epoch },
      page: 0,
    });
  });

  test("a recursive type ends at an empty list, a null, or another member of a union", async (t) => {
    const Tree: z.ZodType = z.lazy(() => z.object({ at: z.date(), children: z.array(Tree), next: Tree.nullable() }));
    const Sum: z.ZodType = z.lazy(() => z.union([z.object({ left: Sum }), z.object({ value: z.bigint() })]));
    const leaf = { at: epoch, children: [], next: null };
    await assertReceives(t, z.object({ tree: Tree, sum: Sum }), { tree: leaf, sum: { value: 0n } });
    const deep = { at: text, children: [{ at: text, children: [], next: null }], next: null };
    await assertReceives(t, Tree, { at: date, children: [{ ...leaf, at: date }], next: null }, deep);
  });

  test("a value is converted only where the validator takes nothing else", async (t) => {
    const Event = z.discriminatedUnion("kind", [
      z.object({ kind: z.literal("timed"), at: z.date() }),
      z.object({ kind: z.literal("named"), at: z.string() }),
    ]);
    const request = z.looseObject({
      events: z.array(Event),
      text: z.union([z.date(), z.string()]),
      number: z.union([z.bigint(), z.number()]),
      unknown: z.unknown(),
    });
    const kept = { text, number: 5, unknown: text, other: text };
    const eventsAt = (at: unknown) => [
      { kind: "timed", at },
      { kind: "named", at: text },
    ];
    await assertReceives(t, request, { ...kept, events: eventsAt(date) }, { ...kept, events: eventsAt(text) });
  });

  test("a value is not converted if a member of its union coerces it, or has a fallback", async (t) => {
    const request = z.object({
      ids: z.union([z.set(z.string()), z.array(z.coerce.string())]),
      page: z.union([z.undefined(), z.object({ size: z.number().catch(1) })]),
    });
    await assertReceives(t, request, { ids: ["1"], page: { size: 1 } }, { ids: [1], page: {} });
  });

  test("a value is not converted if a member of its union preprocesses an absent field", async (t) => {
    const tags = z.preprocess((value) => value ?? [], z.array(z.string()));
    const request = z.union([z.object({ at: z.date() }), z.object({ at: z.string(), tags })]);
    await assertReceives(t, request, { at: text, tags: [] }, { at: text });
  });

  test("models that embed each other have a small schema, by which call converts", async (t) => {
    const request = relatedModels<z.ZodType>(16, (relations) => z.object({ at: z.date(), ...relations }).partial());
    assert.ok((await reflectionOf(await serveEcho(t, request))).length < 10_000);
    await assertReceives(t, request, { relation0: { at: date } }, { relation0: { at: text } });
  });

  test("openapi shows a reused schema of an ordinary contract in place", async (t) => {
    const Id = z.string();
    const { addresses } = await serveEcho(t, z.object({ id: Id, parent: Id.optional() }));
    const { properties } = requestSchemaIn(await outputOf("openapi", addresses[1]));
    assert.deepEqual(properties, { id: { type: "string" }, parent: { type: "string" } });
  });

  test("reflection describes no further validator once the schemas are too large together", async (t) => {
    const large = z.literal("x".repeat(4_000_000));
    const contract = service("test.Large", { first: unary(large, large), second: unary(z.string(), z.string()) });
    const limits = { maxMessageBytes: 2 ** 24 };
    const server = createServer({ reflection: true, limits }).handle(contract, { first: String, second: String });
    t.after(() => server.close());
    await using client = createClient({ target: `127.0.0.1:${(await server.listen()).port}`, limits });
    const { services } = await client.service(Reflection).list({ jsonSchemas: true }, { timeoutMs: 60_000 });
    const hasSchema = services[0]?.methods.map(({ requestJsonSchema }) => requestJsonSchema !== undefined);
    assert.deepEqual(hasSchema, [true, false]);
  });

  test("a catch function that returns a rejected promise causes no unhandled rejection", async (t) => {
    const id = z.unknown().catch(() => Promise.reject(new Error("The database is down")));
    assert.match(await reflectionOf(await serveEcho(t, z.object({ id }))), /"id":\{"x-lenient":true\}/);
  });

  test("the error of an invalid message names the mistake, and not the dates beside it", async (t) => {
    const { addresses } = await serveEcho(t, z.object({ title: z.string(), due: z.date() }).nullable());
    const { code, errors } = await pipit(["call", addresses[0], "Echo/take", JSON.stringify({ due: text })]);
    assert.equal(code, 1);
    assert.match(errors, /^invalid_argument.*title/);
    assert.doesNotMatch(errors, /due/);
  });

  test("call refuses a key that the request does not declare", async (t) => {
    const Flags = z.object({ dryRun: z.boolean().default(false) });
    const request = z.object({
      list: z.array(Flags.nullable()),
      caught: Flags.catch({ dryRun: false }),
      tagged: z.discriminatedUnion("kind", [
        Flags.extend({ kind: z.literal("a") }),
        z.object({ kind: z.literal("b") }),
      ]),
      both: z.object({ in: Flags }).and(z.object({ id: z.int().optional() })),
    });
    const { addresses, received } = await serveEcho(t, request.partial());
    for (const [json, expected] of [
      [{ dry_run: true }, '$ has no field "dry_run". Available fields: list, caught, tagged, both'],
      [{ list: [null, { dry_run: true }] }, '$.list[1] has no field "dry_run". Available fields: dryRun'],
      [{ caught: { dry_run: true } }, '$.caught has no field "dry_run"'],
      [{ tagged: { kind: "b", dryRun: true } }, '$.tagged has no field "dryRun"'],
      [{ both: { in: {}, di: 1 } }, '$.both has no field "di". Available fields: in, id'],
      [{ both: { in: { dry_run: true } } }, '$.both.in has no field "dry_run"'],
    ] as const) {
      for (const address of addresses) {
        const { code, errors } = await pipit(["call", address, "Echo/take", JSON.stringify(json)]);
        assert.equal(code, 2, errors);
        assert.ok(errors.startsWith(expected), errors);
      }
    }
    assert.deepEqual(received, []);
  });

  test("call sends the further keys that a request takes", async (t) => {
    const request = z.object({
      loose: z.looseObject({ id: z.int() }),
      rest: z.object({}).catchall(z.int()),
      record: z.record(z.string(), z.int()),
      either: z.union([z.strictObject({}), z.object({ other: z.int() })]),
      both: z.object({}).and(z.record(z.string(), z.int())),
      renamed: z.preprocess((value) => ({ id: (value as { other: number }).other }), z.object({ id: z.int() })),
    });
    const other = { other: 1 };
    const json = { loose: { id: 1, ...other }, rest: other, record: other, either: other, both: other };
    await assertReceives(t, request, { ...json, renamed: { id: 1 } }, { ...json, renamed: other });
  });

  test("reflection shows no default, annotation or metadata, whichever keyword holds it", async (t) => {
    const keywords = { const: "private", enum: ["private"], pattern: "private", format: "email", minimum: 4711 };
    let runs = 0;
    const request = z.object({
      default: z.string().default(() => `private${++runs}`),
      description: z.string().describe("private").prefault("private"),
      caught: z.array(z.string().catch("private")),
      keywords: z.string().meta({ ...keywords, examples: ["private"], properties: { private: {} }, owner: "private" }),
      named: z.object({ state: z.enum(["open"]) }).meta({ id: "private", title: "private" }),
    });
    const echo = await serveEcho(t, request, request);
    assert.doesNotMatch(await reflectionOf(echo, false), /JsonSchema/);
    assert.equal(runs, 0);
    const reply = await reflectionOf(echo);
    assert.doesNotMatch(reply, /private|email|4711/);
    assert.match(reply, /"default":\{"type":"string"\},"description":\{"type":"string"\}.*"enum":\["open"\]/);
    assert.equal(await reflectionOf(echo), reply);
    assert.equal(runs, 1);
  });

  test("a validator that cannot be described fails no reflection, and template says so", async (t) => {
    const throwing = z.string().default(() => assert.fail("private"));
    const jsonSchema = { input: () => ({ const: "private" }) };
    const foreign = { "~standard": { version: 1, vendor: "other", validate: () => ({ value: 1 }), jsonSchema } };
    for (const request of [z.object({ throwing }), foreign, z.custom()]) {
      const echo = await serveEcho(t, request, z.boolean());
      const reply = await reflectionOf(echo);
      assert.match(reply, /"responseJsonSchema":\{"type":"boolean"\}/);
      assert.doesNotMatch(reply, /private/);
      const { code, out, errors } = await pipit(["template", echo.addresses[0], "Echo/take"]);
      assert.deepEqual([code, out], [0, "{}"]);
      assert.match(errors, /no schema.*Templates need/);
    }
  });

  test("reflection leaves no unhandled rejection if an async default fails", async (t) => {
    const fail = (): never => Promise.reject(new Error("No current user")) as never;
    const request = z.object({ a: z.string().default(fail), b: z.string().prefault(fail) });
    const given = { a: "1", b: "2" };
    await assertReceives(t, request, given, given);
    assert.equal("toJSON" in Promise.prototype, false);
  });

  test("a schema that is too large for a message does not keep call from working", async (t) => {
    const large = z.literal("x".repeat(5 * 2 ** 20)).optional();
    const echo = await serveEcho(t, z.object({ large, name: z.string() }));
    await assert.rejects(reflectionOf(echo));
    for (const address of echo.addresses) await outputOf("call", address, "Echo/take", '{"name":"Ada"}');
    assert.deepEqual(echo.received, [{ name: "Ada" }, { name: "Ada" }]);
  });

  test("template leaves out a file's field, and refuses a request that is a file", async (t) => {
    const form = await serveEcho(t, z.object({ photo: z.file(), title: z.string() }));
    assert.deepEqual(JSON.parse(await outputOf("template", form.addresses[0], "Echo/take")), { title: "" });
    const { addresses } = await serveEcho(t, z.file());
    const { code, errors } = await pipit(["template", addresses[0], "Echo/take"]);
    assert.equal(code, 1);
    assert.match(errors, /such as a file/);
  });

  test("describe prints the types as a comment, which a server's text cannot end", async (t) => {
    const request = z.object({ due: z.date().optional(), "*/": z.enum(["a", "b"]), ids: z.array(z.bigint()) });
    const { addresses } = await serveEcho(t, request, z.tuple([z.int(), z.string().nullable()]));
    const source = await outputOf("describe", addresses[1]);
    assert.ok(source.includes('* Request: { due?: Date, "* /": "a" | "b", ids: Array<bigint> }\n'), source);
    assert.ok(source.includes("* Reply: [number, string | null]\n   */\n  take: unary(),"), source);
  });

  test("openapi has the fields, the URL and an empty reply, and no internal keyword", async (t) => {
    const { addresses } = await serveEcho(t, z.object({ due: z.date(), "x-type": z.boolean() }), z.void());
    const document = await outputOf("openapi", addresses[1]);
    assert.deepEqual(requestSchemaIn(document).properties, {
      due: { type: "string", format: "date-time" },
      "x-type": { type: "boolean" },
    });
    assert.deepEqual((JSON.parse(document) as { servers: unknown }).servers, [{ url: addresses[1] }]);
    assert.match(document, /The body is empty/);
  });
});
