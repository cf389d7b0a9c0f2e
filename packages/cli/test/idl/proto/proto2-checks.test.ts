import assert from "node:assert/strict";
import { test } from "node:test";
import type { MessageSource } from "@pipit/core";
import { array, enumeration, optional, service, string, struct, unary } from "pipit";
import { protoFormat } from "../../../src/idl/proto/proto-format.ts";

type Part = "request" | "reply" | "error";

/** Checks an edit of the message `Order`, which is one part of a method, and is now served as `type`. */
function check(part: Part, type: MessageSource, old: string, now: string) {
  const nameOf = (side: Part): string => (side === part ? "Order" : "None");
  const typeOf = (side: Part): MessageSource => (side === part ? type : struct({}));
  const reader = (members: string) => () =>
    Buffer.from(`syntax = "proto2"; message None {} message Order { ${members} }
      service S { rpc Run(${nameOf("request")}) returns (${nameOf("reply")}); }`);
  const run = unary(typeOf("request"), typeOf("reply"), { errors: { [nameOf("error")]: typeOf("error") } });
  const file = [{ contracts: [service("S", { run })], names: new Map() }, "api", reader(now)] as const;
  assert.deepEqual(protoFormat.mismatches(...file), []);
  return { breaks: protoFormat.breaks(...file, reader(old)), risks: protoFormat.risks(...file, reader(old)) };
}

const passed = { breaks: [], risks: [] };
const [required, relaxed] = ["required string id = 1;", "optional string id = 1;"];

for (const part of ["reply", "error"] as const) {
  test(`removing a required field of the ${part} breaks old clients, at any depth`, () => {
    const effect = "was removed, but old clients reject messages without it";
    assert.deepEqual(check(part, struct({}), required, "reserved 1;").breaks, [`Order.id = 1 ${effect}`]);
    const nested = (member: string): string => `message Line { ${member} } repeated Line lines = 1;`;
    const { breaks } = check(part, struct({ lines: array(struct({})) }), nested(required), nested("reserved 1;"));
    assert.deepEqual(breaks, [`Order.Line.id = 1 ${effect}`]);
  });

  test(`a field of the ${part} that becomes optional is a risk, and no break`, () => {
    const { breaks, risks } = check(part, struct({ id: string }), required, relaxed);
    assert.deepEqual(breaks, []);
    assert.match(risks.join(), /^Order\.id = 1: is no longer required/);
  });
}

test("a request may remove a required field, or make it optional", () => {
  assert.deepEqual(check("request", struct({}), required, "reserved 1;"), passed);
  assert.deepEqual(check("request", struct({ id: optional(string) }), required, relaxed), passed);
});

const state = enumeration(["paid"]);
const [original, moved, removed] = ["OPEN = 1; PAID = 2;", "PAID = 2; OPEN = 1;", "reserved 1; PAID = 2;"];
const order = (values: string, label = "optional", option = ""): string =>
  `enum State { ${values} } ${label} State state = 1 ${option};`;

test("another first value of an enum changes the default of its fields", () => {
  for (const values of [moved, removed]) {
    const { breaks, risks } = check("request", struct({ state: optional(state) }), order(original), order(values));
    assert.deepEqual(breaks, []);
    assert.match(risks.join(), /^Order\.state = 1: its default changed.*the first value of its enum$/);
  }
});

test("the first value of an enum does not matter to a list, a required field, or a declared default", () => {
  const rows = [
    [array(state), order(original, "repeated"), order(removed, "repeated")],
    [state, order(original, "required"), order(removed, "required")],
    [optional(state), order(original, "optional", "[default = PAID]"), order(removed, "optional", "[default = PAID]")],
    [optional(state), order(original), order(moved, "optional", "[default = OPEN]")],
  ] as const;
  for (const [type, old, now] of rows) assert.deepEqual(check("reply", struct({ state: type }), old, now), passed, now);
});
