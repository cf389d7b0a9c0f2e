import assert from "node:assert/strict";
import { test } from "node:test";
import * as p from "@pipit/codec";
import { MessageCodec } from "../codec/message-codec.ts";
import { parseProto } from "../proto/parse-proto.ts";
import type { ProtoMessage } from "../proto/model/proto.ts";
import { matchMessage } from "./match-message.ts";

const wellKnown = ["any", "duration", "empty", "field_mask", "struct", "timestamp", "wrappers"];
const head = `syntax = "proto3"; ${wellKnown.map((name) => `import "google/protobuf/${name}.proto";`).join(" ")}`;

/** Matches a codec with the message `M` of a proto3 file. */
function match(codec: unknown, members: string, others = "") {
  const message = parseProto(`${head} message M { ${members} } ${others}`).types.get("M") as ProtoMessage;
  return matchMessage(codec, message, "M");
}

/** Encodes and decodes `value` by the plan. */
function roundTrip(codec: unknown, members: string, others: string, value: unknown): unknown {
  const { plan, mismatches } = match(codec, members, others);
  assert.deepEqual(mismatches, []);
  const messages = new MessageCodec(plan);
  return messages.decode(messages.encode(value));
}

const line = "message Line { string sku = 1; int32 n = 2; }";
const status = "enum Status { STATUS_UNSPECIFIED = 0; STATUS_PAID = 1; SENT = 2; }";
const Line = p.struct({ sku: p.string, n: p.i32 });
const Status = p.enumeration(["unspecified", "paid", "sent"], { fallback: "unspecified" });
const uuid = "7d444840-9dc0-11d1-b245-5ffdce74fad2";

