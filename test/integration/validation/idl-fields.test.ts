// A validator's fields are matched with the `.proto` or `.thrift`: a value arrives as it was sent, or the call fails.
import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import {
  checked,
  createClient,
  createServer,
  type Service,
  service,
  string,
  struct,
  type Transport,
  unary,
} from "pipit";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { mismatches, parseProto, protobuf } from "pipit/protobuf";
import { parseThrift, thrift, thriftCodec, mismatches as thriftMismatches } from "pipit/thrift";
import * as v from "valibot";
import { z } from "zod";
import * as mini from "zod/mini";
import { z as z3 } from "zod/v3";
import type { Untyped } from "../../../packages/conformance/test/support/random-schemas.ts";

const proto = parseProto(`syntax = "proto3"; package t;
  enum Level { LEVEL_UNSPECIFIED = 0; LEVEL_LOW = 1; }
  message Line { string sku = 1; optional string gift_note = 2; }
  message Patch {
    optional string display_name = 1; repeated Line lines = 2; int32 age = 3; string city = 4; bool is_admin = 5;
    map<string, Line> by_sku = 6; Level level = 7; bytes photo = 8; sfixed64 id = 9;
    Line first = 10; Line last = 11; Patch next = 12; MarkedLine marked = 13; BareLine bare = 14;
    oneof means { string voucher = 15; Line gift = 16; }
    Memo memo = 17;
  }
  message Memo {
    // Pipit: absent means null.
    optional string note = 1;
  }
  // Pipit: stands for its only field, if any.
  message MarkedLine {
    // Pipit: absent means null.
    Line value = 1;
  }
  message BareLine { Line value = 1; }
  message Locked { optional string locked_by = 1; }
  service Users { rpc Update(Patch) returns (Patch); }`);
const idl = parseThrift(`namespace * t
  struct Line { 1: optional string sku, 2: optional string gift_note }
  struct Patch { 1: optional string display_name, 2: optional list<Line> lines, 3: i32 age = 10, 4: optional Patch next }
  exception Locked { 1: optional string locked_by }
  service Users { Patch update(1: Patch request) throws (1: Locked locked) }`);

const overGrpc = (): Transport => grpc({ proto });
const overThrift = (): Transport => thrift({ idl });
const transports = { gRPC: overGrpc, ProtoJSON: () => http({ proto, encoding: "protojson" }), Thrift: overThrift };

const text = z.string().optional();
const Empty = z.object({});
const Line = z.object({ sku: z.string(), giftNote: text });
const usersOf = (request: Untyped, reply: Untyped = Empty): Service =>
  service("t.Users", { update: unary(request, reply) });

async function listen(transport: () => Transport, contract: Service): Promise<void> {
  await using server = createServer().handle(contract, { update: () => ({}) } as never);
  await server.listen({ host: "127.0.0.1", transport: transport() });
}

/** Calls `update` once, and returns the reply. */
async function call(
  transport: () => Transport | undefined,
  contracts: { readonly served: Service; readonly called?: Service },
  request: object,
  update: (patch: unknown) => unknown = () => assert.fail("the handler ran"),
): Promise<unknown> {
  await using server = createServer({ onError() {} }).handle(contracts.served, { update } as never);
  const { port } = await server.listen({ host: "127.0.0.1", transport: transport() });
  await using client = createClient({ target: `127.0.0.1:${port}`, transport: transport() });
  return await (client.service(contracts.called ?? contracts.served) as Untyped).update(request);
}

/** Returns the request that the handler gets. */
async function received(
  transport: () => Transport,
  served: Untyped,
  request: object,
  called = served,
): Promise<unknown> {
  let seen: unknown;
  await call(transport, { served: usersOf(served), called: usersOf(called) }, request, (patch) => ((seen = patch), {}));
  return seen;
}

/** The paths within the request of the fields that the `.proto` lacks. */
function missingPaths(request: Untyped): string[] {
  return mismatches(usersOf(request), proto).map(
    (line) => line.slice("t.Users/update request".length).split(":")[0] as string,
  );
}

