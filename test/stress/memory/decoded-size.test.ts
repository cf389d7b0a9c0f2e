// Every decoder, interpreted and generated, charges about as much as the values of a message take in V8's heap.
/* oxlint-disable no-restricted-imports -- the engines of the native codec are not exported */
import assert from "node:assert/strict";
import { test } from "node:test";
import { decodedSize, enableCollisionCount, interpreted } from "@pipit/codec/internal";
import {
  any,
  array,
  bytes,
  type Codec,
  codecFromSchema,
  date,
  i32,
  i64,
  map,
  optional,
  readerOf,
  record,
  set,
  struct,
} from "@pipit/codec";
import { hessian } from "@pipit/dubbo";
import { engines } from "../../../packages/codec/test/engines.ts";
import { binaryDecoders, type Decoder } from "./decoders.ts";

/** A field type: its codec, its Protobuf and Thrift types, an empty value, and the heap bytes of that value. */
type Kind = readonly [codec: unknown, proto: string, thrift: string, empty: unknown, heapBytes: number];

const kinds: Readonly<Record<string, Kind>> = {
  bytes: [bytes, "bytes", "binary", new Uint8Array(0), 200],
  list: [array(i32), "repeated int32", "list<i32>", [], 32],
  set: [set(i32), "repeated int32", "set<i32>", new Set(), 150],
  map: [map(i32, i32), "map<int32, int32>", "map<i32, i32>", new Map(), 180],
  record: [record(i32), "map<string, int32>", "map<string, i32>", {}, 56],
  date: [date, "google.protobuf.Timestamp", "i64", new Date(0), 96],
  bigint: [i64, "int64", "i64", 1n, 24],
  struct: [struct({}), "Empty", "Empty", {}, 56],
};

const rowCount = 200;
const fieldNames = ["a", "b", "c", "d"];
/** The heap bytes of a row without the values of its fields. */
const rowBytes = 32 + 8 * fieldNames.length;

function decodersOf(codec: Codec<unknown>, protoType: string, thriftType: string): [string, Decoder][] {
  const proto = `syntax = "proto3"; import "google/protobuf/timestamp.proto"; message Empty {}
    message Row { ${fieldNames.map((name, i) => `${protoType} ${name} = ${i + 1};`).join(" ")} }
    message Table { repeated Row rows = 1; }`;
  const thrift = `struct Empty {}
    struct Row { ${fieldNames.map((name, i) => `${i + 1}: ${thriftType} ${name}`).join(", ")} }
    struct Table { 1: list<Row> rows }`;
  return [...binaryDecoders(codec, proto, thrift), ["CBOR", any]];
}

function decodeWithin(maxBytes: number, decoder: Pick<Decoder, "decode">, encoded: Uint8Array): unknown {
  decodedSize.wordsLeft = maxBytes / 8;
  try {
    return decoder.decode(encoded);
  } finally {
    decodedSize.wordsLeft = Infinity;
  }
}

for (const [kind, [field, protoType, thriftType, empty, heapBytes]] of Object.entries(kinds)) {
  test(`the decoded size of rows with empty values is limited: ${kind}`, () => {
    const Row = struct(Object.fromEntries(fieldNames.map((name) => [name, field])));
    const codec = struct({ rows: array(Row) }) as unknown as Codec<unknown>;
    // Separate values, since Hessian sends a repeated one as a reference.
    const row = (): object => Object.fromEntries(fieldNames.map((name) => [name, structuredClone(empty)]));
    const value = { rows: Array.from({ length: rowCount }, row) };
    const size = rowCount * (rowBytes + fieldNames.length * heapBytes);
    for (const [name, decoder] of decodersOf(codec, protoType, thriftType)) {
      // CBOR has one integer type, and decodes a small integer to a number.
      if (name === "CBOR" && kind === "bigint") continue;
      const encoded = decoder.encode(value);
      assert.throws(() => decodeWithin(0.75 * size, decoder, encoded), { code: "limit" }, name);
      // Hessian parses a message into a tree before it converts it, and both are charged here.
      assert.deepEqual(decodeWithin((name === "Hessian" ? 8 : 2) * size, decoder, encoded), value, name);
    }
  });
}

