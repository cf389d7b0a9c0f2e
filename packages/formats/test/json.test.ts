import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@pipit/simulation";
import * as z from "zod";
import { round } from "../fuzz/json.ts";
import * as c from "@pipit/codec";
import { decodedSize, fromBase64, toBase64 } from "@pipit/codec/internal";
import { jsonCodec } from "../src/json/json-codec.ts";
import { sampleSize } from "../../../tooling/sample.ts";

const read = (source: unknown, text: string): unknown => jsonCodec(source).parse(text);
const write = (source: unknown, value: unknown): string => jsonCodec(source).stringify(value);

test("values of random schemas survive JSON, and damaged JSON gives a valid value or a CodecError", () => {
  for (let seed = 1; seed <= sampleSize(150); seed++) round(seededRandom(seed));
});

test("each type has the documented form", () => {
  const forms: [unknown, unknown, string][] = [
    [c.u64, 2n ** 64n - 1n, '"18446744073709551615"'],
    [c.int64String, "-5", '"-5"'],
    [c.array(c.f64), [1.5, Number.NaN, -Infinity], '[1.5,"NaN","-Infinity"]'],
    [c.bytes, new Uint8Array([251, 255]), '"+/8="'],
    [c.typedArray(Uint16Array), new Uint16Array([1, 2]), '"AQACAA=="'],
    [c.date, new Date(5), '"1970-01-01T00:00:00.005Z"'],
    [c.map(c.u8, c.bool), new Map([[1, true]]), "[[1,true]]"],
    [c.set(c.string), new Set(["a"]), '["a"]'],
    [c.union({ a: c.nullable(c.u8) }), { type: "a", value: null }, '{"type":"a","value":null}'],
    [c.array(c.openEnumeration({ a: 0 })), ["a", 7], '["a",7]'],
    [c.struct({ a: c.optional(c.u8) }), {}, "{}"],
    [undefined, { a: [1, null] }, '{"a":[1,null]}'],
    [undefined, undefined, ""],
  ];
  for (const [source, value, text] of forms) {
    assert.equal(write(source, value), text);
    assert.deepEqual(read(source, text), value);
  }
});

test("other spellings are read as the binary codec would decode them", () => {
  assert.equal(read(c.i64, "-7"), -7n);
  assert.equal(read(c.i8, "-0"), 0);
  assert.equal(read(c.f32, "0.1"), Math.fround(0.1));
  assert.equal(read(c.string, '\ufeff"\\ud800"'), "\ufffd");
  assert.deepEqual(read(c.bytes, '"-_8"'), new Uint8Array([251, 255]));
  assert.deepEqual(read(c.date, '"1970-01-01t01:00:00.0019+01:00"'), new Date(1));
  assert.deepEqual(read(c.array(c.openEnumeration({ a: 1, b: 1 })), '[1,"b"]'), ["a", "a"]);
  assert.deepEqual(read(c.struct({ a: c.implicit(c.u8) }), ""), { a: 0 });
  assert.equal(write(c.int64, 5), '"5"');
  assert.equal(write(c.timestamp, new Date(1500)), '{"seconds":"1","nanos":500000000}');
});

test("JSON of another version is read by defaults, aliases and fallbacks, and unknown fields are dropped", () => {
  const Order = c.struct(
    {
      title: c.string,
      tags: c.optional(c.array(c.string), { default: () => [] }),
      state: c.enumeration(["open", "other"], { fallback: "other" }),
      pay: c.union({ cash: c.u8 }, { fallback: { type: "cash", value: 0 } }),
    },
    { aliases: { title: ["name"] } },
  );
  const order = { title: "x", tags: [], state: "other", pay: { type: "cash", value: 0 } };
  assert.deepEqual(read(Order, '{"name":"x","state":"new","pay":{"type":"card"},"isAdmin":true}'), order);
  assert.equal(write(Order, { ...order, passwordHash: "secret" }), JSON.stringify(order));
  assert.throws(() => write(Order, { ...order, state: "new" }), { path: "$.state", code: "variant" });
  const Oneof = c.message({ pay: c.optional(c.union({ cash: c.u8 })) });
  assert.deepEqual(read(Oneof, '{"pay":{"type":"card","value":1}}'), {});
  assert.deepEqual(read(Oneof, '{"pay":{"type":"cash","value":1}}'), { pay: { type: "cash", value: 1 } });
});

