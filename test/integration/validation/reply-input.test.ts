// What a reply's validator gets of the handler's value, over Protobuf, Thrift and Dubbo.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { checked, createClient, createServer, service, string, struct, type Transport, unary } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto } from "pipit/protobuf";
import { parseThrift, thrift } from "pipit/thrift";
import * as v from "valibot";
import { z } from "zod";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";
import type { Untyped } from "../../../packages/conformance/test/support/random-schemas.ts";

const proto = parseProto(`syntax = "proto3"; package t; import "google/protobuf/timestamp.proto"; message Empty {}
  message Row {
    optional string name = 1; optional string note = 2; optional int64 count = 3; Page page = 4;
    google.protobuf.Timestamp at = 5;
  }
  message Page { repeated Row rows = 1; map<string, Row> by_name = 2; oneof pick { Row first = 3; } }
  message Taken { optional string note = 1; }
  message Plain { string name = 1; string note = 2; }
  enum Level { LEVEL_UNSPECIFIED = 0; LEVEL_LOW = 1; }
  message Stock { int32 count = 1; bool on = 2; repeated Plain rows = 3; map<string, string> tags = 4; Level level = 5; }
  service Shop {
    rpc Get(Empty) returns (Row); rpc Fail(Empty) returns (Empty); rpc GetPlain(Empty) returns (Plain);
    rpc Clear(Empty) returns (Empty); rpc GetStock(Empty) returns (Stock);
  }`);
const idl = parseThrift(`namespace * t
  struct Row {
    1: optional string name, 2: optional string note, 3: optional i64 count, 4: optional Page page
  }
  union Pick { 1: Row first }
  struct Page { 1: list<Row> rows, 2: map<string, Row> byName, 3: Pick pick }
  exception Taken { 1: optional string note }
  struct Plain { 1: string name, 2: required string note }
  service Shop { Row get(), void fail() throws (1: Taken taken), Plain getPlain(), void clear() }`);

const transports: Readonly<Record<string, () => Transport>> = {
  gRPC: () => grpc({ proto }),
  ProtoJSON: () => http({ proto, encoding: "protojson" }),
  Thrift: () => thrift({ idl }),
};

const Empty = z.object({});

/** Calls a method whose handler returns `reply`. Returns the caller's result, or else the cause that `onError` gets. */
async function call(
  t: TestContext,
  transport: () => Transport | undefined,
  schema: Untyped,
  reply: unknown,
  name = "get",
) {
  const logged: unknown[] = [];
  const Shop = service("t.Shop", { [name]: unary(Empty, schema) });
  const server = createServer({ onError: (error) => void logged.push(error) });
  const { port } = await server.handle(Shop, { [name]: () => reply }).listen({ transport: transport() });
  const client = createClient({ target: `127.0.0.1:${port}`, transport: transport() });
  t.after(() => Promise.all([client.close(), server.close()]));
  return (client.service(Shop) as Untyped)[name]({}).catch(() => String(logged[0]));
}

for (const [name, transport] of Object.entries(transports)) {
  test(`${name}: null in an optional field is absent before the schema can coerce or replace it`, async (t) => {
    const nulls = { name: null, note: null, count: null };
    const Row = z.object({
      name: z.string().optional().catch("bad"),
      note: z.coerce.string().optional(),
      count: z.coerce.number().default(20),
    });
    const Page = z.object({
      rows: z.array(Row),
      byName: z.record(z.string(), Row),
      pick: z.object({ type: z.string(), value: Row }),
    });
    const pageOf = (row: object): object => ({ rows: [row], byName: { a: row }, pick: { type: "first", value: row } });
    const received = await call(t, transport, Row.extend({ page: Page }), { ...nulls, page: pageOf(nulls) });
    assert.deepEqual(received, { count: 20, page: pageOf({ count: 20 }) });
  });

  test(`${name}: null is absent in a union, with Valibot, and in an error's data`, async (t) => {
    const member = (kind: string) => z.object({ name: z.literal(kind), note: z.string().optional() });
    const row = { name: "a", note: null };
    assert.deepEqual(await call(t, transport, z.union([member("a"), member("b")]), row), { name: "a" });
    assert.deepEqual(await call(t, transport, v.object({ note: v.optional(v.string()) }), row), {});

    const errors = { taken: z.object({ note: z.coerce.string().optional() }) };
    const Shop = service("t.Shop", { fail: unary(Empty, z.void(), { errors }) });
    const server = createServer().handle(Shop, {
      fail: (_, { error }) => Promise.reject(error("taken", { note: null })),
    });
    const { port } = await server.listen({ transport: transport() });
    const client = createClient({ target: `127.0.0.1:${port}`, transport: transport() });
    t.after(() => Promise.all([client.close(), server.close()]));
    assert.deepEqual((await failure(client.service(Shop).fail({}))).data, {});
  });

  test(`${name}: a field that neither the schema nor the IDL lists is not read`, async (t) => {
    const reads: string[] = [];
    const row = {
      name: "Ada",
      get posts() {
        return reads.push("posts");
      },
      shop: { toJSON: () => reads.push("shop") },
    };
    for (const schema of [z.object({ name: z.string() }), z.object({ name: z.string().trim() })])
      assert.deepEqual([await call(t, transport, schema, row), reads], [{ name: "Ada" }, []]);
  });

  test(`${name}: a mask sees a field that the IDL lacks`, async (t) => {
    const Masked = z
      .looseObject({ name: z.string() })
      .transform((row: Untyped) => ({ name: row.privacy?.hides === true ? "**" : row.name }));
    assert.deepEqual(await call(t, transport, Masked, { name: "Ada", privacy: { hides: true } }), { name: "**" });
  });

  test(`${name}: a schema may stop at a back reference that the IDL follows`, async (t) => {
    const row = { name: "Ada", note: null, page: { rows: [] as object[] } };
    row.page.rows.push(row, row);
    const Row = z.object({ name: z.string(), note: z.coerce.string().optional() });
    assert.deepEqual(await call(t, transport, Row, row), { name: "Ada" });
  });

  test(`${name}: inherited and non-enumerable properties are sent, and a bigint counts as a number`, async (t) => {
    const row: unknown = Object.create({ name: "" }, { note: { value: "a" }, count: { value: 5n } });
    const Row = z.object({ name: z.string(), note: z.string().optional(), count: z.number() });
    assert.deepEqual(await call(t, transport, Row, row), { name: "", note: "a", count: 5 });
  });

  test(`${name}: the row that a void handler returns is ignored`, async (t) =>
    assert.equal(await call(t, transport, z.void(), { rowCount: 1 }, "clear"), undefined));
}

