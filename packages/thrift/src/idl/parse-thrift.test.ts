import assert from "node:assert/strict";
import { test } from "node:test";
import { describeType } from "./describe-type.ts";
import type { ThriftEnum, ThriftFile, ThriftStruct } from "./model.ts";
import { parseThrift } from "./parse-thrift.ts";
import { readThrift } from "./read-thrift.ts";

function parse(text: string, includes?: Record<string, string>): ThriftFile {
  return parseThrift(text, includes).files[0] as ThriftFile;
}

/** The fields of the first type: `1 required i32 a`. */
function fieldsOf(text: string, includes?: Record<string, string>): string[] {
  const { fields } = parse(text, includes).types[0] as ThriftStruct;
  return fields.map(({ id, requiredness, type, name }) => `${id} ${requiredness} ${describeType(type)} ${name}`);
}

test("files are read as editors save them and people write them", () => {
  const text = "/* head */\nstruct A {\n  # a field\n  1: i32 a;\n  2: optional string b, 3: bool c // last\n}";
  const wanted = ["1 default i32 a", "2 optional string b", "3 default bool c"];
  for (const form of [
    text,
    `\uFEFF${text}`,
    text.replaceAll("\n", "\r\n"),
    text.replaceAll("\n", "\r"),
    `${text}\n\n`,
  ]) {
    assert.deepEqual(fieldsOf(form), wanted);
    const { doc, fields } = parse(form).types[0] as ThriftStruct;
    assert.deepEqual([doc, ...fields.map((field) => field.doc)], ["head", "a field", "", "last"]);
  }
});

test("comments lose their frames", () => {
  const frames = ["/***** Money *****/", "/**\n * Money\n **/", "/* Money */", "# Money", "/** old */\n/** Money */"];
  for (const comment of frames) assert.equal(parse(`${comment}\nstruct A {}`).types[0]?.doc, "Money");
});

test("old and odd words mean what they mean to Thrift's compiler", () => {
  assert.deepEqual(fieldsOf('struct A { 1: byte a 2: slist b 3: list<i32> cpp_type "x" c 4: A & d }'), [
    "1 default i8 a",
    "2 default string b",
    "3 default list<i32> c",
    "4 default A d",
  ]);
  assert.deepEqual(
    fieldsOf(
      'struct A xsd_all { 1: map cpp_type "m" <i64 (js.type = "Long"), set<A>> (x) string xsd_optional (a="b", c) }',
    ),
    ["1 default map<i64, set<A>> string"],
  );
  const old =
    'java_package com.shop\ncpp_include "x.h"\nnamespace * shop; ' +
    'senum Color { "red", "green" } struct A { 1: Color c }';
  assert.deepEqual(
    parse(old).namespaces.map(({ language, name }) => `${language} ${name}`),
    ["java com.shop", "* shop"],
  );
  const [service] = parse("service S { async void a(), oneway void b(1: optional i32 c) }").services;
  assert.deepEqual(
    service?.functions.map(({ oneway, arguments: [first] }) => [oneway, first?.requiredness]),
    [
      [true, undefined],
      [true, "default"],
    ],
  );
});

test("fields without a number get those that Thrift's compiler gives them", () => {
  assert.deepEqual(fieldsOf("struct A { i32 a; 3: i32 b; i32 c; -3: i32 d; i32 e }"), [
    "-1 default i32 a",
    "3 default i32 b",
    "-2 default i32 c",
    "-3 default i32 d",
    "-4 default i32 e",
  ]);
});

test("names mean the same in every order, through typedefs and files", () => {
  const includes = {
    "base/money.thrift":
      'include "../units.thrift" typedef units.Unit Unit struct Money { 1: Unit unit 2: i64 n = units.ONE }',
    "units.thrift": "enum Unit { CENT = 1, EURO = 100 } const i64 ONE = Unit.CENT",
  };
  const text =
    'include "base/money.thrift" struct A { 1: Bs b 2: money.Unit u = money.Unit.EURO } ' +
    'typedef list<B> Bs struct B { 1: A a 2: money.Money m = {"n": 7} }';
  const file = parse(text, includes);
  const [a, b] = file.types as [ThriftStruct, ThriftStruct];
  assert.deepEqual(
    a.fields.map(({ type }) => describeType(type)),
    ["list<B>", "Unit"],
  );
  assert.equal(a.fields[1]?.default, 100);
  assert.equal(b.fields[0]?.type, a);
  assert.deepEqual(b.fields[1]?.default, new Map([["n", 7n]]));
});

test("values are those of their types", () => {
  const cases: readonly [type: string, value: string, wanted: unknown][] = [
    ["bool", "true", true],
    ["bool", "0", false],
    ["i32", "-0x10", -16],
    ["i64", "9223372036854775807", 9223372036854775807n],
    ["double", "1", 1],
    ["double", "-.5e-3", -0.0005],
    ["string", `'a"\\t\\\\'`, 'a"\t\\'],
    ["binary", '"ä"', new TextEncoder().encode("ä")],
    ["uuid", '"7D444840-9dc0-11d1-b245-5ffdce74fad2"', "7d444840-9dc0-11d1-b245-5ffdce74fad2"],
    ["uuid", '"{7D444840-9dc0-11d1-b245-5ffdce74fad2}"', "7d444840-9dc0-11d1-b245-5ffdce74fad2"],
    ["list<i8>", "[1, 2; 3 4]", [1, 2, 3, 4]],
    ["set<i8>", "{}", []],
    [
      "map<string, list<bool>>",
      '{"a": [1], "b": []}',
      new Map([
        ["a", [true]],
        ["b", []],
      ]),
    ],
    ["E", "B", 3],
    ["E", "E.A", 2],
    ["E", "Other.A", 2],
    ["E", "3", 3],
    ["i64", "E.B", 3n],
    ["S", '{"e": E.A}', new Map([["e", 2]])],
    ["double", "OTHER", 5],
  ];
  for (const [type, value, wanted] of cases) {
    const { constants } = parse(
      `const i32 OTHER = 5 enum E { A = 2, B } struct S { 1: E e } const ${type} X = ${value}`,
    );
    assert.deepEqual(constants[1]?.value, wanted, `${type} ${value}`);
  }
});

