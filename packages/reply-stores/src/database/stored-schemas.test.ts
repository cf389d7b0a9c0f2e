import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { inflateRawSync } from "node:zlib";
import * as c from "@pipit/codec";
import { type Method, RpcError, service, unary } from "@pipit/core";
import { ListeningTransport } from "../../../server/test/support/listening-transport.ts";
import { ModelDatabase } from "../../test/support/model-database.ts";
import { createServer, memoryReplyStore, type ReplyStore, type StoredReply } from "@pipit/server";
import { calledMethod, compactSchema } from "@pipit/server/internal";
import { databaseReplyStore } from "./database-reply-store.ts";
import type { ReplyRow } from "./reply-row.ts";
import { type StoredSchemas, schemasToStore } from "./stored-schemas.ts";

/* test/releases/reply-table.test.ts runs deployments on PostgreSQL. */

const Order = c.struct({ id: c.u32, n: c.u32 });
const Reordered = c.struct({ n: c.u32, id: c.u32 });
const order = { id: 7, n: 1 };

/** Calls a server with one version of the contract, always with the same key. Its handler returns or throws `result`. */
async function buy(replyStore: ReplyStore, reply: unknown, result?: unknown, errors = {}): Promise<unknown> {
  const Shop = service("test.Shop", { buy: unary(c.string, reply as typeof c.any, { idempotency: "once", errors }) });
  await using server = createServer({ replyStore, overloadProtection: false, onError() {} }).handle(Shop, {
    buy() {
      if (result instanceof RpcError) throw result;
      return result ?? assert.fail("The handler ran again");
    },
  });
  const transport = new ListeningTransport();
  await server.listen({ transport });
  const requestBytes = Uint8Array.from(c.string.encode("tea"));
  const call = transport.call(Shop.methods.buy, "tea", { idempotencyKey: "k", requestBytes });
  await turn();
  if (call.error !== undefined) throw call.error;
  return call.replied;
}

async function replay(writer: unknown, reader: unknown, value: unknown, store = openStore()): Promise<unknown> {
  await buy(store, writer, value);
  return buy(store, reader);
}

function openStore(database = new ModelDatabase()): ReplyStore {
  return databaseReplyStore(database.options);
}

function schemasIn({ rows }: ModelDatabase): unknown[] {
  return Array.from(rows.values(), ({ call }) => (JSON.parse(call) as unknown[])[4]);
}

test("the row of the test vector is written exactly, and read by name", async () => {
  const vector = JSON.parse(
    readFileSync(new URL("../../../server/vectors/reply-row.json", import.meta.url), "utf8"),
  ) as {
    readonly replySchema: c.Schema;
    readonly errorSchemas: { readonly soldOut: c.Schema };
    readonly reply: unknown;
    readonly row: { readonly id: string };
  };
  const database = new ModelDatabase();
  const errors = { soldOut: c.codecFromSchema(vector.errorSchemas.soldOut) };
  await buy(openStore(database), c.codecFromSchema(vector.replySchema), vector.reply, errors);
  const { id, call, digest, error, body } = database.rows.get(vector.row.id) as ReplyRow;
  assert.deepEqual({ id, call, digest, error, body: Buffer.from(body ?? []).toString("hex") }, vector.row);
  assert.deepEqual(await buy(openStore(database), Reordered), order);
});

/** A message with every kind of schema, whose containers hold `Item`. */
function everyKind(Item: typeof Order): { readonly schema: c.Schema } {
  const Tree: c.AnyCodec = c.struct({ item: Item, children: c.array(c.lazy(() => Tree)) });
  return c.message({
    containers: c.tuple([c.nullable(Item), c.nullable(Item), c.set(Item), c.record(Item), c.map(c.u64, Item), Tree]),
    choice: c.optional(c.union({ none: c.bool, some: Item })),
    enums: c.tuple([c.enumeration(["a", "b"]), c.array(c.openEnumeration({ open: 0, paid: 5 }))]),
    leaves: c.tuple([c.int64String, c.int64, c.f32, c.date, c.bytes, c.typedArray(Int16Array), c.any]),
    at: c.timestamp,
    zero: c.implicit(c.u32),
  });
}

