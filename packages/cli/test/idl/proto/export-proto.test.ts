import assert from "node:assert/strict";
import { test } from "node:test";
import {
  any,
  array,
  bidi,
  bool,
  bytes,
  checked,
  clientStream,
  type Codec,
  date,
  enumeration,
  f32,
  f64,
  i8,
  i16,
  i32,
  i64,
  implicit,
  int,
  lazy,
  map,
  nullable,
  oneway,
  openEnumeration,
  optional,
  record,
  serverStream,
  type Service,
  service,
  set,
  string,
  struct,
  tuple,
  typedArray,
  u8,
  u16,
  u32,
  u64,
  uint,
  unary,
  union,
  uuid,
} from "pipit";
import { parseProto } from "@pipit/protobuf";
import { exportContracts } from "../../../src/idl/export.ts";
import { protoExporter } from "../../../src/idl/proto/export-proto.ts";

/** Writes what a module exports into a file. */
function write(exported: Readonly<Record<string, unknown>>, old?: string) {
  const contracts = Object.values(exported).filter((one): one is Service => "methods" in (one as object));
  const names = new Map<unknown, string>();
  for (const [name, value] of Object.entries(exported)) {
    names.set(value, name).set((value as { "~def"?: unknown })["~def"] ?? value, name);
  }
  return exportContracts(protoExporter, { contracts, names }, old, parseProto);
}

/** The file of one service with one method, whose request is `codec`. */
function fileWith(codec: Codec<unknown>, old?: string, more: object = {}) {
  const { text, notes, problems } = write({ ...more, A: service("a.A", { put: unary(codec, struct({})) }) }, old);
  return { text, notes, problems };
}

const Line = struct({ sku: string, price: f64 }, { doc: "One thing\nthat was bought." });
const Status = enumeration(["open", "paid"], { fallback: "open" });
const Order = struct({ id: u32, status: Status, lines: array(Line), note: optional(string), at: date });
const Orders = service("shop.v1.Orders", {
  find: unary(struct({ id: u32 }), Order, { idempotency: "safe", errors: { notFound: struct({ id: u32 }) } }),
  watch: serverStream(string, Order),
  log: oneway(string),
});

const written = `syntax = "proto3";

package shop.v1;

import "google/protobuf/empty.proto";
import "google/protobuf/timestamp.proto";

service Orders {
  // Errors: NotFound
  rpc Find(FindRequest) returns (Order) {
    option idempotency_level = NO_SIDE_EFFECTS;
  }
  rpc Watch(WatchRequest) returns (stream Order);
  rpc Log(LogRequest) returns (google.protobuf.Empty);
}

message FindRequest {
  optional uint32 id = 1;
}

message Order {
  optional uint32 id = 1;
  optional Status status = 2;
  repeated Line lines = 3;
  optional string note = 4;
  google.protobuf.Timestamp at = 5;
}

enum Status {
  STATUS_OPEN = 0;
  STATUS_PAID = 1;
}

// One thing
// that was bought.
message Line {
  optional string sku = 1;
  optional double price = 2;
}

message NotFound {
  optional uint32 id = 1;
}

message WatchRequest {
  optional string value = 1;
}

message LogRequest {
  optional string value = 1;
}
`;

test("a new file has all that the contracts need, with the names of the exported constants", () => {
  assert.deepEqual(write({ Orders, Order, Line, Status }), { text: written, notes: [], problems: [] });
});

test("a second run changes nothing", () => {
  const forms = [written, `\uFEFF${written}`, written.trimEnd(), `${written}\n\n// google.protobuf.Struct`];
  for (const text of [...forms, written.replaceAll("\n", "\r\n"), written.replaceAll("  ", "\t")]) {
    assert.deepEqual(write({ Orders, Order, Line, Status }, text), { text, notes: [], problems: [] });
  }
});

test("the order of fields and methods in a contract does not matter", () => {
  const Moved = struct({ at: date, note: optional(string), lines: array(Line), status: Status, id: u32 });
  const moved = service("shop.v1.Orders", {
    watch: serverStream(string, Moved),
    log: oneway(string),
    find: unary(struct({ id: u32 }), Moved),
  });
  assert.equal(write({ moved }, written).text, written);
});