/** Types that fit, with a value that comes back as it was, or as `arrives`. */
const fits: readonly {
  readonly what: string;
  readonly type: unknown;
  readonly field: string;
  readonly others?: string;
  readonly value: unknown;
  readonly arrives?: unknown;
}[] = [
  { what: "bool", type: p.bool, field: "bool", value: true },
  { what: "string", type: p.string, field: "string", value: "ä" },
  { what: "bytes", type: p.bytes, field: "bytes", value: Uint8Array.of(1, 2) },
  { what: "f64", type: p.f64, field: "double", value: 0.1 },
  { what: "f32", type: p.f32, field: "float", value: 0.5 },
  ...["int32", "uint32", "int64", "uint64", "sint32", "sint64", "fixed32", "fixed64", "sfixed32", "sfixed64"].flatMap(
    (field) => [
      { what: `u8 in ${field}`, type: p.u8, field, value: 255 },
      { what: `i32 in ${field}`, type: p.i32, field, value: 70_000 },
      { what: `int in ${field}`, type: p.int, field, value: 70_000 },
      { what: `u64 in ${field}`, type: p.u64, field, value: 70_000n },
    ],
  ),
  { what: "date", type: p.date, field: "google.protobuf.Timestamp", value: new Date(1234) },
  { what: "milliseconds", type: p.f64, field: "google.protobuf.Duration", value: 1500.25 },
  { what: "whole milliseconds", type: p.int, field: "google.protobuf.Duration", value: -1500 },
  { what: "uuid", type: p.uuid, field: "string", value: uuid },
  { what: "enumeration", type: Status, field: "Status", others: status, value: "paid" },
  { what: "a value without the enum's name", type: Status, field: "Status", others: status, value: "sent" },
  { what: "struct", type: Line, field: "Line", others: line, value: { sku: "a", n: 1 } },
  { what: "array", type: p.array(p.f64), field: "repeated double", value: [1, 2] },
  { what: "set", type: p.set(p.string), field: "repeated string", value: new Set(["a"]) },
  { what: "array of structs", type: p.array(Line), field: "repeated Line", others: line, value: [{ sku: "a", n: 1 }] },
  {
    what: "array(array(T))",
    type: p.array(p.array(p.f64)),
    field: "repeated Row",
    others: "message Row { repeated double values = 1; }",
    value: [[1, 2], []],
  },
  { what: "record", type: p.record(p.u32), field: "map<string, uint32>", value: { a: 1 } },
  { what: "map", type: p.map(p.i64, p.string), field: "map<int64, string>", value: new Map([[1n, "a"]]) },
  {
    what: "map with text",
    type: p.map(p.uuid, Line),
    field: "map<string, Line>",
    others: line,
    value: new Map([[uuid, { sku: "", n: 0 }]]),
  },
  {
    what: "map with other keys",
    type: p.map(Line, p.string),
    field: "repeated Pair",
    others: `message Pair { Line key = 1; string value = 2; } ${line}`,
    value: new Map([[{ sku: "a", n: 1 }, "x"]]),
  },
  {
    what: "tuple",
    type: p.tuple([p.string, p.f64]),
    field: "Pair",
    others: "message Pair { string item1 = 1; double item2 = 2; }",
    value: ["a", 1],
  },
  { what: "typedArray", type: p.typedArray(Float64Array), field: "repeated double", value: Float64Array.of(1, 2) },
  { what: "typedArray of bytes", type: p.typedArray(Uint8Array), field: "bytes", value: Uint8Array.of(1) },
  { what: "any", type: p.any, field: "google.protobuf.Value", value: { a: [1, null, "b", true] } },
  { what: "record(any)", type: p.record(p.any), field: "google.protobuf.Struct", value: { a: [1] } },
  { what: "array(any)", type: p.array(p.any), field: "google.protobuf.ListValue", value: [1, {}] },
  { what: "a field mask", type: p.array(p.string), field: "google.protobuf.FieldMask", value: ["a.b"] },
  { what: "a wrapper", type: p.string, field: "google.protobuf.StringValue", value: "" },
  { what: "Empty", type: p.struct({}), field: "google.protobuf.Empty", value: {} },
  {
    what: "Any",
    type: p.struct({ typeUrl: p.string, value: p.bytes }),
    field: "google.protobuf.Any",
    value: { typeUrl: "t/a", value: Uint8Array.of(1) },
  },
  {
    what: "a union that is no field",
    type: p.array(p.union({ line: Line, code: p.u32 })),
    field: "repeated Choice",
    others: `message Choice { oneof value { Line line = 1; uint32 code = 2; } } ${line}`,
    value: [
      { type: "code", value: 0 },
      { type: "line", value: { sku: "a", n: 1 } },
    ],
  },
  {
    what: "null in a list",
    type: p.array(p.nullable(p.string)),
    field: "repeated Text",
    others: "message Text { optional string value = 1; }",
    value: ["", null],
  },
];

for (const { what, type, field, others = "", value, arrives = value } of fits) {
  test(`${what} fits ${field}`, () => {
    const codec = p.struct({ x: type as p.AnyCodec });
    assert.deepEqual(roundTrip(codec, `${field} x = 1;`, others, { x: value }), { x: arrives });
  });
}

test("a union fits the oneof of its name", () => {
  const codec = p.struct({ id: p.u32, payment: p.optional(p.union({ card: p.string, invoice: Line })) });
  const members = "uint32 id = 1; oneof payment { string card = 2; Line invoice = 3; }";
  for (const value of [{ id: 1, payment: { type: "card", value: "" } }, { id: 1 }]) {
    assert.deepEqual(roundTrip(codec, members, line, value), value);
  }
});

test("types may contain themselves", () => {
  const Tree: p.Codec<unknown> = p.struct({ name: p.string, children: p.array(p.lazy(() => Tree)) });
  const value = { name: "a", children: [{ name: "b", children: [] }] };
  assert.deepEqual(roundTrip(Tree, "string name = 1; repeated M children = 2;", "", value), value);
  const List: p.Codec<unknown> = p.array(p.lazy(() => List));
  assert.deepEqual(roundTrip(List, "repeated M items = 1;", "", [[], [[]]]), [[], [[]]]);
});