test("a struct of a received schema counts three words for each field if it becomes a hash table", () => {
  const names = Array.from({ length: 100 }, (_, i) => `f${i}`);
  const Row = struct(Object.fromEntries(names.map((name) => [name, i32])));
  const Rows = array(Row);
  const codec = codecFromSchema(Rows.schema);
  const value = Array.from({ length: rowCount }, () => Object.fromEntries(names.map((name) => [name, 1])));
  const size = rowCount * names.length * 24;
  assert.throws(() => decodeWithin(size, codec, codec.encode(value)), { code: "limit" });
  assert.deepEqual(decodeWithin(1.1 * size, codec, codec.encode(value)), value);
  // A local codec is compiled after its first long message, and its rows are then small.
  assert.deepEqual(decodeWithin(size / 2, interpreted(Rows), Rows.encode(value)), value);
});

test("between versions, a wide struct counts three words for each field only if the reader does not declare it", () => {
  const names = Array.from({ length: 100 }, (_, i) => `f${i}`);
  const rows = array(struct(Object.fromEntries(names.map((name) => [name, i32]))));
  const Sent = struct({ rows, added: i32 });
  const value = Array.from({ length: rowCount }, () => Object.fromEntries(names.map((name) => [name, 1])));
  const encoded = Sent.encode({ rows: value, added: 1 });
  const size = rowCount * names.length * 12;
  assert.deepEqual(decodeWithin(size, readerOf(struct({ rows }), Sent), encoded), { rows: value });
  assert.throws(() => decodeWithin(size, readerOf(struct({ added: i32 }), Sent), encoded), { code: "limit" });
});

test("a default value counts if it is created for each message, but not if it is shared", () => {
  const shared = new Array<number>(1000).fill(0);
  const rowsOf = (create: () => number[]) => array(struct({ cells: optional(array(i32), { default: create }) }));
  for (const { of } of engines) {
    const [fresh, same] = [of(rowsOf(() => [...shared])), of(rowsOf(() => shared))];
    const encoded = fresh.encode(Array.from({ length: 100 }, () => ({})));
    assert.throws(() => decodeWithin(500_000, fresh, encoded), { code: "limit" });
    assert.equal((decodeWithin(20_000, same, encoded) as unknown[]).length, 100);
  }
});

test("numeric keys of records decode unchanged, although they are stored in a hash table", () => {
  const value = { 1000: 1, 3000: 2, [2 ** 30]: 3, 6: 4, 7: 5, name: 6 };
  for (const codec of [...engines.map(({ of }) => of(record(i32))), any, hessian(record(i32))] as Decoder[]) {
    assert.deepEqual(codec.decode(codec.encode(value)), value);
  }
});

/** Integers whose hashes in V8 have equal lowest 19 bits. Each step of the hash is undone in turn. */
function collidingIntegers(count: number): number[] {
  const unshift = (hash: number, by: number): number => (by > 31 ? hash : unshift(hash ^ (hash >>> by), 2 * by));
  const divide = (hash: number, by: number): number =>
    by === 1 ? hash : divide(Math.imul(hash, by), Math.imul(by, by));
  return Array.from({ length: count }, (_, i) =>
    divide(unshift(divide(unshift(divide(unshift(i << 19, 16), 2057), 4), 5), 12) + 1, 32_767),
  );
}

for (const [kind, collect] of [
  ["set", (keys: number[]) => new Set(keys)],
  ["map", (keys: number[]) => new Map(keys.map((key) => [key, 1]))],
] as const) {
  test(`integers whose hashes collide in a ${kind} count towards the decoded size`, () => {
    enableCollisionCount();
    const [field, protoType, thriftType] = kinds[kind] as Kind;
    const codec = struct({ rows: array(struct(Object.fromEntries(fieldNames.map((name) => [name, field])))) });
    const tableOf = (keys: number[]) => ({
      rows: [{ a: collect(keys), b: collect([]), c: collect([]), d: collect([]) }],
    });
    const colliding = tableOf(collidingIntegers(1000));
    const regular = tableOf(Array.from({ length: 1000 }, (_, i) => i << 19));
    for (const [name, decoder] of decodersOf(codec, protoType, thriftType)) {
      assert.throws(() => decodeWithin(500_000, decoder, decoder.encode(colliding)), { code: "limit" }, name);
      assert.deepEqual(decodeWithin(500_000, decoder, decoder.encode(regular)), regular, name);
    }
  });
}