const byHand = `// Copyright somebody
syntax = "proto3";
package a;

option go_package = "example.com/a"; // for Go

service A {
    rpc Put (Item) returns (Reply) {} // the only one
}

// What is put.
message Item {
    // Its number.
    fixed32 item_id = 5; // never 0
    /* Free
       text. */
    string note = 7;
    bool old_flag = 2;
    reserved 9;
    oneof price {
        double net = 3;
        double gross = 4;
    }

    enum Kind { KIND_UNSPECIFIED = 0; KIND_BIG = 1; KIND_SMALL = 2; }
    Kind kind = 8;
}
message Reply {}
`;

test("an existing file keeps numbers, names, types and comments", () => {
  const Item = struct(
    {
      itemId: u32,
      remark: string,
      price: optional(union({ net: f64, free: struct({ why: string }) })),
      kind: enumeration(["big", "huge"]),
      lines: array(Line),
    },
    { aliases: { remark: ["note"] } },
  );
  const { text, notes, problems } = fileWith(Item, byHand);
  assert.deepEqual(problems, []);
  assert.equal(
    text,
    `// Copyright somebody
syntax = "proto3";
package a;

option go_package = "example.com/a"; // for Go

service A {
    rpc Put (Item) returns (Reply) {} // the only one
}

// What is put.
message Item {
    // Its number.
    fixed32 item_id = 5; // never 0
    /* Free
       text. */
    string note = 7;
    reserved 2; reserved "old_flag";
    reserved 9;
    oneof price {
        double net = 3;
        ItemFree free = 10;
    }

    enum Kind { KIND_UNSPECIFIED = 0; KIND_BIG = 1; reserved 2; reserved "KIND_SMALL";
        KIND_HUGE = 3;
    }
    Kind kind = 8;
    repeated ItemLine lines = 11;
    reserved 4; reserved "gross";
}
message Reply {}

message ItemFree {
    optional string why = 1;
}

// One thing
// that was bought.
message ItemLine {
    optional string sku = 1;
    optional double price = 2;
}
`,
  );
  assert.deepEqual(notes, [
    "Item.old_flag was removed: its number 2 is reserved",
    "Item.gross was removed: its number 4 is reserved",
    "Item.Kind.KIND_SMALL was removed: its number 2 is reserved",
  ]);
  assert.equal(fileWith(Item, text).text, text);
});

