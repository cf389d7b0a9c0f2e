import assert from "node:assert/strict";
import { test } from "node:test";
import { parseThrift } from "@pipit/thrift";
import { importThrift } from "../../../src/idl/thrift/import-thrift.ts";

const others = `struct Line { 1: string sku 2: i32 n = 1 } struct Point { 1: i32 x 2: i32 y } union Choice { 1: Point point 2: string text }
  enum Status { STATUS_UNKNOWN = 0, STATUS_PAID = 5 } exception NotFoundException { 1: i64 id } exception Busy {}`;

function importText(text: string, optional = false): string {
  return importThrift(parseThrift(text), "shop.thrift", { optional });
}

/** The members of a struct with these fields. */
function members(fields: string, optional = false): string {
  const text = importText(`struct M { ${fields} } ${others}`, optional);
  return /export const M = struct\(\{\s*([^]*?),?\s*\}\);/.exec(text)?.[1] ?? text;
}

test("each type becomes what a person would have written", () => {
  const rows: readonly [field: string, member: string][] = [
    ["1: bool x", "x: bool"],
    ["1: byte x", "x: i8"],
    ["1: i64 x", "x: int"],
    ["1: binary x", "x: bytes"],
    ["1: required string user_name", "userName: string"],
    ["1: string userName 2: string user_name", "userName: string, user_name: string"],
    ["1: optional uuid x", "x: optional(uuid)"],
    ["1: list<set<i32>> x", "x: array(set(i32))"],
    ["1: map<string, Point> x", "x: record(Point)"],
    ["1: map<i32, Choice> x", "x: map(i32, Choice)"],
    ["1: optional M x", "get x() { return optional(M); }"],
    ["1: list<M> x", "get x() { return array(M); }"],
  ];
  for (const [field, member] of rows) assert.equal(members(field), member);
});

test("defaults of the file are those of the contract", () => {
  const rows: readonly [field: string, value: string][] = [
    ["i32 x = 5", "5"],
    ["optional i64 x = 5", "5"],
    ["double x = -.5", "-0.5"],
    ["bool x = 1", "true"],
    ['string x = "a\\"b"', '"a\\"b"'],
    ['binary x = "a"', "() => Uint8Array.of(97)"],
    ["list<i32> x = [1, 2]", "() => [1, 2]"],
    ["set<i32> x = [1]", "() => new Set([1])"],
    ['map<string, i32> x = {"a": 1, "__proto__": 2}', '() => ({ "a": 1, ["__proto__"]: 2 })'],
    ["Status x = Status.STATUS_PAID", '"paid"'],
    ["list<Status> x = [5]", '() => ["paid" as const]'],
    ["map<i32, i32> x = {1: 2}", "() => new Map([[1, 2]])"],
    ['Point x = {"x": 1, "y": 2}', "() => ({ x: 1, y: 2 })"],
    ['Line x = {"sku": "a"}', '() => ({ sku: "a", n: 1 })'],
    ['Choice x = {"text": "a"}', '() => ({ type: "text" as const, value: "a" })'],
  ];
  for (const [field, value] of rows) assert.ok(members(`1: ${field}`).includes(`, { default: ${value} })`), field);
  // A contract has no such number, and no object without what it demands.
  assert.equal(members("1: i64 x = 9223372036854775807"), "x: int");
  assert.equal(members('1: Point x = {"x": 1}'), "x: Point");
});

test("with --optional, callers may leave out what others take for zero", () => {
  const text = members("1: i32 a 2: required i32 b 3: set<i32> c 4: Point d", true);
  assert.equal(
    text.replaceAll(/\s+/g, " "),
    "a: optional(i32, { default: 0 }), b: i32, c: optional(set(i32), { default: () => new Set() }), d: Point",
  );
});

test("functions become methods, with their exceptions as declared errors", () => {
  const base = "service Base {\n/* is it there? */\nvoid ping() }";
  const rows: readonly [code: string, method: string][] = [
    ["void a()", "a: unary(struct({}), struct({}))"],
    ["oneway void a(1: string text)", "a: oneway(struct({ text: string }))"],
    ["Point get_it(1: Line request)", "getIt: unary(Line, Point)"],
    // The name could mean the argument or the field.
    ["i32 a(1: Point x)", "a: unary(struct({ x: Point }), i32)"],
    ["void then(1: i32 a, 2: i32 b)", "then_: unary(struct({ a: i32, b: i32 }), struct({}))"],
    [
      "void a() throws (1: NotFoundException e, 2: Busy why)",
      "a: unary(struct({}), struct({}), { errors: { notFound: NotFoundException, busy: Busy } })",
    ],
    [
      "void a() throws (1: Busy first, 2: Busy second)",
      "a: unary(struct({}), struct({}), { errors: { first: Busy, second: Busy } })",
    ],
  ];
  for (const [code, method] of rows) {
    const text = importText(`namespace js shop.v1 ${others} ${base} service Orders extends Base { ${code} }`);
    assert.ok(
      text.includes('export const Orders = service("shop.v1.Orders", {\n  /** is it there? */\n  ping: '),
      text,
    );
    assert.ok(
      text
        .replaceAll(/\s+/g, " ")
        .replaceAll(/([([]) | (?=\))|,(?= ?\))/g, "$1")
        .includes(method),
      text,
    );
  }
});

test("types with one name have different constants", () => {
  const includes = { "lib/base.thrift": "struct Order { 1: i32 id }" };
  const thrift = parseThrift(
    'include "lib/base.thrift" struct Order { 1: base.Order order } service Order {}',
    includes,
  );
  const text = importThrift(thrift, "shop.thrift", { optional: false });
  const constants = Array.from(text.matchAll(/export const (\w+)/g), ([, name]) => name);
  assert.deepEqual(constants, ["BaseOrder", "Order", "OrderService"]);
  assert.throws(() => importText("const i32 A = 1"), { message: "shop.thrift declares no services or types" });
});

test("functions whose names differ only in case and underscores become two methods", () => {
  const text = importText("service Counters { i32 get_count() string getCount() void then() }");
  assert.deepEqual(text.match(/\w+(?=: unary)/g), ["get_count", "getCount", "then_"]);
});