test("reordered fields keep their values within every kind of schema", async () => {
  const tree = { item: order, children: [{ item: order, children: [] }] };
  const leaves = [
    "-5",
    5n,
    Number.NaN,
    new Date(5),
    Uint8Array.of(5),
    Int16Array.of(5),
    { small: 5n, large: 2n ** 70n, none: undefined, map: new Map() },
  ];
  const value = {
    containers: [null, order, new Set([order]), { ["__proto__"]: order }, new Map([[1n, order]]), tree],
    choice: { type: "some", value: order },
    enums: ["b", ["paid", 9]],
    leaves,
    at: new Date(1500),
    zero: 0,
    $unknown: Uint8Array.of(8, 1),
  };
  const unchanged = await replay(everyKind(Order), everyKind(Order), value);
  for (const store of [openStore(), memoryReplyStore()])
    assert.deepEqual(await replay(everyKind(Order), everyKind(Reordered), value, store), unchanged);
});

test("a schema without aliases is stored in the codec's canonical form", () => {
  const codec = everyKind(Order);
  const digest = createHash("sha256").update(JSON.stringify(compactSchema(codec.schema)));
  assert.equal(digest.digest("hex").slice(0, 16), c.fingerprintOf(codec));
});

const Aliased = c.struct({ count: c.u32, id: c.u32 }, { aliases: { count: ["n"] } });
const withOptional = (name: string) => c.struct({ id: c.u32, [name]: c.optional(c.u32) });
const withState = (...names: string[]) => c.enumeration(["unknown", ...names], { fallback: "unknown" });
const withOneof = (tag: string) => c.message({ pay: c.optional(c.union({ [tag]: c.string, iban: c.string })) });
const iban = { pay: { type: "iban", value: "DE1" } };

for (const [change, writer, reader, value, expected] of [
  ["a new optional field", c.struct({ id: c.u32 }), withOptional("n"), { id: 7 }, { id: 7 }],
  ["a new default", c.struct({}), c.struct({ n: c.optional(c.u32, { default: 3 }) }), {}, { n: 3 }],
  ["a removed field", Order, c.struct({ n: c.u32 }), order, { n: 1 }],
  ["a rename with an alias", Order, Aliased, order, { id: 7, count: 1 }],
  ["the rollback of a rename with an alias", Aliased, Order, { id: 7, count: 1 }, order],
  ["a rename of an absent field", withOptional("n"), withOptional("tax"), { id: 7 }, { id: 7 }],
  ["the removal of another enumeration value", withState("new", "paid"), withState("paid"), "paid", "paid"],
  ["a rename of another case", withOneof("card"), withOneof("token"), iban, iban],
  ["a wider number", c.u32, c.nullable(c.u64), 7, 7n],
  ["the rollback of a wider number", c.nullable(c.u64), c.u32, 7n, 7],
  [
    "other changes of numbers",
    c.tuple([c.i32, c.int, c.uint, c.f64, c.f64]),
    c.tuple([c.i64, c.uint, c.u8, c.f32, c.f64]),
    [-7, 7, 7, 0.5, 0.1],
    [-7n, 7, 7, 0.5, 0.1],
  ],
  ["a wider key", c.map(c.u32, c.bool), c.map(c.u64, c.bool), new Map([[7, true]]), new Map([[7n, true]])],
  [
    "a change from int64String to string",
    c.tuple([c.int64String, c.u8]),
    c.tuple([c.string, c.u32]),
    ["7", 1],
    ["7", 1],
  ],
  ["a change from a number to an open enumeration", c.u8, c.openEnumeration({ open: 0, paid: 5 }), 9, 9],
  [
    "a rollback that keeps the aliased field too",
    Aliased,
    c.struct({ n: c.optional(c.u32), count: c.u32, id: c.u32 }),
    { id: 7, count: 1 },
    { id: 7, count: 1 },
  ],
  [
    "the removal of a field that another lists as its alias",
    c.struct({ n: c.u32, count: c.u32, id: c.u32 }),
    Aliased,
    { n: 2, count: 1, id: 7 },
    { id: 7, count: 1 },
  ],
] as const) {
  test(`a retry gets its reply after ${change}`, async () => {
    for (const store of [openStore(), memoryReplyStore()])
      assert.deepEqual(await replay(writer, reader, value, store), expected);
  });
}