test("invalid JSON is refused with the path and the cause", () => {
  const wrong: [c.AnyCodec, string, RegExp][] = [
    [c.u8, "256", /expected u8, got number 256/],
    [c.u32, '"1"', /expected u32, got string "1"/],
    [c.u64, "9007199254740993", /expected u64 as a string: a JSON number above 2\^53 loses digits/],
    [c.u64, '"-1"', /expected u64/],
    [c.i64, '"0x10"', /expected i64/],
    [c.f64, '"1"', /expected f64/],
    [c.string, "null", /expected string, got null/],
    [c.date, '"2030-02-30T00:00:00Z"', /expected a date such as/],
    [c.date, '"2030-01-01T00:00:00"', /expected a date such as/],
    [c.bytes, '"a b"', /expected bytes in base64/],
    [c.typedArray(Float32Array), '"AAA="', /expected Float32Array in base64/],
    [c.tuple([c.u8]), "[1,2]", /expected array of 1, got array of 2/],
    [c.struct({}), "[]", /expected object/],
    [c.record(c.u8), "[]", /expected record/],
    [c.enumeration(["a", "b"]), '"toString"', /expected one of "a","b", got string "toString"/],
    [c.union({ a: c.u8 }), '{"type":"__proto__"}', /expected type to be one of "a"/],
    [c.any, "1e999", /JSON cannot represent number Infinity/],
  ];
  for (const [codec, text, message] of wrong)
    assert.throws(() => read(c.struct({ list: c.array(codec) }), `{"list":[${text}]}`), { path: "$.list[0]", message });
  assert.throws(() => read(c.struct({ "a b": c.u8 }), "{}"), { code: "missing", path: '$["a b"]' });
  assert.throws(() => read(c.u8, "{"), { code: "malformed", message: /invalid JSON/ });
  assert.throws(() => jsonCodec(c.string).parse(new Uint8Array([34, 255, 34])), { code: "text" });
});

test("values that the binary codec refuses are refused", () => {
  const wrong: [c.AnyCodec, unknown][] = [
    [c.u64, 1],
    [c.u64, "1"],
    [c.f64, "NaN"],
    [c.date, new Date(Number.NaN)],
    [c.set(c.u8), [1]],
    [c.struct({ a: c.optional(c.u8) }), Promise.resolve()],
    [c.message({ name: c.implicit(c.string) }), { nmae: "x" }],
  ];
  for (const [codec, value] of wrong) {
    assert.throws(() => (codec as c.Codec<unknown>).encode(value), c.CodecError);
    assert.throws(() => write(codec, value), c.CodecError);
  }
});

test("without a schema, values that JSON would change are refused", () => {
  for (const source of [undefined, c.any, z.unknown()])
    for (const value of [1n, new Date(0), new Map(), new Set(), Buffer.alloc(1), Number.NaN, undefined, () => 1])
      assert.throws(() => write(source, { a: [value] }), { path: "$.a[0]", message: /JSON cannot represent/ });
  class Id {
    toJSON(): string {
      return "id";
    }
  }
  assert.equal(write(undefined, { id: new Id(), absent: undefined }), '{"id":"id"}');
});

test("validators run on decoding, and their exceptions are not wrapped", () => {
  const Trimmed = z.object({ name: z.string().trim().min(1) });
  for (const source of [Trimmed, c.checked(c.struct({ name: c.string }), Trimmed)]) {
    assert.deepEqual(read(source, '{"name":" a "}'), { name: "a" });
    assert.throws(() => read(source, '{"name":" "}'), { code: "invalid", path: "$.name" });
  }
  const secret = new Error("secret");
  const throwing = z.string().refine(() => assert.fail(secret));
  assert.throws(
    () => read(throwing, '"a"'),
    (error) => error === secret,
  );
});

