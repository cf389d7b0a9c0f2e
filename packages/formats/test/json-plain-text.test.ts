import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { any, string, struct } from "@pipit/codec";
import { isoText } from "../src/json/iso-text.ts";
import { plainText, withFastStringify } from "../src/json/plain-text.ts";
import { containsAny, keepUndefined } from "@pipit/codec/internal";
import { jsonVariants, typedMark } from "../src/json/typed-json.ts";

/** The text of a value, or the message of the error. */
function outcome(stringify: (value: unknown) => string | string[], value: unknown): string {
  try {
    return [stringify(value)].flat().join("");
  } catch (error) {
    return `throws ${String(error)}`;
  }
}

function assertSameText(value: unknown): void {
  for (const variant of ["typed", "plain"] as const) {
    const [fast, general] = [withFastStringify(any, variant), jsonVariants(any)[variant]];
    assert.equal(
      outcome((message) => fast.stringify(message), value),
      outcome((message) => general.stringify(message), value),
    );
  }
}

test("the fast stringify writes the same text as the codec, for random values", async () => {
  const odd = fc.constantFrom("__proto__", "constructor", "toJSON", "$date", "7", "", "é\ud83d");
  const key = fc.oneof({ weight: 12, arbitrary: fc.stringMatching(/^[a-c]{1,3}$/) }, odd);
  const values = [
    fc.double(),
    fc.boolean(),
    fc.date(),
    fc.string({ unit: fc.constantFrom("a", "\x1e", "字", "\ud83d", '"') }),
    fc.constantFrom(null, undefined, -0, Number.NaN, 1n, Uint8Array.of(1), new Map([[1, 2]])),
  ];
  let withDates = 0;
  const check = (value: unknown): void => {
    assertSameText(value);
    if (plainText(value, true)?.includes('{"$date"') === true) withDates++;
  };
  const anything = fc.anything({ key, values, maxKeys: 3, withNullPrototype: true, withSparseArray: true });
  await fc.assert(fc.property(anything, check), { seed: 1, numRuns: 2000 });
  assert.ok(withDates > 100, `only ${withDates} values with dates took the fast path`);
});

test("the fast stringify obeys toJSON, and reports the same errors as the codec", () => {
  const at = new Date(5);
  const cycle: Record<string, unknown> = { at };
  cycle["self"] = cycle;
  const rows = [
    Object.defineProperty({ at, hash: "secret" }, "toJSON", { value: () => ({ at }) }),
    Object.assign([at, "secret"], { toJSON: () => "masked" }),
    Object.defineProperty({ at }, "hash", { value: "secret" }),
    Object.defineProperty({ at }, "lazy", { enumerable: true, get: () => assert.fail("not loaded") }),
    { at, [Symbol.toStringTag]: "Row" },
    { at: new Date(Number.NaN) },
    cycle,
  ];
  for (const row of rows) assertSameText({ row });
  assertSameText(keepUndefined({ at, note: undefined }));
});

/** Rows whose text has about 100,000 characters. */
const longList = (more: object = {}): object[] =>
  Array.from({ length: 1000 }, (_, id) => ({ id, name: "é字😀\ud83d".repeat(15), ...more }));

test("a long list is written in short parts, at any depth of objects", () => {
  for (const rows of [longList(), longList({ at: new Date(5) })]) {
    const messages = [
      rows,
      { items: rows, next: null },
      { absent: undefined, 'a"b': { first: rows, empty: {}, gone: undefined, second: rows }, 7: [1] },
      { ["__proto__"]: rows },
    ];
    for (const message of messages) {
      assertSameText(message);
      const parts = plainText(message, true);
      assert.ok(Array.isArray(parts));
      assert.ok(parts.every((part) => part.length < 16_384 && Buffer.from(part).toString() === part));
      assert.equal(parts[0] === typedMark, "at" in (rows[0] as object));
    }
  }
});

test("long lists in lists and in wide records, and lists of long items, keep their text", () => {
  const rows = longList();
  const record = Object.fromEntries(rows.map((row, id) => [`id${id}`, row]));
  for (const message of [[rows, rows], [{ rows }, 1], { ...record, rows }, ["x".repeat(70_000)], [...rows, 1n]])
    assertSameText(message);
});

test("a long list is read by index, as JSON.stringify reads it", () => {
  const rows = longList();
  const virtual = new Proxy([], { get: (_, key): unknown => Reflect.get(rows, key) });
  const withOwnSlice = Object.defineProperty(longList(), "slice", { value: () => [] });
  for (const list of [virtual, withOwnSlice])
    assert.ok([plainText(list, false)].flat().join("") === JSON.stringify(rows));
});

test("a text of up to 65,536 characters is one string", () => {
  for (const item of [1, "", "text", null, [], {}, { a: 1, b: undefined }, new Date(5)]) {
    const count = Math.floor((65_536 - 1) / (JSON.stringify(item).length + 1));
    assert.equal(typeof plainText(Array(count).fill(item), false), "string");
  }
});

test("the fast stringify does not change its argument", () => {
  const message = { rows: [{ at: new Date(5) }] };
  assert.equal(plainText(message, false), '{"rows":[{"at":"1970-01-01T00:00:00.005Z"}]}');
  assert.deepEqual(message, { rows: [{ at: new Date(5) }] });
});

test("isoText equals toISOString", async () => {
  const check = (date: Date): void => assert.equal(isoText(date.getTime()), date.toISOString());
  const nearby = fc.date({ min: new Date("1960-01-01"), max: new Date("+010100-01-01"), noInvalidDate: true });
  await fc.assert(fc.property(fc.oneof(nearby, fc.date({ noInvalidDate: true })), check), { seed: 1, numRuns: 2000 });
  for (const edge of ["1970-01-01", "2000-03-01", "2023-03-01", "2024-03-01", "2100-03-01", "+010000-01-01"]) {
    check(new Date(edge));
    check(new Date(Date.parse(edge) - 1));
  }
  assert.throws(() => isoText(Number.NaN), RangeError);
});

test("dates keep the format of a program that replaces toISOString", (t) => {
  const message = { at: new Date(0) };
  assertSameText(message);
  t.mock.method(Date.prototype, "toISOString", () => "local time");
  assert.equal(plainText(message, false), '{"at":"local time"}');
});

test("containsAny describes a message type only once", () => {
  let reads = 0;
  const type = new Proxy(struct({ name: string, extra: any }), {
    get(target, key): unknown {
      reads++;
      return Reflect.get(target, key);
    },
  });
  assert.equal(containsAny(type), true);
  assert.ok(reads > 0);
  reads = 0;
  assert.equal(containsAny(type), true);
  assert.equal(reads, 0);
  assert.equal(containsAny(struct({ name: string })), false);
});