test("a type that contains itself is named in short", () => {
  const List: p.Codec<unknown> = p.array(p.lazy(() => List));
  assert.deepEqual(match(p.struct({ x: List }), "string x = 1;").mismatches, [
    "M.x: the contract has array(array(array(array(…)))), the .proto has string",
  ]);
});

test("an absent field becomes what the contract has for it", () => {
  const members =
    "string a = 1; string b = 2; optional string c = 3; optional string d = 4; Line e = 5; optional Status f = 6;";
  const codec = p.struct({
    a: p.string,
    b: p.optional(p.string),
    c: p.optional(p.string),
    d: p.nullable(p.string),
    e: p.optional(Line, { default: { sku: "none", n: 0 } }),
    f: p.optional(Status, { default: "paid" }),
  });
  const absent = { a: "", b: "", d: null, e: { sku: "none", n: 0 }, f: "paid" };
  assert.deepEqual(roundTrip(codec, members, line + status, { a: "", b: "", d: null }), absent);
  const present = { a: "a", b: "b", c: "", d: "", e: { sku: "", n: 0 }, f: "unspecified" };
  assert.deepEqual(roundTrip(codec, members, line + status, present), present);
});

test("a default is sent where the other side would take an absent field for zero", () => {
  const codec = p.struct({ size: p.optional(p.u32, { default: 5 }) });
  assert.deepEqual(roundTrip(codec, "uint32 size = 1;", "", {}), { size: 5 });
  assert.deepEqual(roundTrip(codec, "uint32 size = 1;", "", { size: 0 }), { size: 0 });
});

test("names match without case and underscores, and by aliases", () => {
  const codec = p.struct(
    { userName: p.string, fullName: p.string, ID: p.u32 },
    { aliases: { fullName: ["real_name"] } },
  );
  const value = { userName: "a", fullName: "b", ID: 1 };
  assert.deepEqual(
    roundTrip(codec, "string user_name = 1; string realName = 2; uint32 id = 3; bool more = 4;", "", value),
    value,
  );
});

test("of several names the one that is written exactly so is meant", () => {
  const members = "string foo_bar = 1; string foobar = 2;";
  const value = { fooBar: "a", foobar: "b" };
  assert.deepEqual(roundTrip(p.struct({ fooBar: p.string, foobar: p.string }), members, "", value), value);
  assert.deepEqual(match(p.struct({ FOOBAR: p.string }), members).mismatches, [
    "M.FOOBAR: the name is ambiguous: it matches foo_bar and foobar of M",
  ]);
});

test("without a codec values are as the .proto says", () => {
  const members = `string user_name = 1; int64 big = 2; Status status = 3; optional Line line = 4;
    repeated Line lines = 5; map<string, Line> by_sku = 6; google.protobuf.Timestamp at = 7;
    oneof payment { string card = 8; Line voucher = 9; } M inner = 10;`;
  const value = {
    userName: "a",
    big: 2n ** 60n,
    status: "paid",
    lines: [{ sku: "a", n: 1 }],
    bySku: { a: { sku: "a", n: 1 } },
    at: new Date(5),
    payment: { type: "card", value: "x" },
    inner: { userName: "", big: 0, status: "unspecified", lines: [], bySku: {} },
  };
  const others = `${line} enum Status { STATUS_UNSPECIFIED = 0; STATUS_PAID = 1; }`;
  assert.deepEqual(roundTrip(undefined, members, others, value), value);
  const schema = { "~standard": { version: 1, vendor: "test", validate: (given: unknown) => ({ value: given }) } };
  assert.deepEqual(roundTrip(schema, members, others, value), value);
});

