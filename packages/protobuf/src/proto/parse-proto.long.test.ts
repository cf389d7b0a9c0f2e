import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { parseFiles, parseProto } from "./parse-proto.ts";
import type { Proto, ProtoEnum, ProtoMessage } from "./model/proto.ts";

function messageOf(proto: Proto, name: string): ProtoMessage {
  const type = proto.types.get(name);
  assert.ok(type?.kind === "message");
  return type;
}

const shop = `syntax = "proto3";

package shop.v1;

import "google/protobuf/timestamp.proto";

// What somebody bought.
message Order {
  uint32 id = 1;
  OrderStatus order_status = 2; // open at first
  google.protobuf.Timestamp created_at = 3;
  repeated Line lines = 4;
  map<string, double> prices = 5;
  optional string note = 6;
  oneof payment {
    string card = 7;
    Line voucher = 8;
  }

  message Line {
    string sku = 1;
  }
}

enum OrderStatus {
  ORDER_STATUS_UNSPECIFIED = 0;
  ORDER_STATUS_PAID = 1;
}

service Orders {
  // Finds one
  // by its id.
  rpc Find(Order) returns (stream Order) {
    option idempotency_level = NO_SIDE_EFFECTS;
  }
}
`;

test("fields refer to their types, and say how they are written", () => {
  const proto = parseProto(shop);
  const order = messageOf(proto, "shop.v1.Order");
  const rows = order.fields.map(({ name, jsonName, type, cardinality, presence, oneof }) => {
    return [name, jsonName, typeof type === "string" ? type : type.name, cardinality, presence, oneof];
  });
  assert.deepEqual(rows, [
    ["id", "id", "uint32", "one", "implicit", undefined],
    ["order_status", "orderStatus", "shop.v1.OrderStatus", "one", "implicit", undefined],
    ["created_at", "createdAt", "google.protobuf.Timestamp", "one", "explicit", undefined],
    ["lines", "lines", "shop.v1.Order.Line", "repeated", "implicit", undefined],
    ["prices", "prices", "double", "map", "implicit", undefined],
    ["note", "note", "string", "one", "explicit", undefined],
    ["card", "card", "string", "one", "explicit", "payment"],
    ["voucher", "voucher", "shop.v1.Order.Line", "one", "explicit", "payment"],
  ]);
  assert.equal(order.fields[3]?.type, proto.types.get("shop.v1.Order.Line"));
  const [find] = proto.services.get("shop.v1.Orders")?.methods ?? [];
  assert.equal(find?.request, order);
  assert.deepEqual([find?.requestStream, find?.responseStream, find?.idempotency], [false, true, "safe"]);
});

test("a comment belongs to what stands below it, or before it on the line", () => {
  const proto = parseProto(shop);
  const order = messageOf(proto, "shop.v1.Order");
  assert.deepEqual(
    [order.doc, order.fields[0]?.doc, order.fields[1]?.doc],
    ["What somebody bought.", "", "open at first"],
  );
  assert.equal(proto.services.get("shop.v1.Orders")?.methods[0]?.doc, "Finds one\nby its id.");
  const text = `// License\n\n/*\n * A message\n *   of two lines.\n */\nmessage A { // about A
    /* before */ string a = 1; /* behind a */
    // above b

    string b = 2;
    // first
    /* second */
    string c = 3;
  }`;
  const a = messageOf(parseProto(text), "A");
  assert.equal(a.doc, "A message\n  of two lines.");
  assert.deepEqual(
    a.fields.map((field) => field.doc),
    ["before", "", "second"],
  );
});

test("files are read as people and programs save them", () => {
  const expected = JSON.stringify(parseProto(shop).files[0]?.types.map(shapeOf));
  const forms = {
    "byte order mark": `\uFEFF${shop}`,
    CRLF: shop.replaceAll("\n", "\r\n"),
    CR: shop.replaceAll("\n", "\r"),
    tabs: shop.replaceAll("  ", "\t"),
    "no end of line at the end": shop.trimEnd(),
    "spaces at the ends of lines": shop.replaceAll("\n", "  \n"),
    "no-break spaces": shop.replaceAll("  ", "\u00A0\u00A0"),
  };
  for (const [name, text] of Object.entries(forms)) {
    assert.equal(JSON.stringify(parseProto(text).files[0]?.types.map(shapeOf)), expected, name);
  }
});