test("__proto__ stays data, and inherited properties are not fields", () => {
  const text = '{"__proto__":{"isAdmin":true}}';
  const Inner = c.struct({ isAdmin: c.bool });
  for (const source of [undefined, c.record(Inner), c.struct({ ["__proto__"]: Inner })]) {
    const value = read(source, text) as object;
    assert.equal(Object.getPrototypeOf(value), Object.prototype);
    assert.equal(write(source, value), text);
  }
  assert.deepEqual(Object.keys(read(c.struct({ constructor: c.optional(c.string) }), text) as object), []);
});

test("nesting has the limit of the binary codec", () => {
  const List: c.Codec<unknown[]> = c.array(c.lazy(() => List));
  const nested = (depth: number): string => "[".repeat(depth) + "]".repeat(depth);
  for (const codec of [List, c.any] as c.Codec<unknown>[]) {
    assert.equal(write(codec, codec.decode(codec.encode(read(codec, nested(512))))), nested(512));
    assert.throws(() => codec.encode(JSON.parse(nested(513))), { code: "depth" });
    for (const depth of [513, 100_000]) assert.throws(() => read(codec, nested(depth)), { code: "depth" });
    const cycle: unknown[] = [];
    cycle.push(cycle);
    assert.throws(() => write(codec, cycle), { code: "depth" });
  }
});

test("the limit on the decoded size applies before JSON.parse allocates, and to what the walk adds", (t) => {
  t.after(() => (decodedSize.wordsLeft = Infinity));
  const limited = (source: unknown, text: string): unknown => ((decodedSize.wordsLeft = 10_000), read(source, text));
  const many = (item: string, count: number): string => `[${Array(count).fill(item).join()}]`;
  // The text is cut short, so JSON.parse would report "malformed".
  assert.throws(() => limited(c.struct({}), `{"ignored":${many("{}", 5000)}`), { code: "limit" });
  assert.throws(() => limited(c.array(c.bytes), many('""', 500)), { code: "limit" });
  assert.equal(limited(c.string, JSON.stringify('"[{:,'.repeat(10_000))), '"[{:,'.repeat(10_000));
});

test("base64 is the same without the base64 methods of Uint8Array, as in React Native", (t) => {
  const samples = [0, 1, 2, 3, 20_000].map((size) => seededRandom(size).bytes(size));
  const texts = samples.map((bytes) => [
    Buffer.from(bytes).toString("base64"),
    Buffer.from(bytes).toString("base64url"),
  ]);
  const check = (): void => {
    samples.forEach((bytes, i) => {
      assert.equal(toBase64(bytes), texts[i]?.[0]);
      for (const text of texts[i] ?? []) assert.deepEqual(fromBase64(text), new Uint8Array(bytes));
    });
    for (const text of ["A", "AA=", "A===", "=", "AA==AA", "é"]) assert.equal(fromBase64(text), undefined);
    // Decoders skip some of these characters, or take "Ł" for "A".
    for (const stray of [" ", "\n", "\0", "!", "é", "Ł", "=A", "    "])
      for (const valid of ["", "QQ", "QUI", "QUJD", "QQ==", "QUI=", "QUJD".repeat(40)])
        for (let at = 0; at <= valid.length; at++)
          for (const replaced of [0, 1]) {
            const text = valid.slice(0, at) + stray + valid.slice(at + replaced);
            assert.equal(fromBase64(text), undefined, JSON.stringify(text));
          }
  };
  check();
  t.mock.property(Uint8Array.prototype, "toBase64", undefined);
  t.mock.property(Uint8Array.prototype, "setFromBase64", undefined);
  check();
});

test("a date with more than nine fractional digits keeps its milliseconds, in JSON and in CBOR", () => {
  const text = "2030-01-01T01:00:00.001999999999+01:00";
  const date = new Date("2030-01-01T00:00:00.001Z");
  const fromCbor = c.any.decode(c.any.encode(new c.Tagged(0, text)));
  assert.deepEqual([read(c.date, `"${text}"`), fromCbor], [date, date]);
});