for (const [name, transport] of Object.entries(transports)) {
  test(`${name}: a server does not start if the file lacks a validator's field, or spells it otherwise`, async () => {
    const request = z.object({ lines: z.array(z.object({ giftnote: text })) });
    const reply = v.object({ nickname: v.optional(v.string()) });
    const errors = { locked: z3.object({ lockedby: z3.string().optional() }) };
    await assert.rejects(
      listen(transport, service("t.Users", { update: unary(request, reply, { errors }) })),
      (error) => {
        assert.match(
          String(error),
          /request\.lines\[\]\.giftnote: the schema must spell this field of Line "giftNote"/,
        );
        assert.match(String(error), /reply\.nickname: Patch has no field of this name/);
        assert.match(String(error), /error locked\.lockedby: .*"lockedBy"/);
        return true;
      },
    );
  });

  test(`${name}: a field may be spelled as in the file, at any depth, whatever the other end's spelling`, async () => {
    const asInFile = z.object({
      display_name: text,
      lines: z.array(z.object({ sku: z.string(), gift_note: text })),
      get next() {
        return asInFile.optional();
      },
    });
    const leaf = { display_name: "Ann", lines: [{ sku: "a", gift_note: "Hi" }] };
    const deep = Array.from({ length: 40 }).reduce<object>((next) => ({ ...leaf, next }), leaf);
    assert.deepEqual(await call(transport, { served: usersOf(asInFile, asInFile) }, deep, (patch) => patch), deep);
    const inCamelCase = z.object({ displayName: text, lines: z.array(Line) });
    const expected = { displayName: "Ann", lines: [{ sku: "a", giftNote: "Hi" }] };
    assert.deepEqual(await received(transport, inCamelCase, leaf, asInFile), expected);
  });

  test(`${name}: the file's spelling is refused beside camelCase, and in a validator that has no end`, async () => {
    const endless = (): Untyped => z.object({ display_name: text, next: z.lazy(() => endless()).optional() });
    for (const request of [z.object({ displayName: text, display_name: text }), endless()])
      await assert.rejects(listen(transport, usersOf(request)), /request\.display_name: .* must spell .*"displayName"/);
  });

  test(`${name}: a client sends nothing if the file lacks a validator's field`, async () => {
    const called = usersOf(z.object({ dryRun: z.boolean().default(false) }));
    await assert.rejects(call(transport, { served: usersOf(Empty), called }, { dryRun: true }), {
      code: "failed_precondition",
      message: /request\.dryRun: Patch has no field of this name/,
    });
  });

  test(`${name}: a client refuses null in a nullish field, which would clear nothing`, async () => {
    for (const displayName of [z.string().nullish(), z.union([text, z.null()]), z.string().nullable().default("x")]) {
      const served = usersOf(z.object({ next: z.object({ displayName }) }));
      await assert.rejects(call(transport, { served }, { next: { displayName: null } }), {
        code: "invalid_argument",
        message: /\$\.next\.displayName: the IDL cannot carry null/,
      });
    }
  });

  test(`${name}: null is absent in an optional field and in a reply, and arrives if it is the default`, async () => {
    const Nullish = z.object({ displayName: z.string().nullish() });
    assert.deepEqual(await received(transport, Nullish, {}), {});
    assert.deepEqual(await received(transport, z.object({ displayName: text }), { displayName: null }), {});
    const Defaulted = z.object({ displayName: z.string().nullable().default(null) });
    assert.deepEqual(await received(transport, Defaulted, { displayName: null }), { displayName: null });
    assert.deepEqual(await call(transport, { served: usersOf(Empty, Nullish) }, {}, () => ({ displayName: null })), {});
  });
}