test("a removed field goes with its comments, and a oneof with its last field", () => {
  const old = byHand.replace("rpc Put (Item) returns (Reply) {} // the only one", "rpc Put(Item) returns (Reply);");
  const { text } = fileWith(
    struct({ oldFlag: string }, { aliases: { oldFlag: [] } }),
    old.replace("bool old", "string old"),
  );
  assert.match(
    text,
    /message Item \{\n {4}reserved 5; reserved "item_id";\n {4}reserved 7; reserved "note";\n {4}string old_flag = 2;\n/,
  );
  assert.doesNotMatch(text, /oneof|Free|text\.|never 0/);
});

test("an import goes with its last use", () => {
  const old = fileWith(struct({ at: date, meta: record(any) })).text;
  const { text } = fileWith(struct({ at: date }), old);
  assert.match(text, /package a;\n\nimport "google\/protobuf\/timestamp\.proto";\n\nservice/);
  const other = fileWith(struct({ "new meta": record(any) }), text).text;
  assert.match(other, /package a;\n\nimport "google\/protobuf\/struct\.proto";\n\nservice/);
});

test("a changed type is refused, and so is a reserved name", () => {
  const refused = fileWith(struct({ itemId: string, note: u32 }), byHand).problems;
  assert.deepEqual(refused, [
    "a.A/put request.itemId: the contract has string, the .proto has fixed32. A field number cannot change its type: rename the field",
    "a.A/put request.note: the contract has u32, the .proto has string. A field number cannot change its type: rename the field",
  ]);
  const without = fileWith(struct({ itemId: u32 }), byHand).text;
  assert.deepEqual(fileWith(struct({ itemId: u32, note: string }), without).problems, [
    "Item.note: the name note is reserved for a removed field. To undo the removal, restore the file from git and export again. Otherwise choose another name",
  ]);
});

test("what new fields mean for old clients is said", () => {
  const old = fileWith(struct({ id: u32 })).text;
  const { text, notes } = fileWith(
    struct({ id: u32, total: f64, line: Line, more: optional(u32), all: array(u32) }),
    old,
  );
  assert.match(
    text,
    /double total = 2;\n {2}PutRequestLine line = 3;\n {2}optional uint32 more = 4;\n {2}repeated uint32 all = 5;\n/,
  );
  assert.deepEqual(notes, [
    "PutRequest.total is new and required: old clients omit it, so their calls fail. Make it optional",
    "PutRequest.line is new and required: old clients omit it, so their calls fail. Make it optional",
  ]);
});

test("nothing is removed from what methods beside the contract use", () => {
  const partial = { Orders: service("shop.v1.Orders", { watch: serverStream(string, struct({ id: u32 })) }) };
  assert.equal(write(partial, written).text, written);
  const alone = written.replace(/ {2}\/\/ Errors[^]*?\}\n/, "");
  assert.match(
    write(partial, alone).text,
    /message Order \{\n {2}optional uint32 id = 1;\n {2}reserved 2; reserved "status";/,
  );
});

test("contracts of other packages are left out of an existing file", () => {
  assert.equal(
    write({ Orders, Order, Line, Status, Other: service("other.A", { a: oneway(string) }) }, written).text,
    written,
  );
});

test("a method that the contract lacks stays", () => {
  const { text, notes } = write({ Orders: service("shop.v1.Orders", { log: oneway(string) }) }, written);
  assert.equal(text, written);
  assert.deepEqual(notes, [
    "Orders/Find is not in the contract; it is kept until you remove it from the file",
    "Orders/Watch is not in the contract; it is kept until you remove it from the file",
  ]);
});

test("every type of a contract has its type in a .proto", () => {
  const rows: readonly (readonly [codec: unknown, field: string])[] = [
    [bool, "optional bool x = 1;"],
    [string, "optional string x = 1;"],
    [uuid, "optional string x = 1;"],
    [bytes, "optional bytes x = 1;"],
    [typedArray(Uint8Array), "optional bytes x = 1;"],
    [f64, "optional double x = 1;"],
    [f32, "optional float x = 1;"],
    ...[u8, u16, u32].map((codec) => [codec, "optional uint32 x = 1;"] as const),
    ...[i8, i16, i32].map((codec) => [codec, "optional int32 x = 1;"] as const),
    ...[uint, u64].map((codec) => [codec, "optional uint64 x = 1;"] as const),
    ...[int, i64].map((codec) => [codec, "optional int64 x = 1;"] as const),
    [implicit(u32), "uint32 x = 1;"],
    [date, "google.protobuf.Timestamp x = 1;"],
    [any, "google.protobuf.Value x = 1;"],
    [record(any), "google.protobuf.Struct x = 1;"],
    [struct({}), "PutRequestX x = 1;"],
    [array(u32), "repeated uint32 x = 1;"],
    [set(string), "repeated string x = 1;"],
    [typedArray(Float64Array), "repeated double x = 1;"],
    [record(u32), "map<string, uint32> x = 1;"],
    [map(u8, string), "map<uint32, string> x = 1;"],
    [enumeration(["a"]), "optional PutRequestX x = 1;"],
    [optional(u32), "optional uint32 x = 1;"],
    [optional(u32, { default: 5 }), "optional uint32 x = 1;"],
    [nullable(u32), "optional uint32 x = 1;"],
    [optional(date), "google.protobuf.Timestamp x = 1;"],
    [optional(array(u32)), "PutRequestX x = 1;\n}\n\nmessage PutRequestX {\n  repeated uint32 values = 1;"],
    [nullable(record(u32)), "PutRequestX x = 1;\n}\n\nmessage PutRequestX {\n  map<string, uint32> values = 1;"],
    [optional(array(u32), { default: [] }), "repeated uint32 x = 1;"],
    [implicit(array(u32)), "repeated uint32 x = 1;"],
    [union({ a: u32 }), "oneof x {\n    uint32 a = 1;\n  }"],
  ];
  for (const [codec, field] of rows) {
    const { text, problems } = fileWith(struct({ x: codec }) as Codec<unknown>);
    assert.deepEqual(problems, []);
    assert.ok(text.includes(`message PutRequest {\n  ${field}`), text);
  }
});

test("every kind of method has its rpc", () => {
  const empty = struct({});
  const methods = {
    one: unary(empty, empty, { idempotency: "idempotent" }),
    two: unary(empty, empty, { idempotency: "once" }),
    three: clientStream(empty, empty),
    four: bidi(empty, empty),
    five: unary(checked(empty, { "~standard": { version: 1, vendor: "", validate: (value) => ({ value }) } }), empty),
  };
  const { text } = write({ A: service("A", methods), Nothing: empty });
  assert.ok(
    text.startsWith(`syntax = "proto3";

service A {
  rpc One(Nothing) returns (Nothing) {
    option idempotency_level = IDEMPOTENT;
  }
  rpc Two(Nothing) returns (Nothing);
  rpc Three(stream Nothing) returns (Nothing);
  rpc Four(stream Nothing) returns (stream Nothing);
  rpc Five(Nothing) returns (Nothing);
}
`),
    text,
  );
});

test("types that Protobuf lacks get messages", () => {
  const Tree: Codec<unknown> = struct({ children: array(lazy(() => Tree)) });
  const rows: readonly [codec: Codec<unknown>, lines: string][] = [
    [array(array(f64)), "repeated PutRequestValue values = 1;"],
    [struct({ rows: array(array(f64)) }), "repeated PutRequestRow rows = 1;"],
    [struct({ names: array(nullable(string)) }), "message PutRequestName {\n  optional string value = 1;\n}"],
    [
      struct({ pair: tuple([string, u32]) }),
      "message PutRequestPair {\n  optional string item1 = 1;\n  optional uint32 item2 = 2;\n}",
    ],
    [
      struct({ a: map(i64, string), b: map(date, string) }),
      "map<int64, string> a = 1;\n  repeated PutRequestBEntry b = 2;",
    ],
    [
      struct({ meta: record(any), all: array(any) }),
      "google.protobuf.Struct meta = 1;\n  repeated google.protobuf.Value all = 2;",
    ],
    [union({ a: string, value: u32 }), "oneof choice {\n    string a = 1;\n    uint32 value = 2;\n  }"],
    [struct({ error: optional(union({ error: string })) }), "oneof error_ {\n    string error = 1;\n  }"],
    [
      struct({ a: u32, b: union({ a: u32 }) }),
      "PutRequestB b = 2;\n}\n\nmessage PutRequestB {\n  oneof value {\n    uint32 a = 1;\n  }\n}",
    ],
    [struct({ left: nullable(u32) }), "optional uint32 left = 1;"],
    [
      struct({ kind: enumeration(["in progress", "42"]) }),
      "KIND_UNSPECIFIED = 0;\n  PUT_REQUEST_KIND_IN_PROGRESS = 1;\n  PUT_REQUEST_KIND_42 = 2;",
    ],
    [Tree, "message PutRequest {\n  repeated PutRequest children = 1;\n}"],
  ];
  for (const [codec, lines] of rows) {
    const { text, problems } = fileWith(codec);
    assert.deepEqual(problems, []);
    assert.ok(text.includes(lines), text);
    assert.equal(fileWith(codec, text).text, text);
  }
});

test("a type that several methods use has one message", () => {
  const Item = struct({ byPair: map(tuple([u32, u32]), Line), kind: enumeration(["a"]) });
  const { text } = write({
    A: service("a.A", { get: unary(u32, Item), all: unary(u32, array(Item)), put: unary(Item, u32) }),
  });
  const names = [...text.matchAll(/^(?:message|enum) (\w+)/gm)].map(([, name]) => name);
  const ofItem = ["GetResponse", "GetResponseByPairEntry", "GetResponseByPairEntryKey", "GetResponseByPairEntryValue"];
  assert.deepEqual(names, ["GetRequest", ...ofItem, "GetResponseKind", "AllRequest", "AllResponse", "PutResponse"]);
});

test("null gets its presence in a file that had none", () => {
  const old = fileWith(struct({ note: string })).text;
  assert.match(fileWith(struct({ note: nullable(string) }), old).text, /optional string note = 1;/);
});

test("what a .proto cannot have is refused", () => {
  assert.deepEqual(fileWith(struct({ a: optional(nullable(string)) })).problems, [
    "a.A/put request.a: Protobuf cannot distinguish null from absent: use either optional or nullable",
  ]);
  assert.throws(() => fileWith(struct({ ключ: string })), { message: /Cannot export the name "ключ"/ });
  const other = service("b.B", {});
  assert.throws(() => write({ Orders, other }), { message: /one package, but the contracts use "shop\.v1" and "b"/ });
  assert.throws(() => write({ other }, written), {
    message: /declares package "shop\.v1", but the contracts use "b"\. Export them to another file/,
  });
  assert.throws(() => write({ odd: service("my-shop.A", {}) }), { message: /Cannot export the name "my-shop\.A"/ });
  assert.throws(() => write({ A: service("a.A", { put: unary() }) }), { message: /PutRequest has no codec/ });
  const full = written.replace("optional Status", "reserved 9 to max;\n  optional Status");
  const More = struct({ id: u32, a: string, b: string, c: string, d: string });
  assert.throws(() => write({ Orders: service("shop.v1.Orders", { watch: serverStream(string, More) }) }, full), {
    message: /all numbers from 9 up are reserved/,
  });
});

test("proto2 and editions get fields as they write them", () => {
  const head = "package a; service A { rpc Put(M) returns (M); } message M {}";
  const codec = struct({ a: implicit(u32), b: u32, c: array(u32) });
  const put = (syntax: string): string => {
    const { text, problems } = write({ A: service("a.A", { put: unary(codec, codec) }) }, `${syntax} ${head}\n`);
    assert.deepEqual(problems, []);
    return text.slice(text.indexOf("message M"));
  };
  assert.equal(
    put('syntax = "proto2";'),
    "message M {\n  optional uint32 a = 1;\n  optional uint32 b = 2;\n  repeated uint32 c = 3;\n}\n",
  );
  const editions =
    "message M {\n  uint32 a = 1 [features.field_presence = IMPLICIT];\n  uint32 b = 2;\n  repeated uint32 c = 3;\n}\n";
  assert.equal(put('edition = "2023";'), editions);
});

test("a new value of an enum gets a name that nothing beside the enum has", () => {
  const old = `syntax = "proto3";
package a;
service A { rpc Put(Request) returns (Reply); }
message Request { Size size = 1; Door door = 2; }
message Reply {}
enum Size {
  SMALL = 0;
}
enum Door {
  CLOSED = 0;
  OPEN = 1;
}
`;
  const request = struct({
    size: enumeration(["small", "open", "wide"]),
    door: enumeration(["closed", "open", "wide"]),
  });
  const { text, problems } = fileWith(request, old);
  assert.deepEqual(problems, []);
  assert.match(text, /SMALL = 0;\n {2}SIZE_OPEN = 1;\n {2}WIDE = 2;\n/);
  assert.match(text, /OPEN = 1;\n {2}DOOR_WIDE = 2;\n/);
  assert.equal(fileWith(request, text).text, text);
});

test("a number with two names keeps both while the contract has one", () => {
  const old = `syntax = "proto3";
package a;
service A { rpc Put(Request) returns (Reply); }
message Request { Color color = 1; }
message Reply {}
enum Color { option allow_alias = true; COLOR_NONE = 0; COLOR_GREY = 1; COLOR_GRAY = 1; }
`;
  assert.equal(fileWith(struct({ color: enumeration(["none", "grey"]) }), old).text, old);
});

test("an openEnumeration keeps its numbers, in a new enum and in an existing one", () => {
  const levels = (values: Record<string, number>, old?: string) =>
    fileWith(struct({ level: openEnumeration(values) }) as Codec<unknown>, old);
  const first = levels({ high: 10, none: 0, top: 10 });
  assert.match(first.text, /allow_alias = true;\s+\w+_NONE = 0;\s+\w+_HIGH = 10;\s+\w+_TOP = 10;/);
  assert.match(levels({ high: 10 }).text, /_UNSPECIFIED = 0;\s+\w+_HIGH = 10;/);
  const second = levels({ renamed: 10, none: 0, low: -5 }, first.text);
  assert.match(second.text, /_TOP = 10;\s+\w+_LOW = -5;\s+\}/);
  assert.deepEqual([...first.problems, ...second.problems, ...second.notes], []);
});

test("the elements of a list named s get a type name", () => {
  assert.match(fileWith(struct({ s: array(struct({ n: i32 })) }) as Codec<unknown>).text, /repeated \w+S s = 1;/);
});
