// packages/dubbo/peers/values.test.ts tests these rules against Java.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  any,
  array,
  date,
  i16,
  i32,
  i64,
  implicit,
  map,
  message,
  nullable,
  optional,
  Reader,
  record,
  set,
  string,
  struct,
  tuple,
  u32,
} from "@pipit/codec";
import { hessian } from "./hessian.ts";
import { MessageType } from "./message-type.ts";

const name = "org.acme.Plan";
const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");
const textClass = (className: string) => hessian(struct({ value: string }, { name: className }));

test("an omitted field is sent with its default, in an object and in a map", () => {
  const fields = { limit: optional(i32, { default: 10 }), tags: optional(array(string), { default: () => ["new"] }) };
  for (const options of [{ name }, {}]) {
    assert.deepEqual(hessian(any).decode(hessian(struct(fields, options)).encode({})), { limit: 10, tags: ["new"] });
  }
});

test("an implicit zero and a default outside its type are sent as null", () => {
  const Plan = hessian(struct({ max: optional(u32, { default: Infinity }), note: implicit(string) }, { name }));
  assert.deepEqual(hessian(any).decode(Plan.encode({})), { max: null, note: null });
  assert.deepEqual(Plan.decode(Plan.encode({})), { max: Infinity, note: "" });
});

test("a stored null still reads as the default", () => {
  const stored = Buffer.from("C\x0dorg.acme.Plan\x91\x05limit\x60N", "latin1");
  assert.deepEqual(hessian(struct({ limit: optional(i32, { default: 10 }) }, { name })).decode(stored), { limit: 10 });
});

test("a nullable field may have no default but null", () => {
  const stored = hessian(any).encode([{ limit: null }]);
  for (const value of [10, () => 10]) {
    const plans = hessian(array(struct({ limit: optional(nullable(i32), { default: value }) })));
    const refusal = { name: "TypeError", message: /"limit" is nullable and has a default.*Remove nullable/ };
    assert.throws(() => plans.decode(stored), refusal);
    assert.throws(() => plans.encode([]), refusal);
  }
  for (const limit of [optional(nullable(i32), { default: null }), implicit(nullable(i32))]) {
    assert.deepEqual(hessian(array(struct({ limit }))).decode(stored), [{ limit: null }]);
  }
});

test("a field of any type may have no default but null", () => {
  const Plan = hessian(struct({ extra: optional(any, { default: 10 }) }, { name }));
  assert.throws(() => Plan.encode({}), { name: "TypeError", message: /"extra" is of type any and has a default/ });
  const Open = hessian(struct({ extra: optional(any, { default: null }) }, { name }));
  assert.deepEqual(Open.decode(Open.encode({})), { extra: null });
});

test("null is a value of an optional field that allows it, except in a Java object, which has every field", () => {
  const fields = { note: optional(nullable(string)), extra: optional(any), age: optional(i32) };
  const Patch = hessian(struct(fields));
  const nulls = { note: null, extra: null, age: null };
  assert.deepEqual(Patch.decode(hessian(any).encode(nulls)), { note: null, extra: null });
  for (const patch of [{}, { note: null }, { extra: null }]) assert.deepEqual(Patch.decode(Patch.encode(patch)), patch);

  assert.deepEqual(Patch.decode(hessian(struct(fields, { name })).encode({})), {});
  assert.deepEqual(Patch.decode(hessian(any).encode({ class: name, ...nulls })), {}, "an object in a generic call");
});

test("an Instant is sent only from ISO 8601", () => {
  const Instant = textClass("java.time.Instant");
  for (const [value, sent] of [
    ["2024-03-04T10:00:01.5Z", "2024-03-04T10:00:01.500Z"],
    ["2024-03-04 10:00Z", "2024-03-04T10:00:00Z"],
    ["0001-03-04 10:00:00Z", "0001-03-04T10:00:00Z"],
    [new Date("+012024-02-29T00:00Z"), "+012024-02-29T00:00:00Z"],
  ]) {
    assert.equal(Instant.decode(Instant.encode({ value: value as string })).value, sent);
  }
  const days = ["3/4/2024 10:00Z", "3/4/2024Z", "4 Mar 2024 10:00Z", "2023-02-29T00:00Z", "+012023-02-29T00:00Z"];
  for (const value of [...days, "2024-03-04T25:00Z", "2024-03-04T10:00.5Z", "2024-03-04T10:00"]) {
    assert.throws(() => Instant.encode({ value }), { code: "range", path: "$.value" }, value);
  }
});

