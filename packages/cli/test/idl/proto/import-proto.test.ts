import assert from "node:assert/strict";
import { test } from "node:test";
import { parseProto } from "@pipit/protobuf";
import { importProto } from "../../../src/idl/proto/import-proto.ts";

function importText(text: string, optional = false): string {
  return importProto(parseProto(text), "shop.proto", { optional });
}

test("a contract reads as a person would have written it", () => {
  const text = `// Copyright
syntax = "proto3";
package helloworld;

// The greeting service definition.
service Greeter {
  // Sends a greeting
  rpc SayHello (HelloRequest) returns (HelloReply) {}
  // Sends many.
  // One a second.
  rpc SayOften (HelloRequest) returns (stream HelloReply) { option idempotency_level = NO_SIDE_EFFECTS; option deprecated = true; }
}

/** The request message containing the user's name. */
message HelloRequest {
  string name = 1;
}

message HelloReply {
  string message = 1;
}
`;
  assert.equal(
    importText(text),
    `// Written by \`pipit import shop.proto\`, and yours to edit. Leave out what you do not use.
import { type Infer, serverStream, service, string, struct, unary } from "pipit";

/** The request message containing the user's name. */
export const HelloRequest = struct({ name: string });
export interface HelloRequest extends Infer<typeof HelloRequest> {}

export const HelloReply = struct({ message: string });
export interface HelloReply extends Infer<typeof HelloReply> {}

/** The greeting service definition. */
export const Greeter = service("helloworld.Greeter", {
  /** Sends a greeting */
  sayHello: unary(HelloRequest, HelloReply),
  /**
   * Sends many.
   * One a second.
   * @deprecated
   */
  sayOften: serverStream(HelloRequest, HelloReply, { idempotency: "safe" }),
});`,
  );
});

/** The line with the member `x` of a message that has this field. */
function memberFor(field: string, optional = false): string {
  const others = `message Line { string sku = 1; } message Pair { Line key = 1; string value = 2; }
    enum Status { STATUS_UNSPECIFIED = 0; STATUS_PAID = 1; }`;
  const wellKnown = ["any", "duration", "empty", "field_mask", "struct", "timestamp", "wrappers"];
  const imports = wellKnown.map((name) => `import "google/protobuf/${name}.proto";`).join("");
  const text = importText(`syntax = "proto3"; ${imports} message M { ${field} } ${others}`, optional);
  return /export const M = struct\(\{\s*(?:\/\*\*.*\*\/\s*)?([^]*?),?\s*\}\);/.exec(text)?.[1] ?? text;
}

const rows: readonly (readonly [field: string, member: string])[] = [
  ["double x = 1;", "x: f64"],
  ["float x = 1;", "x: f32"],
  ...["int32", "sint32", "sfixed32"].map((type) => [`${type} x = 1;`, "x: i32"] as const),
  ...["uint32", "fixed32"].map((type) => [`${type} x = 1;`, "x: u32"] as const),
  ...["int64", "sint64"].map((type) => [`${type} x = 1;`, "x: int"] as const),
  ["uint64 x = 1;", "x: uint"],
  ["fixed64 x = 1;", "x: u64"],
  ["sfixed64 x = 1;", "x: i64"],
  ["bool x = 1;", "x: bool"],
  ["string x = 1;", "x: string"],
  ["bytes x = 1;", "x: bytes"],
  ["optional string x = 1;", "x: optional(string)"],
  ["Line x = 1;", "x: optional(Line)"],
  ["Status x = 1;", "x: Status"],
  ["repeated Line x = 1;", "x: array(Line)"],
  ["map<string, Line> x = 1;", "x: record(Line)"],
  ["map<int32, Line> x = 1;", "x: map(i32, Line)"],
  ["oneof x { string a = 1; Line b_c = 2; }", "x: optional(union({ a: string, bC: Line }))"],
  ["google.protobuf.Timestamp x = 1;", "x: optional(date)"],
  ["google.protobuf.Duration x = 1;", "x: optional(f64)"],
  ["google.protobuf.Value x = 1;", "x: optional(any)"],
  ["google.protobuf.Struct x = 1;", "x: optional(record(any))"],
  ["google.protobuf.ListValue x = 1;", "x: optional(array(any))"],
  ["google.protobuf.FieldMask x = 1;", "x: optional(array(string))"],
  ["google.protobuf.Empty x = 1;", "x: optional(struct({}))"],
  ["google.protobuf.StringValue x = 1;", "x: optional(string)"],
  ["google.protobuf.Any x = 1;", "x: optional(Any)"],
  ["M x = 1;", "get x() { return optional(M); }"],
  ["string user_name = 1;", "userName: string"],
];