for (const [change, writer, reader, value] of [
  ["a new required field", c.struct({ id: c.u32 }), Order, { id: 7 }],
  ["a rename without an alias", c.array(Order), c.array(withOptional("tax")), [order]],
  ["a rename of its enumeration value", withState("paid"), withState("settled"), "paid"],
  ["a rename of its case", withOneof("card"), withOneof("token"), { pay: { type: "card", value: "42" } }],
  ["a change of type", c.u32, c.date, 7],
  ["a change to CBOR", Order, c.any, order],
  ["a change of a typed array", c.typedArray(Int16Array), c.typedArray(Int8Array), Int16Array.of(300)],
  ["a shorter tuple", c.tuple([c.u32, c.u32]), c.tuple([c.u32]), [7, 1]],
  ["a longer tuple", c.tuple([c.u32]), c.tuple([c.u32, c.any]), [7]],
  ["a change from a string to an enumeration", c.string, c.enumeration(["paid"]), "paid"],
  ["a change that overflows its number", c.u32, c.u8, 300],
  ["a change that rounds its integer", c.u64, c.f64, 2n ** 53n + 1n],
  ["a change that rounds its fraction", c.f64, c.f32, 0.1],
] as const) {
  test(`a retry fails with data_loss after ${change}`, async () => {
    await assert.rejects(replay(writer, reader, value), { code: "data_loss", message: /^The call has run/ });
  });
}

test("a row has no schema for CBOR", async () => {
  const database = new ModelDatabase();
  assert.deepEqual(await replay(c.any, c.any, order, openStore(database)), order);
  assert.deepEqual(schemasIn(database), [undefined]);
});

function large(count: number): c.AnyCodec {
  const fields = Array.from({ length: count }, (_, i) => [`someDescriptiveName${i}`, c.optional(c.string)] as const);
  return c.message({ id: c.u32, details: c.optional(c.message(Object.fromEntries(fields))) });
}

/** A struct with 400 numbers after these fields. Its schema is stored deflated. */
function wide(fields: object, last: object = {}): c.AnyCodec {
  const numbers = Object.fromEntries(Object.keys(filler).map((name) => [name, c.u32]));
  return c.struct({ ...fields, ...numbers, ...last });
}
const filler = Object.fromEntries(Array.from({ length: 400 }, (_, i) => [`someDescriptiveName${i}`, i]));
const state = (...names: [string, ...string[]]) => ({ state: c.enumeration(names) });
const pay = (...tags: string[]) => ({ pay: c.union(Object.fromEntries(tags.map((tag) => [tag, c.string]))) });
const [ids, reordered] = [
  { id: c.u32, n: c.u32 },
  { n: c.u32, id: c.u32 },
];
const tree = (name: string): c.AnyCodec => {
  const Tree: c.AnyCodec = c.struct({ [name]: c.u32, children: c.array(c.lazy(() => Tree)) });
  return Tree;
};

for (const [change, writer, reader, value, expected = value] of [
  ["no change", wide(ids), wide(ids), order],
  ["a new order of fields", wide(ids), wide(reordered), order],
  ["a new order of nested fields", wide({ a: c.array(Order) }), wide({ a: c.array(Reordered) }), { a: [order] }],
  ["a new order of enumeration values", wide(state("new", "paid")), wide(state("paid", "new")), { state: "paid" }],
  ["a new optional field at the end", wide(ids), wide(ids, { note: c.optional(c.string) }), order],
  ["a rename with an alias", wide({ a: Order }), wide({ a: Aliased }), { a: order }, { a: { id: 7, count: 1 } }],
] as const) {
  test(`a retry gets a reply with hundreds of fields after ${change}`, async () => {
    assert.deepEqual(await replay(writer, reader, { ...filler, ...value }), { ...filler, ...expected });
  });
}

for (const [change, writer, reader, value] of [
  ["a new required field", wide(ids), wide(ids, { tax: c.u32 }), order],
  ["the replacement of a field", wide({ discount: c.u32 }), wide({ tax: c.u32 }), { discount: 500 }],
  ["the replacement of its enumeration value", wide(state("paid")), wide(state("refunded")), { state: "paid" }],
  ["the replacement of its case", wide(pay("iban")), wide(pay("card")), iban],
  ["a rename in a recursive type", wide({ a: tree("x") }), wide({ a: tree("y") }), { a: { x: 1, children: [] } }],
  ["a rename and a new order", wide(ids), wide({ count: c.u32, id: c.u32 }), order],
  [
    "a rename and a new order of nested fields",
    wide({ x: c.u32, a: c.array(Order) }),
    wide({ y: c.u32, a: c.array(Reordered) }),
    { x: 1, a: [order] },
  ],
  ["the removal of its enumeration value", wide(state("new", "paid")), wide(state("paid")), { state: "new" }],
  ["the removal of its case", wide(pay("iban", "card")), wide(pay("card")), iban],
] as const) {
  test(`a retry of a reply with hundreds of fields fails with data_loss after ${change}`, async () => {
    await assert.rejects(replay(writer, reader, { ...filler, ...value }), { code: "data_loss" });
  });
}

