import assert from "node:assert/strict";
import { test } from "node:test";
import { enumeration, struct } from "@pipit/codec";
import { warningsOf } from "../../../../tooling/warnings.ts";
import { parseProto, protobuf } from "../index.ts";

function codecOf(name: string, values: string, choices: readonly string[] = ["member", "guest"], syntax = "proto3") {
  const proto = parseProto(
    `syntax = "${syntax}"; enum ${name} { ${values} } message User { optional ${name} role = 1; }`,
  );
  return protobuf(struct({ role: enumeration(choices, { fallback: "guest" }) }), proto, "User");
}

test("a fallback that is sent as a zero value with a meaning causes one warning, and keeps its bytes", async () => {
  for (const [name, zero] of [
    ["Role", "ADMIN"],
    ["DefaultRole", "DEFAULT_ROLE_ADMIN"],
    ["Relative", "MOTHER"],
    ["Quota", "UNLIMITED"],
    ["Post", "NOTARY"],
  ] as const) {
    const warnings = await warningsOf(() => {
      codecOf(name, `${zero} = 0; MEMBER = 1;`);
      assert.deepEqual([...codecOf(name, `${zero} = 0; MEMBER = 1;`).encode({ role: "guest" })], [8, 0]);
    });
    assert.equal(warnings.length, 1);
    assert.match(warnings.join(), new RegExp(`^${name} .* fallback "guest".* read as ${zero}\\. Add a value`));
  }
});

test("a zero value that is a placeholder causes no warning", async () => {
  const warnings = await warningsOf(() => {
    for (const zero of [
      "ROLE_UNSPECIFIED",
      "UNKNOWN",
      "UNKNOWN_ROLE",
      "RoleUnknown",
      "ROLE_NOT_SET",
      "invalid",
      "NONE",
      "NO_ROLE",
      "ROLE_NIL",
      "ROLE_NOT_KNOWN",
      "NOT_APPLICABLE",
      "ROLE_UNINITIALIZED",
      "UNASSIGNED",
      "UNDETERMINED",
      "UNKNOWNROLE",
      "UNKNOWN0",
    ]) {
      codecOf("Role", `${zero} = 0; MEMBER = 1;`);
    }
    codecOf("Role", "option allow_alias = true; OLD = 0; UNSPECIFIED = 0; MEMBER = 1;");
  });
  assert.deepEqual(warnings, []);
});

test("a fallback that is not sent as another value causes no warning, as after each fix that the warning names", async () => {
  const warnings = await warningsOf(() => {
    codecOf("Rank", "ADMIN = 0; MEMBER = 1; GUEST = 2;");
    codecOf("Rank", "GUEST = 0; MEMBER = 1;");
    codecOf("Rank", "MEMBER = 1;", undefined, "proto2");
    const complete = codecOf("Rank", "ADMIN = 0; MEMBER = 1;", ["admin", "member", "guest"]);
    assert.throws(() => complete.encode({ role: "guest" }), { name: "CodecError" });
  });
  assert.deepEqual(warnings, []);
});
