// A server reads what a validator declares, where running it would give a wrong value without an issue.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, issuesOf, service, type Transport, unary } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import { parseThrift, thrift } from "pipit/thrift";
import * as v from "valibot";
import { z } from "zod";
import { z as zod3 } from "zod/v3";
import { overEveryTransport } from "../../../packages/conformance/test/support/every-transport.ts";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";
import type { Untyped } from "../../../packages/conformance/test/support/random-schemas.ts";
import { arrives, eachRow } from "./schema-rows.ts";

const limit = z.number().catch(20);
const mapOf = (...entries: [unknown, unknown][]) => new Map(entries);

test("a small bigint gets the type that its schema names, also under a fallback, and else keeps its own", () => {
  const sent = { limit: 5n, id: 7n, extra: 9n };
  const expected = { limit: 5, id: 7n, extra: 9n };
  const Tree: Untyped = z.object({ limit, children: z.lazy(() => z.array(Tree)) });
  const tagged = z.discriminatedUnion("type", [
    z.object({ type: z.literal("count"), n: limit }),
    z.object({ type: z.literal("id"), n: z.bigint().catch(0n) }),
  ]);
  return arrives([
    [z.object({ limit, id: z.bigint().catch(0n), extra: z.unknown() }), sent, expected],
    [zod3.object({ limit: zod3.number().catch(20), id: zod3.bigint().catch(0n), extra: zod3.any() }), sent, expected],
    [v.object({ limit: v.fallback(v.number(), 20), id: v.fallback(v.bigint(), 0n), extra: v.any() }), sent, expected],
    [z.looseObject({ limit: z.int(), id: z.custom() }), sent, expected],
    [limit, 5n, 5],
    [z.bigint().catch(0n), 7n],
    [z.union([z.number(), z.bigint()]), 7n],
    [z.literal([1, 2]).catch(1), 2n, 2],
    [z.preprocess((value) => value, z.object({ limit })), { limit: 5n }, { limit: 5 }],
    [z.tuple([limit, z.bigint()]), [5n, 7n], [5, 7n]],
    [z.record(z.string(), limit.nullable()), { a: 5n }, { a: 5 }],
    [z.map(z.string(), z.set(limit)), new Map([["a", new Set([5n])]]), new Map([["a", new Set([5])]])],
    [z.map(limit, z.bigint()), mapOf([5n, 7n], [6, 8n], [4n, 9n]), mapOf([5, 7n], [6, 8n], [4, 9n])],
    [zod3.map(zod3.number().catch(20), zod3.string()), mapOf([5n, "a"]), mapOf([5, "a"])],
    [v.map(v.fallback(v.number(), 20), v.string()), mapOf([5n, "a"]), mapOf([5, "a"])],
    [z.map(z.bigint().catch(0n), limit).nullable(), mapOf([5n, 7n]), mapOf([5n, 7])],
    [z.union([z.string(), z.map(z.tuple([limit]), z.string())]), mapOf([[5n], "a"]), mapOf([[5], "a"])],
    [
      Tree,
      { limit: 1n, children: [{ limit: 2n, children: [] }] },
      { limit: 1, children: [{ limit: 2, children: [] }] },
    ],
    [
      z.array(tagged),
      [
        { type: "count", n: 5n },
        { type: "id", n: 7n },
      ],
      [
        { type: "count", n: 5 },
        { type: "id", n: 7n },
      ],
    ],
    [z.object({ n: z.custom((n) => typeof n === "number") }), { n: 5n }, { n: 5 }],
  ]);
});

test("a client gets a number for its server's small bigint where it declares one, also under a fallback", async () => {
  const reply = { count: 5n, id: 7n, extra: 9n, pages: [2n] };
  const contractOf = (schema: Untyped) => service("values.Counts", { get: unary(z.void(), schema) });
  const expected = { count: 5, id: 7n, extra: 9n, pages: [2] };
  for (const schema of [
    z.object({ count: limit, id: z.bigint().catch(0n), extra: z.any(), pages: z.array(z.literal([1, 2]).catch(1)) }),
    zod3.object({ count: zod3.number().catch(20), id: zod3.bigint(), extra: zod3.any(), pages: zod3.number().array() }),
    v.object({
      count: v.fallback(v.number(), 20),
      id: v.union([v.number(), v.bigint()]),
      extra: v.any(),
      pages: v.array(v.number()),
    }),
  ]) {
    const setup = { contract: contractOf(z.any()), clientContract: contractOf(schema), handlers: { get: () => reply } };
    await overEveryTransport(setup, async (client: Untyped, name) =>
      assert.deepEqual(await client.get(), expected, name),
    );
  }
});

test("an invalid bigint gets the issue of its own check", () =>
  eachRow([[z.object({ id: z.bigint().min(10n, "Too low") }), { id: 7n }]], async (call, _, what) => {
    const error = await failure(call());
    if (what.startsWith("request")) assert.deepEqual(issuesOf(error), [{ path: ["id"], message: "Too low" }], what);
  }));

