import assert from "node:assert/strict";
import { test } from "node:test";
import { array, optional, type Service, service, string, struct, unary, union } from "pipit";
import type { IdlFormat } from "../../src/idl/format.ts";
import { protoFormat } from "../../src/idl/proto/proto-format.ts";
import { thriftFormat } from "../../src/idl/thrift/thrift-format.ts";

const advice = "is new, and old clients do not send it. Make it optional in the contract, or give it a default there";

/** What breaks if a file becomes another one that fits the contract. */
function breaks(format: IdlFormat, contract: Service, old: string, now: string): readonly string[] {
  const module = { contracts: [contract], names: new Map() };
  const reader = (text: string) => () => new TextEncoder().encode(text);
  assert.deepEqual(format.mismatches(module, "a", reader(now)), []);
  return format.breaks(module, "a", reader(now), reader(old));
}

const Line = struct({
  a: string,
  plain: string,
  maybe: optional(string),
  set: optional(string, { default: "x" }),
});

test("a new field of a .thrift breaks old clients if the contract demands it in requests", () => {
  const file = (fields: string, more: string) => `struct Line { 1: string a ${fields} }
    service Orders { Line save(1: list<Line> lines ${more}), Line load(1: string id) }`;
  const Orders = service("Orders", {
    save: unary(struct({ lines: array(Line), note: string }), Line),
    load: unary(struct({ id: string }), Line),
  });
  const now = file("2: string plain 3: string maybe 4: string set", "2: string note");
  assert.deepEqual(breaks(thriftFormat, Orders, now, now), []);
  assert.deepEqual(breaks(thriftFormat, Orders, file("", ""), now), [
    `Line.plain = 2: ${advice}`,
    `Orders.save.note = 2: ${advice}`,
  ]);
  const Loads = service("Orders", { load: unary(struct({ id: string }), Line) });
  assert.deepEqual(breaks(thriftFormat, Loads, file("", ""), now), [], "clients ignore what is new in replies");
});

test("in a .proto this is so for fields whose absence has no meaning of its own", () => {
  const file = (fields: string) => `syntax = "proto3"; message Line { string a = 1; ${fields} }
    service Orders { rpc Save(Line) returns (Line); }`;
  const line = struct({
    a: string,
    plain: string,
    told: string,
    part: struct({ a: string }),
    many: array(string),
    kind: union({ b: string, c: string }),
  });
  const Orders = service("Orders", { save: unary(line, struct({ a: string })) });
  const now = file(`string plain = 2; optional string told = 3; Part part = 4; repeated string many = 5;
    oneof kind { string b = 6; string c = 7; } } message Part { string a = 1;`);
  assert.deepEqual(breaks(protoFormat, Orders, now, now), []);
  assert.deepEqual(breaks(protoFormat, Orders, file(""), now), [
    `Line.told = 3: ${advice}`,
    `Line.part = 4: ${advice}`,
    `Line.kind: ${advice}`,
  ]);
});

test("the message that replaces an empty request may need no field", () => {
  const file = (request: string, types = "") => `syntax = "proto2"; import "google/protobuf/empty.proto"; ${types}
    service Orders { rpc List(${request}) returns (google.protobuf.Empty); }`;
  const old = file("google.protobuf.Empty");
  const now = (label: string) => file("Query", `message Query { ${label} string id = 1; }`);
  const Needs = service("Orders", { list: unary(struct({ id: string }), struct({})) });
  const Takes = service("Orders", { list: unary(struct({ id: optional(string) }), struct({})) });
  assert.deepEqual(breaks(protoFormat, Needs, old, now("optional")), [`Query.id = 1: ${advice}`]);
  assert.deepEqual(breaks(protoFormat, Needs, old, now("required")), [
    "Query.id = 1: is new and required, and old clients do not send it",
  ]);
  assert.deepEqual(breaks(protoFormat, Takes, old, now("optional")), []);
});

test("the optional parts of such a message may need fields, since old clients never send those parts", () => {
  const file = (request: string, field: string) => `syntax = "proto3"; message None {} message Cursor { ${field} }
    message Query { Cursor after = 1; } service Orders { rpc List(${request}) returns (Cursor); }`;
  const Cursor = struct({ at: string });
  const Orders = service("Orders", { list: unary(struct({ after: optional(Cursor) }), Cursor) });
  assert.deepEqual(breaks(protoFormat, Orders, file("None", ""), file("Query", "optional string at = 1;")), []);
});
