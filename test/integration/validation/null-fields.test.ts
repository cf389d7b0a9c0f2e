// Python's `None`, Go's nil slice and a nullable column all put `null` into fields that a contract calls optional.
import assert from "node:assert/strict";
import { test } from "node:test";
import { jsonCodec } from "@pipit/formats/internal";
import { any, array, bool, i32, implicit, message, nullable, optional, string, struct } from "pipit";
import { hessian } from "pipit/dubbo";
import { parseProto, protobuf } from "pipit/protobuf";
import { parseThrift, thriftCodec } from "pipit/thrift";

interface Format {
  encode(value: never): Uint8Array;
  decode(bytes: Uint8Array): unknown;
}

const User = message({
  id: i32,
  phone: optional(string),
  isAdmin: optional(bool),
  team: optional(struct({ name: string })),
  pageSize: optional(i32, { default: 20 }),
  tags: implicit(array(string)),
  aliases: nullable(string),
});
const proto = parseProto(`
  syntax = "proto3";
  message Team { string name = 1; }
  message User {
    optional int32 id = 1; optional string phone = 2; optional bool is_admin = 3; Team team = 4;
    optional int32 page_size = 5; repeated string tags = 6; optional string aliases = 7;
  }`);
const idl = parseThrift(`
  struct Team { 1: string name }
  struct User {
    1: i32 id, 2: optional string phone, 3: optional bool isAdmin, 4: optional Team team,
    5: optional i32 pageSize, 6: list<string> tags, 7: optional string aliases
  }`);
const json = jsonCodec(User);
const formats: Readonly<Record<string, Format>> = {
  native: User,
  JSON: { encode: (value) => Buffer.from(json.stringify(value)), decode: (bytes) => json.parse(bytes) },
  Protobuf: protobuf(User, proto, "User"),
  Thrift: thriftCodec(User, idl, "User"),
  Hessian: hessian(User),
};
const row = { id: 1, phone: null, isAdmin: null, team: null, pageSize: null, tags: null, aliases: null };
const expected = { id: 1, pageSize: 20, tags: [], aliases: null };

for (const [name, format] of Object.entries(formats)) {
  test(`${name}: null is absent in an optional field, a value in a nullable one, and an error in a required one`, () => {
    // Often enough for the encoder to be compiled.
    for (let i = 0; i < 100; i++) assert.deepEqual(format.decode(format.encode(row as never)), expected);
    assert.throws(() => format.encode({ ...row, id: null } as never), /\$\.id/);
  });
}

test("JSON that has null in optional fields is read as if it lacked them", () => {
  assert.deepEqual(json.parse(JSON.stringify(row)), expected);
  assert.deepEqual(jsonCodec(struct({ a: optional(string) })).parse('{"a":null}'), {});
});

test("null stays a value in an optional field that is nullable or any", () => {
  const Patch = struct({ note: optional(nullable(string)), extra: optional(any) });
  const patch = { note: null, extra: null };
  for (let i = 0; i < 100; i++) assert.deepEqual(Patch.decode(Patch.encode(patch)), patch);
  assert.deepEqual(jsonCodec(Patch).parse(jsonCodec(Patch).stringify(patch)), patch);
});

test("is() accepts only what decoding returns", () => {
  assert.equal(struct({ a: optional(string) }).is({ a: null }), false);
});