/** All but the offsets. */
function shapeOf(type: ProtoMessage | ProtoEnum): unknown {
  const members = type.kind === "enum" ? type.values : type.fields;
  return [type.name, type.doc, members.map(({ name, number, doc }) => [name, number, doc])];
}

const refused: readonly [what: string, text: string, message: string][] = [
  [
    "a missing semicolon",
    "message A {\n  string a = 1\n  int32 b = 2;\n}",
    'line 2, column 15: expected ";" before "int32"',
  ],
  ["a missing number", "message A { string a; }", "line 1, column 21: field a needs a number, such as a = 1;"],
  ["a missing brace", "message A {\n  string a = 1;\n", 'line 3, column 1: unexpected end of file: expected "}"'],
  ["an unknown type", "message A { Strin a = 1; }", "line 1, column 13: unknown type Strin"],
  ["a type of another package", "package a; message B {} message C { b.B x = 1; }", "unknown type b.B"],
  [
    "a word that begins nothing",
    "massage A {}",
    'line 1, column 1: expected message, enum, service, extend, import, option or package, got "massage"',
  ],
  ["a number twice", "message A { string a = 1; string b = 1; }", "b = 1: this number is already used by field a"],
  ["a name twice", "message A { string a = 1; string a = 2; }", "A.a is already declared"],
  ["a reserved number", "message A { reserved 1 to 3; string a = 2; }", "a = 2: this number is reserved"],
  ["a reserved name", 'message A { reserved "a"; string a = 2; }', "the name a is reserved"],
  [
    "number 0",
    "message A { string a = 0; }",
    "field a cannot have the number 0: expected 1 to 18999, or 20000 to 536870911",
  ],
  ["a number of Protobuf's own", "message A { string a = 19000; }", "field a cannot have the number 19000"],
  ["a negative number", "message A { string a = -1; }", "field a cannot have the number -1"],
  ["a number that is none", "message A { string a = 1x; }", '"1x…" is not a valid number'],
  [
    "an enum without zero",
    'syntax = "proto3"; enum A { B = 1; }',
    "the first value of A must be 0, the default for an absent field",
  ],
  ["an empty enum", "enum A {}", "A has no value"],
  [
    "a value twice",
    "enum A { B = 0; C = 0; }",
    "C = 0: this number is already used by value B. If that is intended, add option allow_alias = true;",
  ],
  ["a map's odd key", "message A { map<double, A> a = 1; }", "map keys must be integers, bool or string, not double"],
  ["a repeated map", "message A { repeated map<int32, A> a = 1; }", "a map cannot be repeated"],
  [
    "a map in a oneof",
    "message A { oneof b { map<int32, A> a = 1; } }",
    "a oneof cannot contain a map: wrap the map in a message",
  ],
  [
    "required in proto3",
    'syntax = "proto3"; message A { required int32 a = 1; }',
    "line 1, column 32: proto3 has no required fields",
  ],
  [
    "labels in editions",
    'edition = "2023"; message A { optional int32 a = 1; }',
    'editions have no "optional": write [features.field_presence = EXPLICIT]',
  ],
  [
    "a misspelt feature",
    'edition = "2023"; option features.enum_type = CLOSE; enum E { A = 0; }',
    "features.enum_type cannot be CLOSE: expected OPEN or CLOSED",
  ],
  [
    "a closed enum without presence",
    'edition = "2023"; enum E { option features.enum_type = CLOSED; A = 0; } ' +
      "message M { E a = 1 [features.field_presence = IMPLICIT]; }",
    "a cannot be E: a field with implicit presence needs an open enum",
  ],
  [
    "a map of an enum without zero",
    "enum E { A = 1; } message M { map<string, E> a = 1; }",
    "a cannot be a map with values of E: the first value of that enum must be 0",
  ],
  ["a default in proto3", 'syntax = "proto3"; message A { int32 a = 1 [default = 5]; }', "a cannot have a default"],
  [
    "a default of another type",
    "message A { optional int32 a = 1 [default = 3000000000]; }",
    "a has a default that is not a valid int32",
  ],
  ["an unknown syntax", 'syntax = "proto4";', 'syntax "proto4" is unknown: expected proto2 or proto3'],
  ["a late syntax", 'package a; syntax = "proto3";', '"syntax" must be the first statement'],
  [
    "an enum as a request",
    "enum A { B = 0; } service S { rpc M(A) returns (A); }",
    "request and response types must be messages, but A is an enum",
  ],
  ["a declaration twice", "message A {} enum A { B = 0; }", "A is already declared"],
  ["an open text", 'syntax = "proto3;\nmessage A {}', "line 1, column 10: unterminated string literal"],
  ["an open comment", "message A {} /* and so on", "unterminated comment"],
  ["typographic quotes", "syntax = “proto3”;", '“ is a typographic quote: use " instead'],
  ["an invisible character", "message\u200B A {}", "an invisible character (U+200B) is not allowed here"],
  ["text in UTF-16", "s\0y\0n\0t\0a\0x\0", "an invisible character (U+0000) is not allowed here"],
  ["deep messages", "message A { ".repeat(40), "messages are nested more than 32 deep"],
];

