import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type AnyCodec,
  bool,
  bytes,
  enumeration,
  f64,
  i32,
  implicit,
  int,
  int64,
  message,
  optional,
  string,
  struct,
  u8,
  uint64,
  uuid,
} from "@pipit/codec";
import { codecsOf } from "../fuzz/messages.ts";
import { parseProto, protobuf, type ProtoMessage, protoJson } from "../src/index.ts";
import { matchMessage } from "../src/internal.ts";

const patches = parseProto(`syntax = "proto3"; enum Role { ADMIN = 0; USER = 1; }
  message Patch { bool on = 1; string text = 2; int32 count = 3; int64 id = 4; double x = 5; bytes data = 6; Role role = 7; }`);
const Patch = struct({
  on: optional(bool),
  text: optional(string),
  count: optional(i32),
  id: optional(int64),
  x: optional(f64),
  data: optional(bytes),
  role: optional(enumeration(["admin", "user"])),
});
const zeros = { on: false, text: "", count: 0, id: 0n, x: 0, data: new Uint8Array(), role: "admin" } as const;

/** The interpreted and the generated codec of a patch. */
function enginesOf(contract: AnyCodec) {
  return Object.values(codecsOf(matchMessage(contract, patches.types.get("Patch") as ProtoMessage, "").plan));
}

test("an optional field sends its zero, although the .proto gives it no presence", () => {
  for (const codec of enginesOf(Patch)) {
    assert.deepEqual(codec.decode(codec.encode(zeros)), zeros);
    assert.equal(codec.encode({}).length, 0);
  }
  const json = protoJson(Patch, patches, "Patch");
  assert.deepEqual(json.decode(json.encode(zeros)), zeros);
  assert.equal(json.encode({}), "{}");
});

test("a field whose absence means zero omits its zero", () => {
  const Row = struct({ on: bool, text: implicit(string), count: optional(i32, { default: 5 }) });
  const row = { on: false, text: "", count: 0 };
  for (const codec of enginesOf(Row)) assert.equal(codec.encode(row).length, 0);
  assert.equal(protoJson(Row, patches, "Patch").encode(row), "{}");
});

function usersWith(values: string) {
  const proto = parseProto(`syntax = "proto2"; enum Role { ${values} } message User { optional Role role = 1; }`);
  return protobuf(struct({ role: enumeration(["member", "guest"], { fallback: "guest" }) }), proto, "User");
}

test("a fallback without a number is read, but never sent as another value", () => {
  for (const others of ["ADMIN = 0;", "UNKNOWN = 0;", "NONE = 0;", "ADMIN = 0; UNSPECIFIED = 2;", ""]) {
    const { encode, decode } = usersWith(`${others} MEMBER = 1;`);
    assert.deepEqual(decode(Uint8Array.of(8, 7)), { role: "guest" });
    assert.deepEqual([...encode({ role: "member" })], [8, 1]);
    assert.throws(() => encode({ role: "guest" }), { code: "variant", message: /no number for the fallback "guest"/ });
  }
});

test("a fallback is sent as its own number, or else as a zero that is UNSPECIFIED", () => {
  for (const zero of ["UNSPECIFIED", "ROLE_UNSPECIFIED", "GUEST"]) {
    assert.deepEqual([...usersWith(`${zero} = 0; MEMBER = 1;`).encode({ role: "guest" })], [8, 0]);
  }
  assert.deepEqual([...usersWith("UNSPECIFIED = 0; MEMBER = 1; GUEST = 2;").encode({ role: "guest" })], [8, 2]);
});

test("a file's default outside the contract's type fails only the message that needs it", () => {
  for (const [type, value, codec, sent] of [
    ["int64", "9223372036854775807", int, 5],
    ["int64", "-1", uint64, 5n],
    ["int32", "256", u8, 5],
    ["string", '"none"', uuid, "00000000-0000-0000-0000-000000000005"],
    ["Role", "ADMIN", enumeration(["member"]), "member"],
  ] as const) {
    const proto = parseProto(`syntax = "proto2"; enum Role { ADMIN = 0; MEMBER = 1; }
      message M { optional ${type} x = 1 [default = ${value}]; }`);
    const { encode, decode } = protobuf(struct({ x: codec }), proto, "M");
    assert.throws(() => decode(new Uint8Array()), { name: "CodecError", path: "$.x" }, value);
    assert.deepEqual(decode(encode({ x: sent })), { x: sent });
  }
});

/** The interpreted and the generated codec of a proto2 message with these fields. */
function proto2Engines(contract: AnyCodec, fields: string) {
  const type = parseProto(`syntax = "proto2"; message M { ${fields} }`).types.get("M") as ProtoMessage;
  return Object.values(codecsOf(matchMessage(contract, type, "").plan));
}

test("a message omits a default that decoding has filled in, until its value changes", () => {
  const M = message({ on: optional(bool, { default: true }), code: optional(bytes, { default: Uint8Array.of(65) }) });
  const engines = proto2Engines(M, 'optional bool on = 1 [default = true]; optional bytes code = 2 [default = "A"];');
  for (const decoder of engines) {
    for (const encoder of engines) {
      for (const sent of [[], [8, 1], [18, 1, 65], [8, 1, 18, 1, 65], [24, 1]])
        assert.deepEqual([...encoder.encode(decoder.decode(Uint8Array.from(sent)))], sent);
      const value = decoder.decode(new Uint8Array()) as { on: boolean; code: Uint8Array };
      assert.deepEqual(value, { on: true, code: Uint8Array.of(65) });
      assert.deepEqual([...encoder.encode({ ...value })], [8, 1, 18, 1, 65]);
      value.on = false;
      value.code[0] = 66;
      assert.deepEqual([...encoder.encode(value)], [8, 0, 18, 1, 66]);
    }
  }
});

test("a filled default is sent if the file declares another one, or none", () => {
  const M = message({ size: optional(u8, { default: 5 }) });
  for (const decoder of proto2Engines(M, "optional int32 size = 1 [default = 5];")) {
    for (const option of ["", "[default = 6]", "[default = 256]"]) {
      for (const codec of proto2Engines(M, `optional int32 size = 1 ${option};`)) {
        assert.deepEqual([...codec.encode(codec.decode(new Uint8Array()))], [8, 5]);
        assert.deepEqual([...codec.encode(decoder.decode(new Uint8Array()))], [8, 5]);
      }
    }
  }
});
