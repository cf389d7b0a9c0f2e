import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type AnyCodec,
  array,
  date,
  enumeration,
  int,
  map,
  nullable,
  openEnumeration,
  optional,
  string,
  struct,
  u8,
  union,
} from "@pipit/codec";
import { parseThrift, thriftCodec } from "../index.ts";

const Role = enumeration(["member"]);
const empty = Uint8Array.of(0);

function codecOf(type: string, value: string, codec: unknown) {
  const idl = parseThrift(`enum Role { ADMIN, MEMBER } struct Grant { 1: Role role, 2: Role former }
    union Owner { 1: string user, 2: string team } struct User { 1: ${type} x = ${value} }`);
  return thriftCodec(struct({ x: codec as AnyCodec }), idl, "User");
}

test("a file's default outside the contract's type fails only the struct that needs it", () => {
  for (const [type, value, codec, sent] of [
    ["i64", "9223372036854775807", int, 5],
    ["i64", "9223372036854775807", date, new Date(5)],
    ["i32", "-1", u8, 5],
    ["Role", "Role.ADMIN", Role, "member"],
    ["list<Role>", "[Role.MEMBER, 0]", array(Role), []],
    ["map<Role, string>", '{ 0: "a" }', map(Role, string), new Map()],
    ["map<string, Role>", '{ "a": 0 }', map(string, Role), new Map()],
    ["Grant", '{ "role": 0 }', struct({ role: Role }), { role: "member" }],
    ["Grant", '{ "former": 1 }', struct({ role: Role }), { role: "member" }],
    ["Owner", '{ "team": "a" }', union({ user: string }), { type: "user", value: "b" }],
  ] as const) {
    const { encode, decode } = codecOf(type, value, codec);
    assert.throws(() => decode(empty), { name: "CodecError", path: "$.x" }, value);
    assert.deepEqual(decode(encode({ x: sent })), { x: sent });
  }
});

test("a default that the contract can represent, or never uses, decodes", () => {
  for (const [codec, decoded] of [
    [enumeration(["admin"]), "admin"],
    [enumeration(["member", "other"], { fallback: "other" }), "other"],
    [openEnumeration({ member: 1 }), 0],
    [optional(Role, { default: "member" }), "member"],
    [optional(Role), undefined],
    [nullable(Role), null],
  ] as const) {
    assert.equal(codecOf("Role", "Role.ADMIN", codec).decode(empty).x, decoded);
  }
  const users = codecOf("Grant", '{ "role": 1, "former": 0 }', struct({ role: Role }));
  assert.deepEqual(users.decode(empty), { x: { role: "member" } });
});