for (const [what, text, message] of refused) {
  test(`${what} is refused, and the message names the cause`, () => {
    assert.throws(
      () => parseProto(text),
      (error: unknown) => {
        assert.ok(error instanceof SyntaxError);
        assert.ok(error.message.includes(message), error.message);
        assert.match(error.message, /^line \d+, column \d+: /);
        return true;
      },
    );
  });
}

/** Files that protoc refuses, without their first line, and a part of the message. */
const refusedByRule: readonly [text: string, message: string][] = [
  ["enum A { NONE = 0; } enum B { NONE = 0; }", "NONE is already declared. Enum values are siblings of their enum"],
  ["enum A { Foo = 0; } message Foo {}", "Foo is already declared. Enum values are siblings of their enum"],
  ["message A {} service A {}", "A is already declared"],
  ["message A {} service S { rpc M(A) returns (A); rpc M(A) returns (A); }", "S.M is already declared"],
  ["message A { string B = 1; message B {} }", "A.B is already declared"],
  ["message A { map<string, A> b_c = 1; message BCEntry {} }", "A.BCEntry is already declared"],
  ["message A { string b_c = 1; string bC = 2; }", "bC and b_c of A have the same JSON name bC"],
  ["message A { oneof b {} }", "the oneof b has no field"],
  ["message A { reserved 1 to 3, 2; }", "2 to 2 overlaps 1 to 3"],
  ["message A { reserved 0; }", "expected numbers from 1 to 536870911"],
  ['message A { reserved "a", "a"; }', "the name a is reserved twice"],
  ["message A { reserved a; }", 'proto3 requires reserved names in quotes: "a"'],
  ["message A { extensions 1 to 5; }", "proto3 has no extension ranges"],
  ["message A { repeated group B = 1 {} }", "only proto2 has groups"],
  [
    "message A { repeated string a = 1 [packed = true]; }",
    "a cannot be packed: only repeated numeric, bool and enum fields can",
  ],
  ["message A { optional int32 a = 1 [default = 5]; }", "a cannot have a default: proto3 has no explicit defaults"],
  ['import "two.proto"; message A { Two a = 1; }', "a cannot be Two: proto3 cannot use a closed (proto2) enum"],
  ['import "two.proto"; import "two.proto";', '"two.proto" is already imported'],
  ['import "two.proto"; extend Open { int32 a = 9; }', "Open does not declare 9 as an extension number"],
  ["enum A { B = 0; C = 2147483648; }", "value C cannot have the number 2147483648"],
  ["enum A { option allow_alias = true; B = 0; }", "A sets allow_alias, but no two values share a number"],
  ["enum Kind { KIND_A = 0; A = 1; }", "A conflicts with KIND_A once the enum's name prefix is removed"],
  ['option java_package = "a\\q";', "\\q is not a valid escape sequence: for a backslash, write \\\\"],
];

test("what breaks a rule of protoc is refused at its place", () => {
  const imports = { "two.proto": 'syntax = "proto2"; enum Two { TWO = 2; } message Open { extensions 1 to 5; }' };
  for (const [text, message] of refusedByRule) {
    assert.throws(
      () => parseProto(`syntax = "proto3";\n${text}`, imports),
      (error: Error) =>
        error instanceof SyntaxError && error.message.startsWith("line 2, ") && error.message.includes(message),
      text,
    );
  }
});

