// The changes of a .proto or .thrift that may lose a value. ../edits compares these rules with real calls.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { MessageSource, Method } from "@pipit/core";
import * as p from "pipit";
import * as z from "zod";
import type { IdlFormat } from "../../src/idl/format.ts";
import { protoFormat } from "../../src/idl/proto/proto-format.ts";
import { thriftFormat } from "../../src/idl/thrift/thrift-format.ts";

type Methods = Record<string, Method>;

const reader = (text?: string) => () => (text === undefined ? undefined : Buffer.from(text));
const moduleOf = (methods: Methods) => ({ contracts: [p.service("Api", methods)], names: new Map() });
const request = (type: MessageSource): Methods => ({ run: p.unary(type, p.bool) });
const reply = (type: MessageSource): Methods => ({ run: p.unary(p.struct({}), type) });
const thrown = (type: MessageSource): Methods => ({
  run: p.unary(p.struct({}), p.bool, { errors: { refused: type } }),
});

/** Exports each version over the one before. */
function exported(format: IdlFormat, ...versions: Methods[]): string {
  return versions.reduce((old, methods) => {
    const { text, problems } = format.exportFile(moduleOf(methods), "api", reader(old || undefined));
    assert.deepEqual(problems, []);
    return text;
  }, "");
}

/** The risks of a file that has no break, one in each line. */
function risksOfFile(format: IdlFormat, methods: Methods, old: string, now: string): string {
  const file = [moduleOf(methods), "api", reader(now)] as const;
  assert.deepEqual([...format.mismatches(...file), ...format.breaks(...file, reader(old))], []);
  return format.risks(...file, reader(old)).join("\n");
}

/** The risks of the last version for clients of the one before. */
function risksOf(format: IdlFormat, ...versions: Methods[]): string {
  return risksOfFile(
    format,
    versions.at(-1) ?? {},
    exported(format, ...versions.slice(0, -1)),
    exported(format, ...versions),
  );
}

for (const format of [protoFormat, thriftFormat]) {
  test(`${format.name}: a rename with an alias is safe until the alias is deleted`, () => {
    const cents = p.optional(p.u32);
    const versions = [p.struct({ price: cents }), p.struct({ cents }, { aliases: { cents: ["price"] } })].map(request);
    assert.equal(risksOf(format, ...versions), "");
    assert.match(
      risksOf(format, ...versions, request(p.struct({ cents }))),
      /^\S+\.price = 1: .*gained cents = 2.*the value is lost.*an alias for it$/,
    );
  });

  test(`${format.name}: a union's new case is a risk wherever old clients read it`, () => {
    const options = { fallback: { type: "other", value: true } } as const;
    const [old, now] = [p.union({ other: p.bool }, options), p.union({ other: p.bool, gift: p.string }, options)];
    const versions = [
      [p.struct({ paid: old }), p.struct({ paid: now })],
      [p.struct({ paid: p.optional(old) }), p.struct({ paid: p.optional(now) })],
      [p.struct({ paid: p.array(old) }), p.struct({ paid: p.array(now) })],
    ];
    for (const types of versions) {
      for (const part of [reply, thrown])
        assert.match(risksOf(format, ...types.map(part)), /^\S+\.gift = 2: is a new case.*Add an optional field.*$/);
      assert.equal(risksOf(format, ...types.map(request)), "");
    }
    assert.equal(risksOf(format, reply(p.struct({ id: p.u32 })), reply(p.struct({ id: p.u32, paid: now }))), "");
  });

  test(`${format.name}: errors are exported under their own names, although their struct has another`, () => {
    const version = (id: MessageSource): Methods => ({
      run: p.unary(id, p.bool, { errors: { gone: id, locked: id } }),
    });
    const old = version(p.struct({ id: p.string }, { name: "OrderId" }));
    const now = version(p.struct({ id: p.string, shop: p.optional(p.string) }, { name: "OrderId" }));
    assert.match(
      exported(format, old),
      format === protoFormat ? /message Gone [^]*message Locked / : /throws .* gone, .* locked/,
    );
    assert.equal(exported(format, old, old), exported(format, old));
    assert.equal(risksOf(format, old, now), "");
  });
}