const mismatches: readonly [what: string, type: unknown, members: string, expected: string][] = [
  ["a field that only the contract has", p.string, "string y = 1;", "M.x: M has no field of this name"],
  ["another type", p.string, "uint32 x = 1;", "M.x: the contract has string, the .proto has uint32"],
  [
    "a list for one value",
    p.array(p.string),
    "string x = 1;",
    "M.x: the contract has array(string), the .proto has string",
  ],
  [
    "one value for a list",
    p.string,
    "repeated string x = 1;",
    "M.x: the contract has string, the .proto has repeated string",
  ],
  [
    "f64 in float",
    p.f64,
    "float x = 1;",
    "M.x: the contract has f64, the .proto has float. Values would be rounded: use f32",
  ],
  ["an unknown choice", p.enumeration(["paid", "lost"]), "Status x = 1;", 'M.x: Status has no value "lost"'],
  [
    "two choices for one value",
    p.enumeration(["sent", "s-ent"]),
    "Status x = 1;",
    'M.x: "sent" and "s-ent" both match SENT of Status',
  ],
  ["text for an enum", p.string, "Status x = 1;", "M.x: the contract has string, the .proto has Status"],
  ["struct for a scalar", Line, "string x = 1;", "M.x: the contract has struct, the .proto has string"],
  [
    "record with numbers",
    p.record(p.string),
    "map<int32, string> x = 1;",
    "the .proto has map<int32, string>. Use map(…): the keys are not strings",
  ],
  [
    "a key of another type",
    p.map(p.string, p.string),
    "map<int32, string> x = 1;",
    "M.x (key): the contract has string, the .proto has int32",
  ],
  [
    "a union without a oneof",
    p.union({ a: p.string }),
    "string x = 1;",
    "M.x: the contract has union, the .proto has string",
  ],
  [
    "a struct for a oneof",
    Line,
    "oneof x { string a = 1; }",
    "M.x: the contract has struct, the .proto has the oneof x. Use a union",
  ],
  [
    "an unknown case",
    p.union({ b: p.string }),
    "oneof x { string a = 1; }",
    "M.x.b: the oneof x has no field of this name",
  ],
  [
    "a field in a oneof",
    p.string,
    "oneof y { string x = 1; }",
    "M.x: M has this field in the oneof y: declare the oneof as a union",
  ],
  [
    "null without presence",
    p.nullable(p.string),
    "string x = 1;",
    "M.x: x cannot distinguish null from a zero or empty value",
  ],
  [
    "null in a plain list",
    p.array(p.nullable(p.string)),
    "repeated string x = 1;",
    "M.x[]: the contract has nullable(string), the .proto has string",
  ],
  [
    "optional and nullable",
    p.optional(p.nullable(p.string)),
    "optional string x = 1;",
    "M.x: Protobuf cannot distinguish null from absent: use either optional or nullable",
  ],
  ["a message that only contains itself", p.string, "M x = 1;", "M.x: the contract has string, the .proto has M"],
  ["a tuple without its fields", p.tuple([p.i32]), "Line x = 1;", "M.x.item1: Line has no field of this name"],
];

for (const [what, type, members, expected] of mismatches) {
  test(`${what} does not fit`, () => {
    const found = match(p.struct({ x: type as p.AnyCodec }), members, line + status).mismatches;
    assert.equal(found.length, 1);
    assert.ok(found[0]?.includes(expected), found[0]);
  });
}

test("what proto2 requires must be in the contract, and its defaults count", () => {
  const proto = parseProto(
    "message M { required string a = 1; optional int32 b = 2 [default = 7]; " +
      "optional E c = 3 [default = E_Y]; } enum E { E_X = 0; E_Y = 1; }",
  );
  const message = proto.types.get("M") as ProtoMessage;
  assert.deepEqual(matchMessage(p.struct({ b: p.i32 }), message, "M").mismatches, [
    "M: M requires a, which the contract lacks",
  ]);
  const codec = p.struct({ a: p.string, b: p.i32, c: p.optional(p.enumeration(["x", "y"])) });
  const { plan, mismatches: none } = matchMessage(codec, message, "M");
  assert.deepEqual(none, []);
  assert.deepEqual(new MessageCodec(plan).decode(Uint8Array.of(10, 1, 97)), { a: "a", b: 7 });
});