test("null for an optional Timestamp is absent, and is not coerced to 1970", async (t) => {
  const Dated = z.object({ at: z.coerce.date().optional() });
  assert.deepEqual(await call(t, () => grpc({ proto }), Dated, { at: null }), {});
});

test("null in an optional field without presence is zero before the schema can coerce or replace it", async (t) => {
  const Rows = z.array(z.object({ name: z.string().nullish(), note: z.coerce.string() })).catch([]);
  const Stock = z.object({
    count: z.number().optional(),
    on: z.boolean().nullable().default(true),
    rows: Rows,
    tags: z.record(z.string(), z.string()).default({ all: "yes" }),
    level: z.string().nullable().default("low"),
  });
  const stock = { count: null, on: null, rows: [{ name: null, note: null }], tags: null, level: null };
  const zeros = { count: 0, on: false, rows: [{ name: "", note: "" }], tags: {}, level: "unspecified" };
  assert.deepEqual(await call(t, () => grpc({ proto }), Stock, stock, "getStock"), zeros);
  const Listed = z.union([z.object({ rows: Rows.unwrap().nullable() }), Empty]);
  assert.deepEqual(await call(t, () => grpc({ proto }), Listed, { rows: null }, "getStock"), { rows: [] });
});

test("a value that the schema turns into null or undefined fails if it would arrive as zero", async (t) => {
  const stock = (count: z.ZodType, given: unknown): Promise<Untyped> =>
    call(t, () => grpc({ proto }), z.object({ count }), { count: given }, "getStock");
  const nullFor = (sentinel: number) =>
    z
      .number()
      .nullable()
      .transform((count) => (count === sentinel ? null : count));
  const cause = /\$\.count: the schema turns a value into null or undefined/;
  assert.match(await stock(nullFor(-1), -1), /\$\.count: expected i32, got null/);
  assert.match(await stock(nullFor(-1).optional(), -1), cause);
  assert.match(await stock(z.number().nullable().catch(null), "many"), /\$\.count: expected i32, got null/);
  assert.match(await stock(z.number().min(0).optional().catch(undefined), -1), cause);
  assert.deepEqual(await stock(nullFor(0), 0), { count: null });
  assert.deepEqual(await stock(z.number().nullable().default(null), undefined), { count: 0 });
});

test("a field that the handler omits arrives as zero, also in a list that the schema filters", async (t) => {
  const Plain = z.object({ name: z.string(), note: z.string().optional() });
  const Stock = z.object({ rows: z.array(Plain).transform((rows) => rows.filter(({ name }) => name !== "a")) });
  const stock = { rows: [{ name: "a", note: "x" }, { name: "b" }] };
  assert.deepEqual(await call(t, () => grpc({ proto }), Stock, stock, "getStock"), { rows: [{ name: "b", note: "" }] });
});

test("Dubbo carries a void handler's row, so the call fails as on the native protocol", async (t) =>
  assert.match(await call(t, () => dubbo(), z.void(), { rowCount: 1 }, "clear"), /expected void/));

test("Dubbo carries null, so a default does not replace it", async (t) => {
  const Role = z.object({ role: z.string().default("admin") });
  assert.match(await call(t, () => dubbo(), Role, { role: null }), /\$\.role: .*received null/);
});

test("the error says so if the schema omits a field that the codec or IDL requires", async (t) => {
  const [Name, row] = [z.object({ name: z.string() }), { name: "Ada", note: "a" }];
  const cause = /\$\.note: .*List each required field in the schema/;
  assert.match(await call(t, () => undefined, checked(struct({ name: string, note: string }), Name), row), cause);
  assert.match(await call(t, () => thrift({ idl }), Name, row, "getPlain"), cause);
});