test("a request's zero without presence is lost once its field is optional or nullable, unless it is implicit", () => {
  const old = exported(protoFormat, request(p.struct({ stock: p.implicit(p.u32) })));
  for (const stock of [p.optional(p.u32), p.nullable(p.u32)]) {
    const methods = request(p.struct({ stock }));
    const now = protoFormat.exportFile(moduleOf(methods), "api", reader(old)).text;
    assert.match(risksOfFile(protoFormat, methods, old, now), /^RunRequest.stock = 1: .*zero.*implicit\(\)/);
  }
  assert.equal(risksOfFile(protoFormat, request(p.struct({ stock: p.implicit(p.u32) })), old, old), "");
  const versions = [p.struct({ stock: p.u32 }), p.struct({ stock: p.optional(p.u32) })].map(request);
  assert.equal(risksOf(protoFormat, ...versions), "");
});

test("a new method may send a message that old clients only read", () => {
  const [plain, page] = [p.string, p.optional(p.string)].map((next) => p.struct({ next }, { name: "Page" }));
  assert.ok(plain && page);
  assert.equal(risksOf(protoFormat, reply(plain), reply(page), { ...reply(page), more: p.unary(page, p.bool) }), "");
});

test("a new list's default does not apply over gRPC, which matters unless it is empty", () => {
  const withDefault = (make: () => string[]): string =>
    risksOf(
      protoFormat,
      request(p.struct({ id: p.u32 })),
      request(p.struct({ id: p.u32, tags: p.optional(p.array(p.string), { default: make }) })),
    );
  assert.equal(
    withDefault(() => []),
    "",
  );
  for (const make of [() => ["new"], () => assert.fail("Needs a call")])
    assert.match(withDefault(make), /^RunRequest.tags = 2: .*not as its default.*in the handler$/);
});

test("a field's sign, presence or default must not be edited in the file", () => {
  const methods = reply(p.struct({ n: p.optional(p.u8) }));
  const edit = (syntax: string, old: string, now: string): string => {
    const file = (field: string) =>
      `syntax = "${syntax}"; message E {} message R { ${field}; } service Api { rpc Run(E) returns (R); }`;
    return risksOfFile(protoFormat, methods, file(old), file(now));
  };
  assert.match(edit("proto3", "int32 n = 1", "uint32 n = 1"), /^R.n = 1: its type changed.*Restore/);
  assert.match(edit("proto3", "optional int32 n = 1", "int32 n = 1"), /^R.n = 1: lost its presence.*Restore/);
  assert.match(
    edit("proto2", "optional int32 n = 1", "optional int32 n = 1 [default = 5]"),
    /^R.n = 1: its default changed.*Restore/,
  );
  const thrift = (value: number) => `struct R { 1: optional i32 n = ${value} } service Api { R run() }`;
  assert.match(risksOfFile(thriftFormat, methods, thrift(1), thrift(2)), /^R.n = 1: its default changed.*Restore/);
});

test("a Thrift exception must keep its id, and no other may take it", () => {
  const throwing = (...names: string[]): Methods => ({
    run: p.unary(p.struct({}), p.bool, {
      errors: Object.fromEntries(names.map((name) => [name, p.struct({ [name]: p.string })])),
    }),
  });
  const old = throwing("gone", "paid");
  const inNewFile = (now: Methods): string =>
    risksOfFile(thriftFormat, now, exported(thriftFormat, old), exported(thriftFormat, now));
  assert.match(inNewFile(throwing("paid", "gone")), /^Api.run.gone = 1: its number is now 2/);
  assert.match(inNewFile(throwing("gone", "late")), /^Api.run.paid = 2: is now .*Late.*Give it a new id$/);
  assert.equal(risksOf(thriftFormat, old, throwing("late", "paid", "gone")), "");
});

test("writing optional before a request's field is a risk, unless its zero is invalid or the default", () => {
  const now = exported(protoFormat, request(z.object({ n: z.number() })));
  const old = now.replace("optional double n", "double n");
  const risks = (n: z.ZodType): string => risksOfFile(protoFormat, request(z.object({ n })), old, now);
  for (const n of [z.number(), z.number().optional(), z.number().default(5)]) {
    assert.match(risks(n), /^RunRequest.n = 1: old clients do not send its zero value.*arrives as absent/);
  }
  for (const n of [z.number().positive(), z.number().default(0)]) assert.equal(risks(n), "");
});
