/* What the document says. peers/openapi has it checked by third-party tools. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import * as c from "@pipit/codec";
import { type MessageSource, oneway, serverStream, service, unary } from "@pipit/core";
import * as v from "valibot";
import * as z from "zod";
import * as mini from "zod/mini";
import * as z3 from "zod/v3";
import { toOpenApi } from "../src/index.ts";

/** The value at a path of property names. */
const at = (json: unknown, ...path: (string | number)[]): unknown =>
  path.reduce((part, key) => (part as Record<string, unknown> | undefined)?.[key], json);
const ref = (name: string): object => ({ $ref: `#/components/schemas/${name}` });
const schemaIn = ["content", "application/json", "schema"];

/** Describes a method `m0`, `m1`, … for each request type. */
function describe(...sources: MessageSource[]): { requests: unknown[]; schemas: Record<string, unknown> } {
  const methods = Object.fromEntries(sources.map((source, i) => [`m${i}`, oneway(source)]));
  const { paths, components } = toOpenApi([service("S", methods)]);
  const schemas = Object.fromEntries(
    Object.entries(components.schemas).filter(([name]) => !name.startsWith("connect.")),
  );
  return { requests: Object.values(paths).map(({ post }) => at(post, "requestBody", ...schemaIn)), schemas };
}

test("the document has an operation for each method without streams", () => {
  const Shop = service("shop.Shop", {
    pay: unary(c.string, c.bool, { idempotency: "once", errors: { "no funds": c.u8 } }),
    "a/{b}": unary(),
    log: oneway(c.string),
    watch: serverStream(c.string, c.string),
  });
  const { openapi, info, servers, paths, components } = toOpenApi([Shop, Shop], { version: "2", servers: ["/rpc"] });
  assert.deepEqual([openapi, info, servers], ["3.1.0", { title: "shop.Shop", version: "2" }, [{ url: "/rpc" }]]);
  assert.deepEqual(Object.keys(paths), ["/shop.Shop/pay", "/shop.Shop/a%2F%7Bb%7D", "/shop.Shop/log"]);
  const pay = paths["/shop.Shop/pay"]?.post;
  assert.equal(at(pay, "parameters", 0, "name"), "pipit-key");
  assert.equal(at(pay, "parameters", 0, "required"), true);
  assert.deepEqual(at(pay, "responses", 200, ...schemaIn), { type: "boolean" });
  assert.deepEqual(at(pay, "responses", "default", ...schemaIn), ref("shop.Shop.pay.error"));
  const details = at(components.schemas, "shop.Shop.pay.error", "properties", "details", "items", "anyOf");
  assert.deepEqual(details, [ref("shop.Shop.pay.error.no_funds"), ref("connect.ErrorDetail")]);
  const detail = components.schemas["shop.Shop.pay.error.no_funds"];
  assert.deepEqual(at(detail, "properties", "type"), { type: "string", const: "pipit.error.no%20funds" });
  assert.equal(at(detail, "properties", "debug", "maximum"), 255);
  assert.throws(() => toOpenApi([Shop, service("shop.Shop", {})]), /Two contracts have the name "shop.Shop"/);
  assert.throws(() => toOpenApi(Shop as never), /takes an array/);
});

test("the first line of a method's doc is its summary, and the rest is its description", () => {
  const Shop = service("shop.Shop", {
    pay: unary(c.string, c.bool, { doc: "Pays an order.\n\nCharges the card.\nSends a receipt.\n" }),
    log: oneway({ doc: "Logs a line." }),
    find: unary(),
  });
  assert.deepEqual(
    Object.values(toOpenApi([Shop]).paths).map(({ post }) => [post["summary"], post["description"]]),
    [
      ["Pays an order.", "Charges the card.\nSends a receipt."],
      ["Logs a line.", undefined],
      ["find", undefined],
    ],
  );
  assert.throws(() => unary({ doc: 1 as never }), /Option doc: expected a string, got 1/);
});

test("named, reused and recursive types are components, and equal names do not collide", () => {
  const Item = c.struct({ a: c.bool }, { name: "Item" });
  const Other = c.struct({ b: c.bool }, { name: "Item" });
  const List: c.Codec<unknown[]> = c.array(c.lazy(() => List));
  const Tree: c.Codec<Record<string, unknown>> = c.record(c.lazy(() => Tree)) as never;
  const { requests, schemas } = describe(Item, c.checked(Item, z.any()), Other, List, c.struct({ tree: Tree }));
  assert.deepEqual(requests.slice(0, 4), [ref("Item"), ref("Item"), ref("Item_2"), ref("S.m3.request")]);
  assert.deepEqual(Object.keys(schemas), ["Item", "Item_2", "S.m3.request", "S.m4.request.tree"]);
  assert.deepEqual(at(schemas, "Item_2", "required"), ["b"]);
  assert.deepEqual([at(schemas, "Item", "title"), at(schemas, "Item_2", "title")], ["Item", "Item_2"]);
  assert.deepEqual(at(schemas, "S.m4.request.tree", "additionalProperties"), ref("S.m4.request.tree"));
});

test("a type that doubles at each level has a short description", () => {
  let type: c.AnyCodec = c.u8;
  for (let i = 0; i < 40; i++) type = c.struct({ a: type, b: type });
  assert.equal(Object.keys(describe(type).schemas).length, 39);
});

test("fields have their constant defaults in JSON", () => {
  const Fields = c.message({
    id: c.optional(c.u64, { default: 5n }),
    tags: c.implicit(c.array(c.string)),
    now: c.optional(c.date, { default: () => assert.fail("called") }),
    ratio: c.f64,
  });
  const [schema] = describe(Fields).requests;
  const properties = Object.entries(at(schema, "properties") as object);
  assert.deepEqual(
    properties.map(([name, property]) => [name, at(property, "default")]),
    [
      ["id", "5"],
      ["tags", []],
      ["now", undefined],
      ["ratio", undefined],
    ],
  );
  assert.deepEqual([at(schema, "required"), at(schema, "additionalProperties")], [["ratio"], undefined]);
});