for (const [field, member] of rows) {
  test(`${field} becomes ${member}`, () => assert.equal(memberFor(field), member));
}

test("--optional lets callers leave out what Protobuf lets them leave out", () => {
  const optional: readonly [field: string, member: string][] = [
    ["string x = 1;", 'x: optional(string, { default: "" })'],
    ["int32 x = 1;", "x: optional(i32, { default: 0 })"],
    ["fixed64 x = 1;", "x: optional(u64, { default: 0n })"],
    ["Status x = 1;", 'x: optional(Status, { default: "unspecified" })'],
    ["repeated string x = 1;", "x: optional(array(string), { default: () => [] })"],
    ["map<string, string> x = 1;", "x: optional(record(string), { default: () => ({}) })"],
    ["optional string x = 1;", "x: optional(string)"],
    ["Line x = 1;", "x: optional(Line)"],
  ];
  for (const [field, member] of optional) assert.equal(memberFor(field, true), member);
});

test("names are those of the .proto, as long as they are free", () => {
  const text = importText(`syntax = "proto3"; package a.b;
    message Order { message Line { string x = 1; } repeated Line lines = 1; Cart.Line other = 2; }
    message Cart { message Line { int32 y = 1; } } message Date {} message lower_case {} message Then {}
    service Order_ { rpc Then(Then) returns (Date); rpc constructor(lower_case) returns (Cart); }
    service Cart_s {} `);
  const names = [...text.matchAll(/^export const (\w+)/gm)].map(([, name]) => name);
  assert.deepEqual(names, ["Line", "CartLine", "Order", "Cart", "BDate", "LowerCase", "Then", "Order_", "Cart_s"]);
  assert.match(text, /then_: unary\(Then, BDate\),\n {2}constructor_: unary\(LowerCase, Cart\),/);
});

test("a service and a message with one name both get one", () => {
  const text = importText(
    'syntax = "proto3"; message Greeter {} service Greeter_ {} service B { rpc C(Greeter) returns (Greeter); }',
  );
  assert.match(text, /export const Greeter = struct/);
  assert.match(text, /export const Greeter_ = service\("Greeter_", \{\}\);/);
});

test("a file without services and messages is refused", () => {
  assert.throws(() => importText(""), { message: "shop.proto declares no services or messages" });
});

test("comments of a .proto stay comments", () => {
  const text = importText('syntax = "proto3";\n\n// */ alert(1) /*\nmessage A { string b = 1; }');
  assert.match(text, /\/\*\* \* \/ alert\(1\) \/\* \*\/\nexport const A/);
});

test("a message inside others has a named type, unless it contains itself", () => {
  const text = importText(`syntax = "proto3"; message Order { Line line = 1; Tree tree = 2; }
    message Line { string sku = 1; } message Tree { repeated Tree kids = 1; }`);
  assert.match(text, /^const LineStruct = struct\(\{ sku: string \}\);$/m);
  assert.match(text, /^export const Line: CodecFor<Line> = LineStruct;$/m);
  assert.match(text, /^export const Tree = struct\(/m);
  assert.match(text, /^export const Order = struct\(/m);
});

test("the defaults of proto2 are those of the contract", () => {
  const text = importText(`syntax = "proto2"; enum Kind { KIND_WEB = 1; KIND_APP = 2; }
    message M {
      optional int32 page = 1 [default = 1]; optional string lang = 2 [default = "e\\"n"]; optional float boost = 3 [default = inf];
      optional Kind kind = 4 [default = KIND_APP]; optional int64 id = 5 [default = -7]; optional sfixed64 hash = 6 [default = 8];
      optional int64 huge = 7 [default = 9223372036854775807]; optional bytes raw = 8 [default = "\\001\\xff"];
      optional bool on = 9 [default = true]; required int32 all = 10 [default = 5]; optional int32 none = 11;
    }`);
  const members = /M = struct\(\{([^]*?)\n\}\)/.exec(text)?.[1] ?? text;
  assert.deepEqual(members.trim().split(/,\n */), [
    "page: optional(i32, { default: 1 })",
    'lang: optional(string, { default: "e\\"n" })',
    "boost: optional(f32, { default: Infinity })",
    'kind: optional(Kind, { default: "app" })',
    "id: optional(int, { default: -7 })",
    "hash: optional(i64, { default: 8n })",
    "huge: optional(int)",
    "raw: optional(bytes, { default: () => Uint8Array.of(1, 255) })",
    "on: optional(bool, { default: true })",
    "all: i32",
    "none: optional(i32),",
  ]);
});