test("a large schema is stored in a member that earlier releases ignore", async () => {
  const database = new ModelDatabase();
  assert.deepEqual(await replay(large(150), large(151), { id: 7 }, openStore(database)), { id: 7 });
  const [{ deflated, ...others }] = schemasIn(database) as [{ deflated: string }];
  assert.deepEqual(others, {});
  const inflated: unknown = JSON.parse(inflateRawSync(Buffer.from(deflated, "base64")).toString());
  assert.deepEqual(inflated, { reply: compactSchema((large(150) as c.Codec<unknown>).schema) });
});

test("the data of an error with hundreds of fields is read by name, beside such a reply", async () => {
  const store = openStore();
  const soldOut = { error: "soldOut", data: { ...filler, ...order } };
  const thrown = new RpcError("failed_precondition", "Sold out", soldOut);
  await assert.rejects(buy(store, large(150), thrown, { soldOut: wide(ids) }), soldOut);
  await assert.rejects(buy(store, large(150), undefined, { soldOut: wide(reordered) }), soldOut);
});

test("a schema that is too large even when deflated is replayed only with the same schema", async () => {
  const names = Array.from({ length: 600 }, (_, i) => `f${createHash("sha256").update(`${i}`).digest("hex")}`);
  const incompressible = (count: number): c.AnyCodec =>
    c.message({ id: c.u32, ...Object.fromEntries(names.slice(0, count).map((n) => [n, c.optional(c.u32)])) });
  for (const Reply of [incompressible(220), incompressible(600), large(2000)]) {
    const database = new ModelDatabase();
    assert.deepEqual(await replay(Reply, Reply, { id: 7 }, openStore(database)), { id: 7 });
    assert.match(JSON.stringify(schemasIn(database)), /^\[\{"hashes":\{"reply":"[\da-f]{16}"\}\}\]$/);
    for (const Other of [incompressible(221), c.any])
      await assert.rejects(buy(openStore(database), Other), { code: "data_loss", message: /too large to store/ });
  }
});

test("only the result whose schema was too large to store fails after a change", async () => {
  const soldOut = { error: "soldOut", data: { id: 7 } };
  const thrown = new RpcError("failed_precondition", "Sold out", soldOut);
  const store = openStore();
  await assert.rejects(buy(store, Order, thrown, { soldOut: large(2000) }), soldOut);
  await assert.rejects(buy(store, Reordered, undefined, { soldOut: large(2000) }), soldOut);
  await assert.rejects(buy(store, Order, undefined, { soldOut: large(2001) }), { code: "data_loss" });

  const other = openStore();
  await buy(other, Order, order, { soldOut: large(2000) });
  assert.deepEqual(await buy(other, Reordered, undefined, { soldOut: large(2001) }), order);
});

test("the data of an error is read by name, even beside a schema that is too large", async () => {
  const store = openStore();
  const soldOut = { error: "soldOut", data: order };
  const thrown = new RpcError("failed_precondition", "Sold out", soldOut);
  await assert.rejects(buy(store, large(150), thrown, { soldOut: Order }), soldOut);
  await assert.rejects(buy(store, large(150), undefined, { soldOut: Reordered }), soldOut);
  await assert.rejects(buy(store, large(150)), { code: "data_loss" });
});

test("a reply is read by name through a wrapper that copies requests and encrypts replies", async () => {
  const store = openStore();
  const flip = (reply: StoredReply): StoredReply =>
    reply.type === "reply" ? { ...reply, bytes: reply.bytes.map((byte) => ~byte) } : reply;
  const wrapper: ReplyStore = {
    async claim(request) {
      const claim = await store.claim({ ...request });
      if (claim.type === "claimed") return { ...claim, commit: (reply) => claim.commit(flip(reply)) };
      return claim.type === "replied" ? { ...claim, reply: flip(claim.reply) } : claim;
    },
  };
  assert.deepEqual(await replay(Order, Reordered, order, wrapper), order);
});