test("numbers of removed members are known by their comments", () => {
  const file = parse(
    "struct A {\n  1: i32 a\n  // 2: string b\n  // The third\n  3: i32 c\n} " +
      "enum E {\n  A = 1, // B = 2\n  /* C = 7 */\n}",
  );
  const [struct, numbers] = file.types as [ThriftStruct, ThriftEnum];
  assert.deepEqual([struct.removedNumbers, numbers.removedNumbers], [[2], [2, 7]]);
  assert.equal(struct.fields[1]?.doc, "The third");
});

test("a mistake is named with its place", () => {
  const cases: readonly [text: string, message: string][] = [
    ["struct A {\n  1: i32\n}", 'line 3, column 1: expected a name for the field, got "}"'],
    ["struct A {\n  1: i32 a", 'line 2, column 11: unexpected end of file: expected "}"'],
    ["struct A { 1: i32 a 1: i32 b }", "line 1, column 21: b has the same field id 1 as a"],
    ["struct A { 1: i32 a 2: i32 a }", "line 1, column 21: duplicate field a"],
    ["struct A { 40000: i32 a }", "line 1, column 12: invalid field id 40000: expected 1 to 32767"],
    [
      "struct A { -5: i32 a }",
      "line 1, column 12: Thrift's compiler ignores field id -5 and assigns -1: use that id or a positive one",
    ],
    ["struct A {} union A {}", "line 1, column 13: duplicate type A"],
    ["struct A { 1: Foo a }", "line 1, column 15: unknown type Foo"],
    [
      'include "b.thrift" struct A { 1: b.Foo a }',
      "line 1, column 34: cannot resolve b.Foo: the included file b.thrift was not found. Add its folder with -I",
    ],
    ["struct A {} namespace js a", 'line 1, column 13: "namespace" must come before all declarations'],
    [
      "message A {}",
      'line 1, column 1: expected struct, union, exception, enum, typedef, const or service, got "message"',
    ],
    ["enum A { B C B }", "line 1, column 14: duplicate value B in enum A"],
    ["enum A { B = 2147483647 C }", "line 1, column 27: invalid enum value 2147483648: expected a 32-bit integer"],
    ["const i32 A = 1.5", "line 1, column 15: this value is not a valid i32"],
    ["const string A = 'a", "line 1, column 18: unterminated string literal"],
    ["const string A = '\\x41'", "line 1, column 18: \\x is not a valid escape sequence: for a backslash, write \\\\"],
    ["const i32 A = B const i32 B = A", "line 1, column 15: the constant B refers to itself"],
    ["typedef A B typedef B A", "line 1, column 9: the typedef A refers to itself"],
    ["service A extends B {} service B extends A {}", "line 1, column 1: the service A extends itself"],
    [
      "struct E {} service S { void a() throws (1: E e) }",
      "line 1, column 42: e cannot be thrown: its type is not an exception",
    ],
    [
      "exception E {} service S { oneway void a() throws (1: E e) }",
      "line 1, column 44: a is oneway, so it cannot declare exceptions",
    ],
    ["struct A { 1: void a }", "line 1, column 15: unknown type void"],
  ];
  for (const [text, message] of cases) assert.throws(() => parse(text), { name: "SyntaxError", message }, text);
});

test("files that include each other are refused with their path", () => {
  const files: Record<string, string> = {
    "api/a.thrift": 'include "b.thrift"',
    "api/b.thrift": "struct B {}",
    "api/c.thrift": 'include "lib/d.thrift"',
    "lib/d.thrift": 'include "../api/c.thrift"',
  };
  const read = (path: string) => (files[path] === undefined ? undefined : new TextEncoder().encode(files[path]));
  assert.deepEqual(
    readThrift("api/a.thrift", read).files.map(({ path }) => path),
    ["api/a.thrift", "api/b.thrift"],
  );
  assert.throws(() => readThrift("api/c.thrift", read), {
    message: "lib/d.thrift:1:1: circular include: api/c.thrift → lib/d.thrift → api/c.thrift",
  });
  assert.throws(() => readThrift("x.thrift", read), { message: "There is no file x.thrift" });
});

test("a short file cannot stand for a huge one", () => {
  const doubled = (line: (i: number) => string) => Array.from({ length: 60 }, (_, i) => line(i)).join("\n");
  assert.throws(
    () => parse(`typedef i32 T0\n${doubled((i) => `typedef map<T${i}, T${i}> T${i + 1}`)}`),
    /this type expands to more than 100 nested types/,
  );
  assert.throws(
    () =>
      parse(
        `struct S { 1: list<S> s }\nconst S C0 = {}\n${doubled((i) => `const S C${i + 1} = {"s": [C${i}, C${i}]}`)}`,
      ),
    /constants expand to more than 100000 values/,
  );
  assert.throws(() => parse(`struct S { 1: ${"list<".repeat(1e5)}`), /types are nested more than 64 levels deep/);
  assert.throws(() => parse(`const i32 A = ${"[".repeat(1e5)}`), /values are nested more than 64 levels deep/);
});
