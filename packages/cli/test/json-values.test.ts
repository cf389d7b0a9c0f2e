import assert from "node:assert/strict";
import { test } from "node:test";
import type { AnyCodec } from "@pipit/codec";
import { jsonCodec } from "@pipit/formats/internal";
import {
  any,
  array,
  bytes,
  type Codec,
  date,
  f64,
  isRpcError,
  lazy,
  map,
  nullable,
  optional,
  record,
  set,
  string,
  struct,
  tuple,
  typedArray,
  u32,
  u64,
  union,
} from "pipit";
import { fromJson, toJson } from "../src/messages/json-values.ts";

interface Tree {
  readonly size: bigint;
  readonly kids: readonly Tree[];
}
const Tree: Codec<Tree> = struct({ size: u64, kids: array(lazy(() => Tree)) });
const All = struct({
  tree: Tree,
  other: optional(Tree),
  at: date,
  blob: bytes,
  floats: typedArray(Float32Array),
  counts: map(string, u64),
  ids: set(u64),
  ratio: f64,
  pair: tuple([u64, string]),
  named: record(u64),
  shape: nullable(union({ circle: u64, none: u32 })),
  free: any,
});

test("a value is converted to the JSON that toJsonSchema describes, and back to the same value", () => {
  const value = {
    tree: { size: 1n, kids: [{ size: 18_446_744_073_709_551_615n, kids: [] }] },
    other: { size: 2n, kids: [] },
    at: new Date(5),
    blob: new Uint8Array([1, 2, 255]),
    floats: new Float32Array([1, -2]),
    counts: new Map([["a", 1n]]),
    ids: new Set([3n]),
    ratio: Number.NEGATIVE_INFINITY,
    pair: [4n, "x"] as const,
    named: Object.fromEntries([["__proto__", 5n]]),
    shape: { type: "circle", value: 6n } as const,
    free: { plain: [1, null] },
  };
  const json = toJson(All.decode(All.encode(value)));
  assert.equal(
    json,
    '{"tree":{"size":"1","kids":[{"size":"18446744073709551615","kids":[]}]},"other":{"size":"2","kids":[]},' +
      '"at":"1970-01-01T00:00:00.005Z","blob":"AQL/","floats":"AACAPwAAAMA=","counts":[["a","1"]],"ids":["3"],' +
      '"ratio":"-Infinity","pair":["4","x"],"named":{"__proto__":"5"},"shape":{"type":"circle","value":"6"},' +
      '"free":{"plain":[1,null]}}',
  );
  assert.equal(json, jsonCodec(All).stringify(value));
  const back = fromJson(All, JSON.parse(json)) as typeof value;
  assert.deepEqual(All.encode(back), All.encode(value));
});

test("invalid values are refused with their path", () => {
  const wrong: readonly (readonly [AnyCodec, unknown])[] = [
    [u64, "many"],
    [u64, 2 ** 60],
    [date, "soon"],
    [date, 5],
    [bytes, 5],
    [typedArray(Float32Array), "AAA="],
    [array(u64), {}],
    [map(string, u64), {}],
    [set(u64), "x"],
    [tuple([u64]), 7],
    [record(u64), []],
    [union({ circle: u64 }), { type: "square", value: 1 }],
  ];
  for (const [codec, json] of wrong) {
    const One = struct({ field: codec });
    assert.throws(
      () => fromJson(One, { field: json }),
      (error) => isRpcError(error) && error.code === "invalid_argument" && error.message.startsWith("$.field"),
      JSON.stringify(json),
    );
  }
});

test("an unknown field is refused by name, and the error lists the known ones", () => {
  const Order = struct({ lines: array(struct({ sku: string, count: optional(u32) })) });
  assert.throws(() => fromJson(Order, { lines: [{ sku: "a", cuont: 2 }] }), {
    message: '$.lines[0] has no field "cuont". Available fields: sku, count',
  });
  assert.throws(() => fromJson(map(string, u32), [["a"]]), { message: "$[0]: expected array of 2, got array of 1" });
});

test("typed JSON may have a date without a time, wrapped base64 and integers above 2^53, and gets no defaults", () => {
  const Typed = struct({ at: date, blob: bytes, big: f64, free: any, count: optional(u32, { default: 1 }) });
  assert.deepEqual(fromJson(Typed, { at: "1970-01-02", blob: "AQ\nL/", big: 2n ** 60n, free: [2n ** 60n] }), {
    at: new Date(86_400_000),
    blob: new Uint8Array([1, 2, 255]),
    big: 2 ** 60,
    free: [2n ** 60n],
  });
});

test("a day that its month lacks is rejected", () => {
  for (const text of ["2025-02-29", "2025-2-30", "2025-04-31 10:00", "2025-02-30T10:00:00Z"]) {
    assert.throws(() => fromJson(date, text), { code: "invalid_argument" }, text);
  }
  for (const text of ["2024-02-29", "2025-2-3", "2025-02", "2025-01-31T23:00:00-05:00"]) {
    assert.deepEqual(fromJson(date, text), new Date(text));
  }
});