test("a missing field is found behind every wrapper of Zod 4, Zod 3 and Valibot", () => {
  const extra = { extra: z.string() };
  for (const request of [
    z.object(extra).readonly().optional().nullable().catch(null),
    z.object(extra).transform(() => 1),
    z.lazy(() => z.union([Empty, z.object(extra)])),
    z.intersection(Empty, z.object(extra)),
    mini.lazy(() => mini.optional(mini.object({ extra: mini.string() }))),
    z3.lazy(() => z3.object({ extra: z3.string() }).brand().refine(Boolean).pipe(z3.any())),
    z3.discriminatedUnion("city", [z3.object({ city: z3.literal("a"), extra: z3.string() })]),
    v.lazy(() => v.pipe(v.intersect([v.object({}), v.strictObject({ extra: v.string() })]), v.readonly())),
    v.variant("city", [v.looseObject({ city: v.literal("a"), extra: v.string() })]),
  ]) {
    assert.deepEqual(missingPaths(request), [".extra"]);
  }
  assert.deepEqual(missingPaths(z3.object({ lines: z3.array(z3.object({ a: z3.string() })) })), [".lines[].a"]);
  assert.deepEqual(missingPaths(v.object({ bySku: v.record(v.string(), v.object({ a: v.string() })) })), [
    ".bySku[].a",
  ]);
});

test("the fields of a oneof and of a wrapper are matched", async () => {
  const giftOf = (value: Untyped) =>
    z.object({
      means: z.discriminatedUnion("type", [
        z.object({ type: z.literal("voucher"), value: z.string() }),
        z.object({ type: z.literal("gift"), value }),
      ]),
    });
  const Wider = Line.extend({ extra: text });
  assert.match(mismatches(usersOf(z.object({ voucher: text })), proto).join(), /declare means as \{ type, value \}/);
  assert.deepEqual(missingPaths(z.object({ means: z.object({ voucher: text }) })), [".means.voucher"]);
  assert.deepEqual(missingPaths(giftOf(Wider)), [".means.value.extra"]);
  assert.deepEqual(missingPaths(z.object({ marked: Wider.nullish() })), [".marked.extra"]);
  assert.deepEqual(missingPaths(z.object({ bare: Line.nullish() })), [".bare.sku", ".bare.giftNote"]);

  const Patch = giftOf(Line).extend({ marked: Line.nullish() });
  for (const marked of [{ sku: "b" }, null]) {
    const patch = { means: { type: "gift", value: { sku: "a" } }, marked };
    assert.deepEqual(await received(overGrpc, Patch, patch), patch);
  }
});

test("the cases of a oneof may share one object, whose value is a union", () => {
  const file = parseProto(`syntax = "proto3"; message Card { optional string number = 1; }
    message Bank { optional string iban = 1; } message Order { oneof means { Card card = 1; Bank bank = 2; } }`);
  const [Card, Bank] = [z.object({ number: z.string() }), z.object({ iban: z.string() })];
  const ordersOf = (value: Untyped): Untyped =>
    protobuf(z.object({ means: z.object({ type: z.enum(["card", "bank"]), value }) }), file, "Order");
  const { encode, decode } = ordersOf(z.union([Card, Bank]));
  for (const means of [
    { type: "card", value: { number: "1" } },
    { type: "bank", value: { iban: "2" } },
  ]) {
    assert.deepEqual(decode(encode({ means })), { means });
  }
  assert.throws(() => encode({ means: { type: "card", value: { iban: "2" } } }), /unknown field "iban"/);
  assert.throws(() => ordersOf(Card), /value\.number: Bank has no field/);
  assert.throws(() => ordersOf(z.union([Card, Bank, Card.extend({ cvc: text })])), /value\.cvc: Card has no field/);
});