test("numbers have a format that holds their range, also those of a validator", () => {
  const { requests } = describe(c.f32, c.f64, z.number(), c.i32, c.u32, c.int, z.int32(), z.int());
  assert.deepEqual(
    requests.map((schema) => at(schema, "format")),
    ["float", "double", "double", "int32", "int64", "int64", "int32", "int64"],
  );
});

test("maxItems closes a tuple, and a default that looks like a schema is unchanged", () => {
  const value = { type: "number", items: false };
  const { requests } = describe(c.tuple([c.bool]), z.tuple([z.boolean()]), c.tuple([]), z.any().default(value));
  const one = { type: "array", prefixItems: [{ type: "boolean" }], minItems: 1, maxItems: 1 };
  assert.deepEqual(requests, [one, one, { type: "array", items: {}, minItems: 0, maxItems: 0 }, { default: value }]);
});

test("Zod's definitions become components, shared only if they are the same type", () => {
  const tree = (leaf: z.ZodType): z.ZodType => {
    const Tree: z.ZodType = z.object({ leaf, kids: z.array(z.lazy(() => Tree)) });
    return Tree;
  };
  const User = z.object({ name: z.string().min(1).default("Ada") }).meta({ id: "User" });
  const { requests, schemas } = describe(
    tree(z.string()),
    z.object({ tree: tree(z.number()), user: User }),
    z.object({ tree: tree(z.boolean()), user: User }),
  );
  assert.deepEqual(Object.keys(schemas).sort(), [
    "S.m0.request",
    "S.m1.request.schema0",
    "S.m2.request.schema0",
    "User",
  ]);
  assert.deepEqual(at(schemas, "S.m0.request", "properties", "kids", "items"), ref("S.m0.request"));
  assert.deepEqual(at(requests, 2, "properties"), { tree: ref("S.m2.request.schema0"), user: ref("User") });
  assert.deepEqual(at(schemas, "User", "properties", "name"), { type: "string", minLength: 1, default: "Ada" });
});

test("a Standard Schema without a JSON Schema allows any JSON, and a failed conversion names the method", () => {
  assert.deepEqual(describe(v.string(), z.void()).requests, [{}, {}]);
  const jsonSchema = { input: () => assert.fail("no morphs") };
  const failing = { "~standard": { ...v.string()["~standard"], jsonSchema } };
  assert.throws(() => describe(failing), /^TypeError: Cannot describe request of S\/m0: no morphs/);
});

test("nonFinite lists the strings that stand for floats", () => {
  const { paths } = toOpenApi([service("S", { m: unary(c.f64, c.f32) })], { nonFinite: true });
  const post = paths["/S/m"]?.post;
  const strings = { type: "string", enum: ["NaN", "Infinity", "-Infinity"] };
  assert.deepEqual(at(post, "requestBody", ...schemaIn), { anyOf: [{ type: "number", format: "double" }, strings] });
  assert.deepEqual(at(post, "responses", 200, ...schemaIn, "anyOf", 1), strings);
});

test("f32 allows its largest value as Go and Java print it, and no value that becomes an infinity", () => {
  const { minimum, maximum } = describe(c.f32).requests[0] as { minimum: number; maximum: number };
  assert.ok(maximum >= 3.4028235e38 && minimum === -maximum && Number.isFinite(Math.fround(maximum)));
});

test("applications can refer to connect.Error, also if every method declares errors", () => {
  const { components } = toOpenApi([service("S", { m: unary(c.bool, c.bool, { errors: { no: c.u8 } }) })]);
  assert.deepEqual(at(components.schemas, "connect.Error", "required"), ["code"]);
});

/** The content of a reply in the document, and the process warnings about it. */
function describeReply(t: TestContext, reply: MessageSource): [content: unknown, warnings: string[]] {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  const { paths } = toOpenApi([service("S", { m: unary(c.string, reply) })]);
  const warnings = mock.calls.map((call) => String(call.arguments[0]));
  mock.restore();
  return [at(paths, "/S/m", "post", "responses", 200, "content"), warnings];
}

test("a reply that is always an empty body has no content", (t) => {
  const zod = [z.void(), z.undefined(), z.void().optional(), z.void().describe("Nothing"), z.void().transform(() => 1)];
  for (const reply of [...zod, z.union([z.void(), z.undefined()]), mini.void(), z3.void(), v.void(), v.undefined()]) {
    assert.deepEqual(describeReply(t, reply), [undefined, []]);
  }
});

test("the warning of an optional reply is not repeated for each document", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  const Api = service("S", { m: unary(c.string, z.string().optional()) });
  assert.deepEqual(toOpenApi([Api]), toOpenApi([Api]));
  assert.equal(mock.callCount(), 1);
});

test("a reply that is only sometimes an empty body keeps its content, with a warning", (t) => {
  const text = z.string();
  for (const reply of [text.optional(), text.nullish(), text.default(""), text.or(z.void()), v.optional(v.string())]) {
    const [content, warnings] = describeReply(t, reply);
    assert.ok(content);
    assert.match(String(warnings), /S\/m replies with undefined.*nullable/);
  }
  for (const reply of [z.null(), text.nullable(), z.any(), z.object({ a: z.void() }), z.array(z.void()), c.any]) {
    const [content, warnings] = describeReply(t, reply);
    assert.ok(content);
    assert.deepEqual(warnings, []);
  }
});
