import assert from "node:assert/strict";
import { test } from "node:test";
import { any, array, optional, Reader, Simple, string, struct, Tagged } from "@pipit/codec";
import { cborCopy } from "@pipit/codec/internal";
import * as fc from "fast-check";
import * as z from "zod";
import { service, unary } from "./contract.ts";
import { asReceived, decodeMessageBytes, encodeMessage, type MessagePart } from "./message-bytes.ts";
import { decodeMessage, typesOf } from "./message-type.ts";

const { loose, typed } = service("test.Copies", {
  loose: unary(any, any),
  typed: unary(any, struct({ name: string })),
}).methods;
const viaCodec = (value: unknown): unknown => any.decode(any.encode(value));

test("a plain copy equals what the codec delivers", async () => {
  const key = fc.oneof({ weight: 9, arbitrary: fc.stringMatching(/^[a-c]{1,3}$/) }, fc.string());
  const values = [
    fc.double(),
    fc.maxSafeInteger(),
    fc.boolean(),
    fc.date({ noInvalidDate: true }),
    fc.string({ unit: fc.constantFrom("a", "é", "字", "\ud83d", "\ude00") }),
    fc.constantFrom(null, undefined, -0, 2 ** 53, 2 ** 64, 1n, Uint8Array.of(1), new Set([1])),
  ];
  let copied = 0;
  const check = (value: unknown): void => {
    if (cborCopy(value) !== undefined) copied++;
    assert.deepEqual(asReceived(loose, "response", value), viaCodec(value));
  };
  const anything = fc.anything({ key, values, maxKeys: 3, withNullPrototype: true, withSparseArray: true });
  await fc.assert(fc.property(anything, check), { seed: 1, numRuns: 3000 });
  assert.ok(copied > 1000, `only ${copied} values took the fast path`);
});

test("a plain copy shares no object with the original", () => {
  const value = { list: [{ at: new Date(5) }], missing: undefined };
  const copy = cborCopy(value) as typeof value;
  assert.deepEqual(copy, value);
  assert.notEqual(copy.list, value.list);
  assert.notEqual(copy.list[0], value.list[0]);
  assert.notEqual(copy.list[0]?.at, value.list[0]?.at);
});

test("an instance is copied as its own fields, unless CBOR has a form for its class", () => {
  const row = Object.assign(Object.create({ inherited: 1 }) as object, { name: "Ada" });
  assert.deepEqual(cborCopy(row), viaCodec(row));
  for (const value of [new Simple(5), new Tagged(99, 1), Object.create({ toJSON: () => 1 }), new Error("x")])
    assert.equal(cborCopy(value), undefined);
});

test("values that the codec changes or rejects are left to it", () => {
  const special = [JSON.parse('{"__proto__":{"a":1}}'), { constructor: 1 }, { 4000: 1 }, { a: { toJSON: () => 1 } }];
  special.push(Object.assign(new Date(5), { getTime: () => 5000 }));
  for (const value of special) {
    assert.equal(cborCopy(value), undefined);
    assert.deepEqual(asReceived(loose, "response", value), viaCodec(value));
  }
  const cycle: Record<string, unknown> = {};
  cycle["first"] = cycle["second"] = cycle;
  for (const value of [cycle, { at: new Date(Number.NaN) }, [() => 1], { a: Symbol("a") }, { "a\ud83d": 1 }]) {
    assert.throws(() => asReceived(loose, "response", value), { code: "invalid_argument" });
  }
});

test("a getter that throws is reported with its path", () => {
  const row = {
    get owner() {
      throw new Error("not loaded");
    },
  };
  assert.throws(() => asReceived(loose, "response", { row }), /\$\.row\.owner/);
});

test("many references to one object are left to the codec, which limits their memory", () => {
  for (const shared of [Array.from({ length: 200 }, () => 1), { a: undefined, b: undefined }]) {
    assert.equal(cborCopy(Array.from({ length: 4000 }, () => shared)), undefined);
  }
});

test("a message with its own codec is encoded, which drops other fields", () => {
  assert.deepEqual(asReceived(typed, "response", { name: "Ada", secret: 1 }), { name: "Ada" });
});

test("a stored message opens although it exceeds the limit on the decoded size of a received one", () => {
  // Each row is charged 1 MB for this default. The rows share the text, so the test needs no such heap.
  const text = "x".repeat(2 ** 20);
  const Row = struct({ note: optional(struct({ text: string }), { default: () => ({ text }) }) });
  const rowsOf = (row: typeof Row) => service("test.Rows", { list: unary(any, array(row)) }).methods.list;
  const [list, withoutDefault] = [rowsOf(Row), rowsOf(struct({ note: optional(struct({ text: string })) }) as never)];
  const stored = encodeMessage(
    withoutDefault,
    "response",
    Array.from({ length: 5000 }, () => ({})),
  );
  const { response } = typesOf(list);
  assert.throws(() => decodeMessage(response.codec, response, new Reader(stored), "internal", "Reply"), {
    code: "resource_exhausted",
  });
  assert.equal((decodeMessageBytes(list, "response", stored) as unknown[]).length, 5000);
});

test("a reply or an error's data passes its validator, and a request is left to the server", () => {
  const At = z.codec(z.iso.datetime(), z.date(), { decode: (text) => new Date(text), encode: (at) => at.toJSON() });
  const { book } = service("test.Rooms", { book: unary(At, At, { errors: { taken: At } }) }).methods;
  const text = "2030-01-31T12:00:00.000Z";
  const passed = (part: MessagePart, value: unknown) =>
    decodeMessageBytes(book, part, encodeMessage(book, part, value));
  assert.deepEqual(passed("response", text), new Date(text));
  assert.deepEqual(passed({ error: "taken" }, text), new Date(text));
  assert.equal(passed("request", text), text);
  assert.throws(() => passed("response", "soon"), { code: "internal", message: /^Reply \$: Invalid ISO datetime/ });
  assert.throws(() => passed({ error: "taken" }, "soon"), { code: "internal", message: /^Error "taken" / });
});
