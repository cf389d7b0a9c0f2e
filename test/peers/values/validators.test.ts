import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { array, checked, createClient, createServer, date, service, string, struct, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";
import { load, type Untyped } from "./libraries.ts";

const secret = "hunter2";
const explode = (): never => {
  throw new Error(secret);
};

const [effect3, effect4, { type }] = await Promise.all([load("effect3"), load("effect"), load("arktype")]);
const [S3, S4] = [effect3.Schema, effect4.Schema];
const later = ({ Effect }: Untyped): unknown => Effect.promise(() => nextTurn().then(explode));
const effects: Readonly<Record<string, readonly Untyped[]>> = {
  "Effect 3": [
    S3.Number,
    S3.String.pipe(S3.filter(explode)),
    S3.String.pipe(S3.filterEffect(() => later(effect3))),
  ].map((schema) => S3.standardSchemaV1(schema)),
  "Effect 4": [
    S4.Number,
    S4.String.check(S4.makeFilter(explode)),
    S4.String.pipe(S4.middlewareDecoding(() => later(effect4))),
  ].map((schema) => S4.toStandardSchemaV1(schema)),
};

for (const [version, [invalid, throws, rejects]] of Object.entries(effects)) {
  test(`${version}: an issue reaches the caller, and a defect only the server's log`, async (t) => {
    const methods = { invalid: unary(invalid, string), throws: unary(throws, string), rejects: unary(rejects, string) };
    const Codes = service("values.Codes", methods);
    const log: unknown[] = [];
    const server = createServer({ onError: (error) => log.push(error) });
    server.handle(Codes, { invalid: explode, throws: explode, rejects: explode });
    const client = createClient({ target: `127.0.0.1:${(await server.listen({ host: "127.0.0.1" })).port}` });
    t.after(() => client.close().then(() => server.close()));
    const codes: Untyped = client.service(Codes);
    assert.match((await failure(codes.invalid("a"))).message, /Request \$: Expected number/);
    for (const name of ["throws", "rejects"]) {
      const { code, message } = await failure(codes[name]("a"));
      assert.deepEqual([code, message.includes(secret), String(log.pop()).includes(secret)], ["internal", false, true]);
    }
  });
}

test("checked() names the fields of an ArkType schema that the codec lacks", () => {
  const Order = type({
    at: "Date",
    lines: type({ sku: "string", "note?": "string" }).array(),
    isPublic: "boolean = true",
  });
  const Stored = checked(struct({ at: date, lines: array(struct({ sku: string })) }), Order);
  assert.throws(() => Stored.encode({ at: new Date(0), lines: [] }), /lacks \$\.isPublic, \$\.lines\[\]\.note,/);
});

test("ArkType gets a small bigint as the type that it names, and no Map for an all-optional object", async () => {
  const Query = type({ "limit?": "number", "id?": "bigint", "at?": "Date", "where?": { "name?": "string" } });
  const Users = service("t.Users", { find: unary(Query, Query), count: unary(effects["Effect 4"]?.[0], Query) });
  const byName = new Map([["name", "Ada"]]);
  const handlers = {
    find: (query: unknown) => query,
    count: (limit: number) => (limit ? { limit } : { where: byName }),
  };
  await using server = createServer({ onError() {} }).handle(Users, handlers);
  await using client = createClient({ target: `127.0.0.1:${(await server.listen({ host: "127.0.0.1" })).port}` });
  const users: Untyped = client.service(Users);
  const at = new Date(0);
  assert.deepEqual(await users.find({ limit: 5n, id: 7n, at }), { limit: 5, id: 7n, at });
  assert.deepEqual(await users.count(5n), { limit: 5 });
  assert.match((await failure(users.find({ where: byName }))).message, /\$\.where: expected an object, got Map/);
  assert.equal((await failure(users.count(0))).code, "internal");
});

test("an ArkType schema is matched with a .proto by its JSON Schema", async () => {
  const proto = parseProto(`syntax = "proto3"; package t; service Users { rpc Update(Patch) returns (Patch); }
    message Patch { int32 age = 1; optional string email = 2; repeated Patch others = 3; }`);
  async function call(request: object, patch: object): Promise<Untyped> {
    const Users = service("t.Users", { update: unary(type(request), type({ age: "number" })) });
    await using server = createServer().handle(Users, { update: (given: unknown) => given });
    const { port } = await server.listen({ host: "127.0.0.1", transport: grpc({ proto }) });
    await using client = createClient({ target: `127.0.0.1:${port}`, transport: grpc({ proto }) });
    return await (client.service(Users) as Untyped).update(patch);
  }
  assert.equal((await call({ age: "number = 0", "email?": "string | null" }, {})).age, 0);
  await assert.rejects(call({ others: type({ "dryRun?": "boolean" }).array() }, {}), /request\.others\[\]\.dryRun/);
  await assert.rejects(call({ age: "number = 18" }, {}), /request\.age: .* arrives as 0/);
  await assert.rejects(call({ "age?": "number" }, {}), /request\.age: .* arrives as 0/);
  await assert.rejects(call({ age: "number" }, {}), /\$\.age: expected/);
  await assert.rejects(call({ "email?": "string | null" }, { email: null }), /cannot carry null/);
});

test("an ArkType field of a type that JSON lacks is required, or has its default, as any other", async () => {
  const proto = parseProto(`syntax = "proto3"; package t; service Bank { rpc Pay(Payment) returns (Payment); }
    message Payment { fixed64 cents = 1; bytes receipt = 2; }`);
  async function call(request: object, payment: object): Promise<unknown> {
    const Bank = service("t.Bank", { pay: unary(type(request), type({})) });
    let received: unknown;
    await using server = createServer().handle(Bank, { pay: (given: unknown) => ((received = given), {}) });
    const { port } = await server.listen({ host: "127.0.0.1", transport: grpc({ proto }) });
    await using client = createClient({ target: `127.0.0.1:${port}`, transport: grpc({ proto }) });
    await (client.service(Bank) as Untyped).pay(payment);
    return (received as { cents: unknown }).cents;
  }
  for (const cents of ["bigint", "0n | 1n"]) {
    await assert.rejects(call({ cents }, {}), /\$\.cents: expected/);
    assert.equal(await call({ cents }, { cents: 0n }), 0n);
  }
  await assert.rejects(call({ receipt: "TypedArray.Uint8" }, { receipt: null }), /\$\.receipt: expected/);
  assert.equal(await call({ cents: "bigint = 0n" }, {}), 0n);
  await assert.rejects(call({ cents: "bigint = 5n" }, {}), /request\.cents: .* arrives as 0/);
});