test("names that only look alike are read", () => {
  const proto = parseProto(`syntax = "proto3";
    message A { oneof A { string b = 1; } string foo_bar = 2; string FooBar = 3; enum Kind { NONE = 0; } }
    enum Kind { NONE = 0; FOO_BAR = 1; FooBar = 2; KIND_ = 3; reserved -2 to -1, 9 to max; }`);
  assert.equal(proto.types.size, 3);
});

test("whatever is wrong in a file, the error has a place in it", async () => {
  const words = shop.split(/(?<=\W)|\b/);
  const change = fc.record({
    at: fc.nat(words.length - 1),
    text: fc.oneof(fc.constant(""), fc.constantFrom(...words), fc.string({ maxLength: 3 })),
  });
  const changed = fc.array(change, { minLength: 1, maxLength: 4 }).map((changes) => {
    const copy = [...words];
    for (const { at, text } of changes) copy[at] = text;
    return copy.join("");
  });
  await fc.assert(
    fc.property(changed, (text) => {
      try {
        parseProto(text);
      } catch (error) {
        assert.ok(error instanceof SyntaxError, String((error as Error).stack));
        assert.match(error.message, /^line \d+, column \d+: /);
      }
    }),
    { seed: 1, numRuns: 3000 },
  );
});

test("errors in imports name the file", () => {
  const imports = { "b.proto": "message B {\n  string 1 = a;\n}" };
  assert.throws(() => parseProto('import "b.proto";', imports), { message: /^b\.proto:2:10: expected a name/ });
  assert.throws(() => parseFiles("a.proto", "message", () => undefined), { message: /^a\.proto:1:8: / });
});

test("types are found in files that are imported, and in those that these import publicly", () => {
  const imports = {
    "b.proto": 'package b; import public "c.proto"; import "d.proto"; message B { D d = 1; }',
    "c.proto": "package b.c; message C {}",
    "d.proto": "package b; message D {}",
  };
  const proto = parseProto('package b.a; import "b.proto"; message A { B b = 1; c.C c = 2; .b.c.C d = 3; }', imports);
  assert.deepEqual(
    proto.files.map((file) => file.path),
    ["", "b.proto", "c.proto", "d.proto"],
  );
  assert.throws(() => parseProto('package b.a; import "b.proto"; message A { D d = 1; }', imports), {
    message: /unknown type D\. b\.D is in "d\.proto", which this file does not import/,
  });
});

test("a missing import is an error only if something of it is used", () => {
  const text = 'import "google/api/annotations.proto"; message A { option (google.api.http) = { get: "/" }; ';
  assert.equal(parseProto(`${text}}`).types.size, 1);
  assert.throws(() => parseProto(`${text} google.api.Http a = 1; }`), {
    message: /unknown type google\.api\.Http\. "google\/api\/annotations\.proto" was not found/,
  });
});

test("files that import each other are read once each", () => {
  const proto = parseProto('import "a.proto"; message M { A a = 1; }', {
    "a.proto": 'import "b.proto"; message A { B b = 1; }',
    "b.proto": 'import "a.proto"; message B { A a = 1; }',
  });
  assert.equal(proto.files.length, 3);
});

test("too much text is refused before it is read", () => {
  const text = `message A {} ${" ".repeat(2 ** 25)}`;
  assert.throws(() => parseProto(text), { name: "RangeError", message: /more than 33554432 characters/ });
});

test("what is no text is refused", () => {
  assert.throws(() => parseProto(new Uint8Array() as never), {
    name: "TypeError",
    message: /takes the text of a \.proto/,
  });
});

test("long files take no longer for each line than short ones", () => {
  const fields = Array.from(
    { length: 20_000 },
    (_, i) => `  // Field ${i}\n  string f${i} = ${i < 18_000 ? i + 1 : i + 10_000};\n`,
  );
  const many = Array.from({ length: 20_000 }, (_, i) => `message M${i} { M${(i * 7) % 20_000} m = 1; }\n`);
  const proto = parseProto(`message A {\n${fields.join("")}}\n${many.join("")}// ${"/* ".repeat(100_000)}`);
  assert.equal(proto.types.size, 20_001);
});