test("a map with bigint keys gets only the issue of its invalid value", () =>
  eachRow([[z.map(z.bigint(), z.string().min(2, "Too short")), mapOf([7n, "a"])]], async (call, _, what) => {
    const error = await failure(call());
    if (what.startsWith("request")) assert.equal(issuesOf(error).length, 1, `${what}: ${error.message}`);
  }));

test("a map whose keys would merge as numbers fails the call", () =>
  eachRow([[z.map(z.number(), z.string()), mapOf([1, "a"], [1n, "b"], [2n, "c"])]], async (call, _, what) => {
    assert.equal((await failure(call())).code, what.startsWith("request") ? "invalid_argument" : "internal", what);
  }));

test("one side of an intersection narrows a field inside a union of the other", () => {
  const paymentOf = (amount: Untyped) =>
    z.object({
      payment: z.union(["card", "bank"].map((kind) => z.object({ kind: z.literal(kind), amount, id: z.bigint() }))),
    });
  const paid = (amount: unknown) => ({ payment: { kind: "card", amount, id: 7n } });
  return arrives([[z.intersection(paymentOf(z.unknown()), paymentOf(z.number())), paid(5n), paid(5)]]);
});

const Filter = z.object({ name: z.string().optional(), size: limit });
const ValibotFilter = v.object({ name: v.optional(v.string()) });
const byName = new Map([["name", "Ada"]]);
const at = new Date(0);

test("a value whose content an all-optional object would drop fails the call", () =>
  eachRow(
    [
      [Filter, byName],
      [z.object({ id: z.string(), where: z.array(Filter.nullable()) }), { id: "a", where: [null, byName] }],
      [z.record(z.string(), Filter), { a: new Set(["Ada"]) }],
      [z.object({ where: Filter }), { where: Promise.resolve({ name: "Ada" }) }],
      [z.union([z.date(), Filter]), byName],
      [z.looseObject({}), byName],
      [Filter, at],
      [zod3.object({ name: zod3.string().optional() }), Uint8Array.of(1)],
      [ValibotFilter, byName],
      [ValibotFilter, [{ name: "Ada" }]],
      [v.record(v.string(), v.string()), byName],
    ],
    async (call, _, what) => {
      const { code, message } = await failure(call());
      assert.equal(code, what.startsWith("request") ? "invalid_argument" : "internal", what);
      if (what.startsWith("request 1 ")) assert.match(message, /\$\.where\[1\]: expected an object, got Map/);
    },
  ));

test("a value that the schema accepts beside an all-optional object arrives", () => {
  class Row {
    readonly name = "Ada";
  }
  const fromMap = (value: unknown): unknown => (value instanceof Map ? Object.fromEntries(value) : value);
  return arrives([
    [Filter, {}, { size: 20 }],
    [Filter, new Row(), { name: "Ada", size: 20 }],
    [z.union([z.date(), Filter]), at],
    [z.union([z.string(), Filter]), Temporal.PlainDate.from("2030-01-31"), "2030-01-31"],
    [z.union([z.map(z.string(), z.string()), Filter]), byName],
    [z.union([z.instanceof(Uint8Array), Filter]), Uint8Array.of(1)],
    [z.union([z.object({ where: z.date() }), z.object({ where: Filter })]), { where: at }],
    [z.preprocess(fromMap, Filter), byName, { name: "Ada", size: 20 }],
    [z.object({ name: z.string().optional(), at: z.date().optional(), more: z.unknown() }), { at, more: byName }],
    [Filter.catch({ size: 1 }), ["Ada"], { size: 1 }],
    [v.union([v.array(v.string()), ValibotFilter]), ["Ada"]],
    [ValibotFilter, [], {}],
  ]);
});

const proto = parseProto(`syntax = "proto3"; package t; service Users { rpc Find (Query) returns (Query); }
  message Query { Filter where = 1; } message Filter { optional string name = 1; }`);
const idl = parseThrift(`struct Filter { 1: optional string name } struct Query { 1: optional Filter where }
  service Users { Query find(1: Query query) }`);
const protocols: Readonly<Record<string, () => Transport>> = {
  gRPC: () => grpc({ proto }),
  Thrift: () => thrift({ idl }),
  Dubbo: () => dubbo(),
};

for (const [name, transport] of Object.entries(protocols)) {
  test(`over ${name}, a Map or a promise for an all-optional object arrives whole, or fails the call`, async () => {
    const Query = z.object({ where: z.object({ name: z.string().optional() }).optional() });
    const Users = service("t.Users", { find: unary(Query, Query) });
    let reply: Untyped;
    await using server = createServer({ onError() {} }).handle(Users, { find: (query) => reply ?? query });
    const { port } = await server.listen({ transport: transport() });
    await using client = createClient({ target: `127.0.0.1:${port}`, transport: transport() });
    const find = (query: Untyped): Promise<unknown> => client.service(Users).find(query);
    const whole = { where: { name: "Ada" } };
    assert.deepEqual(await find(whole), whole);
    for (const where of [byName, Promise.resolve(whole.where)]) {
      reply = undefined;
      const echoed = await find({ where }).catch((error: Untyped) => error.code);
      if (echoed !== "invalid_argument") assert.deepEqual(echoed, whole);
      reply = { where };
      assert.equal((await failure(find(whole))).code, "internal");
    }
  });
}