test("a Thrift default may set only some fields of a struct, and the validator decides whether it needs more", async () => {
  const file = parseThrift(`namespace * t struct Page { 1: i32 size, 2: string token }
    struct Patch { 1: Page page = { "size": 1 } } service Users { Patch update(1: Patch request) }`);
  const decode = (validator: Untyped): unknown => thriftCodec(validator, file, "Patch").decode(Uint8Array.of(0));
  const Page = z.object({ size: z.number() });
  assert.deepEqual(decode(Empty), {});
  assert.deepEqual(decode(z.object({ page: Page })), { page: { size: 1 } });
  assert.throws(() => decode(z.object({ page: Page.extend({ token: z.string() }) })), { path: "$.page.token" });
  const listenWith = (size: number): Promise<void> =>
    listen(() => thrift({ idl: file }), usersOf(z.object({ page: Page.default({ size }) })));
  await listenWith(1);
  await assert.rejects(listenWith(2), /request\.page: the field is optional, but arrives as the file's default/);
});

test("a server starts although an optional field has a Thrift default that cannot be decoded", async () => {
  const file = parseThrift(`namespace * t union Owner { 1: string user }
    struct Patch { 1: Owner owner = {} } service Users { Patch update(1: Patch request) }`);
  const Patch = z.object({ owner: z.object({ type: z.literal("user"), value: z.string() }).optional() });
  await listen(() => thrift({ idl: file }), usersOf(Patch));
  assert.throws(() => thriftCodec(Patch, file, "Patch").decode(Uint8Array.of(0)), { name: "CodecError" });
});

test("a validator may rename its input, hide its fields, forbid a field, or be endless", async () => {
  const rename = (patch: unknown): unknown => ({ display_name: (patch as { displayName: string }).displayName });
  const endless = (): Untyped => z.lazy(() => z.object({ displayName: text, next: endless().optional() }));
  const Recursive: Untyped = z3.lazy(() => z3.object({ displayName: z3.string(), next: Recursive.optional() }));
  for (const transport of [overGrpc, overThrift]) {
    for (const Patch of [
      z.preprocess(rename, z.object({ display_name: text })),
      z3.preprocess(rename, z3.object({ display_name: z3.string() })),
      { "~standard": { version: 1, vendor: "example", validate: (value: unknown) => ({ value }) } },
      z.object({ displayName: text, password: z.never().optional() }),
      endless(),
      Recursive,
    ]) {
      const patch = (await received(transport, Patch, { displayName: "Ada" })) as object;
      assert.ok(Object.values(patch).includes("Ada"));
    }
  }
});

test("a codec for stored messages, and the list of mismatches, report a missing field too", () => {
  const Patch = z.object({ extra: text });
  assert.throws(() => protobuf(Patch, proto, "t.Patch"), { code: "incompatible", message: /Patch\.extra/ });
  assert.throws(() => thriftCodec(Patch, idl, "Patch"), { code: "incompatible", message: /Patch\.extra/ });
  assert.match(thriftMismatches(usersOf(Patch), idl).join(), /request\.extra/);
});

test("a server does not start if an omitted field of a request would arrive as another value", async () => {
  for (const [request, refusal] of [
    [z.object({ city: z.string() }).partial(), /request\.city: the field is optional, but arrives as "" if/],
    [z.object({ age: z.int().default(20) }), /request\.age: .* arrives as 0 if/],
    [
      z.object({
        age: z
          .int()
          .transform((age) => age + 1)
          .default(0),
      }),
      /request\.age/,
    ],
    [z.object({ lines: z.array(Line).optional() }), /request\.lines: .* arrives as an empty value/],
    [z.object({ bySku: z.record(z.string(), Line).optional() }), /request\.bySku/],
    [z.object({ level: z.string().default("low") }), /request\.level: .* arrives as "unspecified"/],
    [z.object({ memo: z.object({ note: z.string().nullish() }) }), /request\.memo\.note: .* arrives as null/],
    [z.object({ first: Line, last: Line.partial() }), /incompatible with the \.proto: [^;]*request\.last\.sku[^;]*$/],
    [z3.object({ isAdmin: z3.boolean().default(false).optional() }), /request\.isAdmin: .* arrives as false/],
    [z.union([0, 20].map((age) => z.object({ age: z.int().default(age) }))), /request\.age/],
    [v.object({ age: v.optional(v.number(), 20) }), /request\.age/],
    [z.object({ city: text.catch(undefined) }), /request\.city/],
    [z.object({ city: z.preprocess((city) => city, text) }), /request\.city/],
    [v.object({ age: v.exactOptional(v.number()) }), /request\.age/],
  ] as const) {
    await assert.rejects(listen(overGrpc, usersOf(request)), { code: "failed_precondition", message: refusal });
  }
  for (const age of [z.int().optional(), z.int().default(20)])
    await assert.rejects(listen(overThrift, usersOf(z.object({ age }))), /request\.age: .* arrives as 10 if/);
});

test("a service that is added after the start refuses its calls for such a field", async () => {
  const Users = usersOf(z.object({ city: text }));
  await using server = createServer({ onError() {} });
  const { port } = await server.listen({ host: "127.0.0.1", transport: overGrpc() });
  server.handle(Users, { update: () => assert.fail("the handler ran") });
  await using client = createClient({ target: `127.0.0.1:${port}`, transport: overGrpc() });
  await assert.rejects((client.service(Users) as Untyped).update({}), { code: "failed_precondition" });
});

test("an optional field may lack presence if its default is what arrives", async () => {
  const Zeros = z.object({
    city: z.string().default("").or(z.undefined()),
    age: z.int().default(0).optional(),
    isAdmin: z.boolean().prefault(false),
    lines: z.array(Line).default(() => []),
    bySku: z.record(z.string(), Line).default({}),
    level: z.enum(["unspecified", "low"]).default("unspecified"),
    photo: z.instanceof(Uint8Array).default(() => new Uint8Array(0)),
    id: z.bigint().default(0n),
    memo: z.object({ note: z.string().nullable() }),
  });
  const patch = { memo: { note: null } };
  assert.deepEqual(await received(overGrpc, Zeros, patch), Zeros.parse(patch));
  for (const Age of [z3.object({ age: z3.number().default(0) }), v.object({ age: v.optional(v.number(), 0) })])
    assert.deepEqual(await received(overGrpc, Age, {}), { age: 0 });
  assert.deepEqual(await received(overThrift, z.object({ age: z.int().default(10) }), {}), { age: 10 });
});

test("a client's request and a reply may have optional fields without presence", async () => {
  const Age = z.object({ age: z.int() });
  assert.deepEqual(await received(overGrpc, Age, {}, Age.partial()), { age: 0 });
  assert.deepEqual(await call(overGrpc, { served: usersOf(Empty, Age.partial()) }, {}, () => ({})), { age: 0 });
});

test("a required field without presence is not sent as zero if it is missing or null", async () => {
  for (const [Patch, field] of [
    [z.object({ age: z.int() }), "age"],
    [z.object({ city: z.string().nullable() }), "city"],
    [z.object({ lines: z.array(Line) }), "lines"],
    [z.object({ photo: z.instanceof(Uint8Array) }), "photo"],
    [z.intersection(Empty, z.object({ isAdmin: z.boolean() })), "isAdmin"],
    [z3.object({ level: z3.string() }), "level"],
    [v.object({ bySku: v.record(v.string(), v.object({})) }), "bySku"],
  ] as const) {
    for (const message of [{}, { [field]: null }]) {
      const refusal = { code: "invalid_argument", message: new RegExp(`\\$\\.${field}: expected`) };
      await assert.rejects(call(overGrpc, { served: usersOf(Patch) }, message), refusal);
      await assert.rejects(
        call(overGrpc, { served: usersOf(Empty, Patch) }, {}, () => message),
        { code: "internal" },
      );
    }
  }
});

test("a field that only one member of a union requires may be omitted for the others", async () => {
  const Patch = z.union([z.object({ city: z.literal("a"), age: z.int() }), z.object({ city: z.literal("b") })]);
  assert.deepEqual(await received(overGrpc, Patch, { city: "b" }), { city: "b" });
});

test("an omitted field with a fallback or a preprocessor is not sent as zero", async () => {
  for (const Patch of [
    z.object({ age: z.int().catch(20) }),
    v.object({ age: v.fallback(v.number(), 20) }),
    z.object({ age: z.int().catch(0).nullable() }),
    z.object({ age: z.int().catch(() => assert.fail()) }),
    z.object({
      age: z
        .int()
        .transform((age) => age || 0)
        .catch(0),
    }),
    v.object({
      age: v.fallback(
        v.pipe(
          v.number(),
          v.transform((age) => age || 0),
        ),
        0,
      ),
    }),
    z.object({ age: z.preprocess((age) => age ?? 20, z.int()) }),
  ]) {
    await assert.rejects(call(overGrpc, { served: usersOf(Patch) }, {}), /\$\.age: expected/);
    assert.deepEqual(await received(overGrpc, Patch, { age: 0 }), { age: 0 });
  }
  await assert.rejects(
    call(overGrpc, { served: usersOf(z.object({ city: z.coerce.string() })) }, {}),
    /\$\.city: expected/,
  );
  const Reply = z.object({ age: z.int().catch(20) });
  assert.deepEqual(await call(overGrpc, { served: usersOf(Empty, Reply) }, {}, () => ({ age: null })), { age: 20 });
});

test("a field whose fallback is its zero may be omitted", async () => {
  for (const Patch of [
    z.object({ lines: z.array(Line).catch([]), age: z.int().catch(0) }),
    z3.object({ lines: z3.array(z3.object({})).catch(() => []), age: z3.number().catch(0) }),
    v.object({ lines: v.fallback(v.array(v.object({})), []), age: v.fallback(v.number(), 0) }),
  ]) {
    assert.deepEqual(await received(overGrpc, Patch, {}), { lines: [], age: 0 });
    assert.deepEqual(await call(overGrpc, { served: usersOf(Empty, Patch) }, {}, () => ({})), { lines: [], age: 0 });
  }
});

test("a field is not sent as zero if a member of a union that requires it may apply", async () => {
  const refusal = { code: "invalid_argument", message: /\$\.age: is missing/ };
  for (const Patch of [
    z.discriminatedUnion("city", [
      z.object({ city: z.enum(["a", "c"]), age: z.int() }),
      z.object({ city: z.literal("b") }),
    ]),
    z3.union([z3.object({ city: z3.enum(["a"]), age: z3.number() }), z3.object({ city: z3.literal("b") })]),
    v.variant("city", [v.object({ city: v.picklist(["a"]), age: v.number() }), v.object({ city: v.literal("b") })]),
  ]) {
    await assert.rejects(call(overGrpc, { served: usersOf(Patch) }, { city: "a" }), refusal);
    for (const patch of [{ city: "a", age: 0 }, { city: "b" }])
      assert.deepEqual(await received(overGrpc, Patch, patch), patch);
  }
  // The receiver would choose the first member, and drop the name.
  const Untagged = z.union([z.object({ age: z.int() }), z.object({ displayName: z.string() })]);
  await assert.rejects(call(overGrpc, { served: usersOf(Untagged) }, { displayName: "Ada" }), refusal);
});

test("the fields of a tuple's items are matched", () => {
  assert.deepEqual(missingPaths(z.object({ lines: z.tuple([Line, Line.extend({ a: text })]) })), [".lines[].a"]);
  assert.deepEqual(missingPaths(v.object({ lines: v.tuple([v.object({ a: v.string() })]) })), [".lines[].a"]);
});

test("a record behind a wrapper that has lost its mark does not arrive empty", async () => {
  const served = usersOf(z.object({ bare: z.record(z.string(), z.unknown()).nullish() }));
  await assert.rejects(call(overGrpc, { served }, { bare: { color: "red" } }), /field "color"/);
});

test("the rules hold after a message's encoder is compiled", async () => {
  const Users = usersOf(z.object({ age: z.int(), displayName: z.string().nullish() }));
  for (const transport of [overGrpc, overThrift]) {
    await using server = createServer().handle(Users, { update: () => ({}) } as never);
    const { port } = await server.listen({ host: "127.0.0.1", transport: transport() });
    await using client = createClient({ target: `127.0.0.1:${port}`, transport: transport() });
    const users: Untyped = client.service(Users);
    // One long message makes the encoder due for compiling.
    await users.update({ age: 1, displayName: "a".repeat(50_000) });
    await users.update({ age: 1 });
    await assert.rejects(users.update({ age: 1, displayName: null }), /cannot carry null/);
    await assert.rejects(users.update({ age: null }), /\$\.age: expected/);
  }
});

test("a checked codec that lacks a field of its validator is neither served nor called", async () => {
  const Id = struct({ id: string });
  const Users = usersOf(checked(Id, z.object({ id: z.string(), note: text })));
  assert.throws(() => createServer().handle(Users, { update: () => ({}) } as never), /the codec lacks \$\.note/);
  for (const transport of [() => undefined, () => http()])
    await assert.rejects(
      call(transport, { served: usersOf(Id), called: Users }, { id: "1", note: "a" }),
      /lacks \$\.note/,
    );
});

for (const [name, transport] of Object.entries(transports)) {
  test(`${name}: a key that the file lacks fails the call if the validator would keep or read it`, async () => {
    const known = { next: { displayName: "Ada", lines: [{ sku: "a" }] } };
    const other = { next: { displayName: "Ada", lines: [{ sku: "a", color: "red" }] } };
    for (const next of [
      z.unknown(),
      z.custom(() => true),
      z.preprocess((patch) => patch, z.object({ displayName: text })),
      z.looseObject({ displayName: text }),
      z.record(z.string(), z.unknown()),
    ]) {
      const served = usersOf(z.object({ next }));
      assert.match(inspect(await received(transport, z.object({ next }), known)), /Ada/);
      await assert.rejects(call(transport, { served }, other), { code: "invalid_argument", message: /field "color"/ });
    }
  });

  test(`${name}: a reply may have keys that its schema removes, also behind a preprocessor`, async () => {
    const Name = z.object({ displayName: text });
    for (const Reply of [Name, z.preprocess((row) => row, Name)]) {
      const reply = await call(transport, { served: usersOf(Empty, Reply) }, {}, () => ({
        displayName: "Ada",
        age: 1,
        hash: "x",
      }));
      assert.deepEqual(reply, { displayName: "Ada" });
    }
  });

  test(`${name}: a record in place of a message carries the keys that are its fields, and refuses others`, async () => {
    const Patch = z.object({ lines: z.array(z.record(z.string(), z.string())) });
    const served = usersOf(Patch, Patch);
    const known = { lines: [{ sku: "a", giftNote: "b" }] };
    const other = { lines: [{ sku: "a", color: "red" }] };
    assert.deepEqual(await call(transport, { served }, known, (patch) => patch), known);
    await assert.rejects(call(transport, { served }, other), { code: "invalid_argument", message: /field "color"/ });
    await assert.rejects(
      call(transport, { served }, known, () => other),
      { code: "internal" },
    );
  });
}

test("a record is refused in place of a wrapper that has lost its mark, where {} would gain a key", () => {
  const bare = parseProto(`syntax = "proto3"; message Counts { map<string, int32> value = 1; }
    message Stock { Counts counts = 1; }`);
  const Counts = z.record(z.string(), z.int());
  const codecOf = (counts: z.ZodType) => protobuf(z.object({ counts }) as Untyped, bare, "Stock");
  assert.throws(() => codecOf(Counts), /counts: the file wraps this record in a field/);
  const stock = { counts: { value: { a: 1 } } };
  for (const counts of [z.object({ value: Counts }), z.unknown()]) {
    const { encode, decode } = codecOf(counts);
    assert.deepEqual(decode(encode(stock)), stock);
  }
});