test("text that Java cannot construct its class from is refused", () => {
  for (const [className, valid, invalid] of [
    [
      "java.math.BigDecimal",
      ["-12.50", ".5", "5.", "1E+3", "１２"],
      ["12,50", "", ".", "1e", " 1", "NaN", "1e9999999999"],
    ],
    ["java.time.MonthDay", ["--02-29"], ["--02-30", "--04-31"]],
    ["java.time.ZoneOffset", ["-18:00"], ["+18:01"]],
  ] as const) {
    const codec = textClass(className);
    for (const value of valid) assert.deepEqual(codec.decode(codec.encode({ value })), { value });
    for (const value of invalid) assert.throws(() => codec.encode({ value }), { code: "range" }, value);
  }
});

test("maps, records and sets are sent with a class that keeps their order", () => {
  const entries = Object.entries({ zeta: 9, mid: 5 });
  assert.match(latin1(hessian(map(string, i32)).encode(new Map(entries))), /^M.java\.util\.LinkedHashMap/);
  assert.match(latin1(hessian(tuple([record(i32)])).encode([{ zeta: 9, mid: 5 }])), /LinkedHashMap/);
  assert.match(latin1(hessian(set(string)).encode(new Set(["zeta", "mid"]))), /LinkedHashSet/);
  for (const value of [new Map(entries), { zeta: 9, mid: 5 }, new Set(["zeta", "mid"])]) {
    assert.match(latin1(hessian(any).encode(value)), /LinkedHash/);
  }
});

test("a map in a field has no class if Java may have to convert its entries", () => {
  // The field's name, the object's tag if it has a class, and the tag of a typed map.
  const hasClass = (codec: Parameters<typeof hessian>[0], all: unknown): boolean =>
    /all\x60?M/.test(latin1(hessian(codec).encode({ all })));
  assert.equal(hasClass(struct({ all: record(string) }), { zeta: "Zoe", mid: "Max" }), true);
  assert.equal(hasClass(struct({ all: record(i64) }), { zeta: 9n, mid: 5n }), true);
  assert.equal(hasClass(struct({ all: record(i32) }), { zeta: 9, mid: 5 }), false);
  assert.equal(hasClass(struct({ all: record(string) }), { z: "Zoe", m: "Max" }), false);
  assert.equal(hasClass(any, new Map(["Zoe", "Max"].entries())), false);
  assert.equal(hasClass(message({ all: record(nullable(i32)) }, { name }), { zeta: 9, mid: 5 }), true);
  assert.equal(hasClass(message({ all: record(nullable(i16)) }, { name }), { zeta: 9, mid: 5 }), false);
});

test("a generated type writes a received HashMap back as one", () => {
  const Plan = hessian(message({ all: record(string) }, { name }));
  const sent = "C\x0dorg.acme.Plan\x91\x03all\x60H\x04zeta\x03Zoe\x03mid\x03MaxZ";
  assert.equal(latin1(Plan.encode(Plan.decode(Buffer.from(sent, "latin1")))), sent);
});

/** A list of one value and two back-references to it. */
const thrice = (bytes: Uint8Array): Uint8Array => Uint8Array.of(0x7b, ...bytes, 0x51, 0x91, 0x51, 0x91);

test("each reference to a value class gets its own object", () => {
  const Decimal = struct({ value: string }, { name: "java.math.BigDecimal" });
  const zeros = thrice(hessian(Decimal).encode({ value: "0" }));
  const untyped = new MessageType(array(any), true).format.decodeFrom(new Reader(zeros)) as unknown[];
  for (const read of [
    hessian(array(Decimal)).decode(zeros),
    hessian(array(nullable(Decimal))).decode(zeros),
    untyped,
  ]) {
    assert.equal(new Set(read).size, 3);
    assert.equal(JSON.stringify(read), JSON.stringify([{ value: "0" }, { value: "0" }, { value: "0" }]));
  }

  const Timestamp = struct({ value: date }, { name: "java.sql.Timestamp" });
  const times = thrice(hessian(Timestamp).encode({ value: new Date(5) }));
  const wrapped = hessian(array(Timestamp)).decode(times);
  for (const dates of [hessian(array(date)).decode(times), wrapped.map(({ value }) => value)]) {
    assert.equal(new Set(dates).size, 3);
    assert.deepEqual(dates, [new Date(5), new Date(5), new Date(5)]);
  }
});

test("references to any other object share it", () => {
  const Plan = struct({ value: string }, { name });
  assert.equal(new Set(hessian(array(Plan)).decode(thrice(hessian(Plan).encode({ value: "0" })))).size, 1);
});