for (const behavior of ["rejects", "truncates"]) {
  test(`a column that ${behavior} long text refuses calls with schemas, until it is changed`, async () => {
    const database = new ModelDatabase();
    let width = 255;
    const store = databaseReplyStore({
      ...database.options,
      insert(transaction, row) {
        if (behavior === "rejects" && row.call.length > width) throw new Error("Value too long");
        return database.options.insert(transaction, { ...row, call: row.call.slice(0, width) });
      },
    });
    await assert.rejects(buy(store, Order, order), { code: behavior === "rejects" ? "unavailable" : "internal" });
    assert.equal(database.rows.size, 0);
    assert.deepEqual(await replay(c.any, c.any, order, store), order, "CBOR needs no schema");
    database.rows.clear();
    width = Infinity;
    assert.deepEqual(await replay(Order, Reordered, order, store), order);
  });
}

test("a busy database is not mistaken for a narrow column", async () => {
  const database = new ModelDatabase();
  let failures = 2;
  const store = databaseReplyStore({
    ...database.options,
    insert(transaction, row) {
      if (row.call.length > 1000 && failures-- > 0) throw new Error("The database is locked");
      return database.options.insert(transaction, row);
    },
  });
  await assert.rejects(buy(store, Order, order), { code: "unavailable" });
  failures = 0;
  assert.deepEqual(await replay(Order, Reordered, order, store), order);
});

test("storing a reply does not parse its schemas", async (t) => {
  const parse = t.mock.method(JSON, "parse");
  await buy(openStore(), Order, order);
  assert.ok(!parse.mock.calls.some(({ arguments: [text] }) => text.includes("struct")));
});

/** The schemas that the rows of a method get, as text and parsed. */
function storedFor(method: Method) {
  const name = { caller: "", owner: "", method: "", key: "", requestDigest: "", remainingMs: 0 };
  const text = schemasToStore({ ...name, [calledMethod]: () => method }) ?? "{}";
  return { text, ...(JSON.parse(text) as StoredSchemas) };
}

const methodWith = (reply: unknown, errors = {}): Method =>
  service("test.Shop", { buy: unary(c.string, reply as typeof c.any, { errors }) }).methods.buy;

test("schemas are stored as ASCII, with those of all errors", () => {
  const { text, reply, errors } = storedFor(methodWith(c.enumeration(["thé", "茶", "~\x7f"]), { a: c.u32, b: c.bool }));
  assert.match(text, /^[ -~]+$/);
  assert.deepEqual([reply, errors], [["enumeration", 0, ["thé", "茶", "~\x7f"]], { a: "u32", b: "bool" }]);
});

test("schemas are deflated beyond 4,096 characters", () => {
  const withName = (length: number) => storedFor(methodWith(c.enumeration(["x".repeat(length)])));
  const fitting = 4096 - (withName(1).text.length - 1);
  assert.deepEqual([withName(fitting).text.length, withName(fitting + 1).reply], [4096, undefined]);
});

test("deflated schemas may take 8,192 characters, and a larger one gets a hash", () => {
  const noise = createHash("shake256", { outputLength: 9000 }).update("").digest("base64");
  const withName = (length: number) => methodWith(c.any, { soldOut: c.enumeration([noise.slice(0, length)]) });
  let [fitting, tooLong] = [5000, noise.length];
  while (tooLong - fitting > 1) {
    const middle = (fitting + tooLong) >> 1;
    if (storedFor(withName(middle)).deflated === undefined) tooLong = middle;
    else fitting = middle;
  }
  const { length } = storedFor(withName(fitting)).deflated ?? "";
  assert.ok(length > 8180 && length <= 8192, `${length} characters`);
  assert.deepEqual(Object.keys(storedFor(withName(tooLong)).hashes?.errors ?? {}), ["soldOut"]);
});

test("the width of the column is tested once, and only for a method with schemas", async () => {
  const database = new ModelDatabase();
  let wideRows = 0;
  const store = databaseReplyStore({
    ...database.options,
    insert: (transaction, row) => (row.call.length > 1000 && wideRows++, database.options.insert(transaction, row)),
  });
  const counts: number[] = [];
  for (const reply of [c.any, Order, Order]) {
    database.rows.clear();
    await buy(store, reply, order);
    counts.push(wideRows);
  }
  assert.deepEqual(counts, [0, 1, 1]);
});
