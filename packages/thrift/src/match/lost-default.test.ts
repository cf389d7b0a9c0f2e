import assert from "node:assert/strict";
import { test } from "node:test";
import { type AnyCodec, array, enumeration, map, nullable, optional, string, struct } from "@pipit/codec";
import { warningsOf } from "../../../../tooling/warnings.ts";
import { parseThrift, thriftCodec } from "../index.ts";

const Role = enumeration(["member"]);

/** Decodes a struct whose only field is absent. */
function defaultOf(name: string, type: string, value: string, codec: unknown): unknown {
  const idl = parseThrift(`enum Role { ADMIN, MEMBER } struct Grant { 1: Role role, 2: Role former }
    struct User { 1: ${type} ${name} = ${value} }`);
  return thriftCodec(struct({ [name]: codec as AnyCodec }), idl, "User").decode(Uint8Array.of(0))[name];
}

test("a default outside the contract's enumeration causes one warning, and decodes as before", async () => {
  for (const [name, type, value, codec, decoded] of [
    ["role", "Role", "Role.ADMIN", Role, undefined],
    ["roles", "list<Role>", "[Role.MEMBER, 0]", array(Role), ["member", undefined]],
    ["titles", "map<Role, string>", '{ 0: "a" }', map(Role, string), new Map([[undefined, "a"]])],
    ["members", "map<string, Role>", '{ "a": 0 }', map(string, Role), new Map([["a", undefined]])],
    ["grant", "Grant", '{ "role": 0 }', struct({ role: Role }), {}],
  ] as const) {
    const warnings = await warningsOf(() => {
      for (let i = 0; i < 2; i++) assert.deepEqual(defaultOf(name, type, value, codec), decoded);
    });
    assert.equal(warnings.length, 1);
    assert.match(warnings.join(), new RegExp(`field ${name} has Role\\.ADMIN.* Add that value`));
  }
});

test("a default that the contract can represent, or never uses, causes no warning", async () => {
  const warnings = await warningsOf(() => {
    for (const [codec, decoded] of [
      [enumeration(["admin"]), "admin"],
      [enumeration(["member", "other"], { fallback: "other" }), "other"],
      [optional(Role, { default: "member" }), "member"],
      [optional(Role), undefined],
      [nullable(Role), null],
    ] as const) {
      assert.equal(defaultOf("rank", "Role", "Role.ADMIN", codec), decoded);
    }
    assert.deepEqual(defaultOf("rank", "Grant", '{ "role": 1, "former": 0 }', struct({ role: Role })), {
      role: "member",
    });
  });
  assert.deepEqual(warnings, []);
});

test("the default of a required field, which every peer sends, causes no warning", async () => {
  const idl = parseThrift("enum Role { UNSET, MEMBER } struct User { 1: required Role duty = Role.UNSET }");
  assert.deepEqual(await warningsOf(() => void thriftCodec(struct({ duty: Role }), idl, "User")), []);
});
