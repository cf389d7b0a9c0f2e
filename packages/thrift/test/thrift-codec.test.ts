// Structs that are encoded and decoded outside of calls.
import assert from "node:assert/strict";
import { test } from "node:test";
import { bytes, i32, optional, Reader, record, string, struct, Writer } from "@pipit/codec";
import { parseThrift, thriftCodec } from "../src/index.ts";

const idl = parseThrift('include "geo/shapes.thrift" struct Point { 1: string name } enum Kind { A }', {
  "geo/shapes.thrift": "struct Point { 1: required i32 x, 2: optional i32 y }",
});
const Point = struct({ x: i32, y: optional(i32) });
const hex = (data: Uint8Array): string => Buffer.from(data).toString("hex");

for (const [protocol, expected] of [
  ["binary", "080001000000010800020000000200"],
  ["compact", "1502150400"],
] as const) {
  const points = thriftCodec(Point, idl, "shapes.Point", { protocol });

  test(`${protocol}: decode takes exactly one struct`, () => {
    assert.equal(hex(points.encode({ x: 1, y: 2 })), expected);
    assert.deepEqual(points.decode(Buffer.from(expected, "hex")), { x: 1, y: 2 });
    assert.throws(() => points.decode(Buffer.from(`${expected}00`, "hex")), { name: "CodecError", code: "trailing" });
  });

  test(`${protocol}: decodeFrom reads one struct of many, and says where it ended`, () => {
    const writer = new Writer();
    const ends = Array.from({ length: 30 }, (_, x) => (points.encodeTo(writer, { x }), writer.pos));
    const reader = new Reader(writer.take(), 0, writer.pos - 1);
    for (const [x, end] of ends.slice(0, -1).entries()) {
      assert.deepEqual([points.decodeFrom(reader), reader.pos], [{ x }, end]);
    }
    assert.throws(() => points.decodeFrom(reader), { name: "CodecError", code: "truncated" });
    assert.equal(reader.pos, ends.at(-2));
  });
}

test("a wrong name, option or contract type is named", () => {
  assert.throws(() => thriftCodec(Point, idl, "point"), /no struct point\. Did you mean Point\?/);
  assert.throws(() => thriftCodec(Point, idl, "Kind"), /Kind is an enum/);
  assert.throws(() => thriftCodec(Point, idl, "Point"), { code: "incompatible", message: /Point\.x/ });
  assert.throws(() => thriftCodec(Point, idl, "Point", { protocol: "json" as never }), /expected binary or compact/);
});

test("the contract decides whether a string or binary field holds bytes or text", () => {
  const rows = parseThrift(`struct Row {
    1: string key, 2: binary label, 3: map<binary, i32> cells, 4: string salt = "é", 5: binary unit = "é" }`);
  const Row = struct({ key: bytes, label: string, cells: record(i32), salt: bytes, unit: string });
  const row = { key: Uint8Array.of(255, 0), label: "é", cells: { a: 1 } };
  const sent = thriftCodec(struct({ key: bytes, label: string, cells: record(i32) }), rows, "Row", {
    protocol: "compact",
  });
  assert.equal(hex(sent.encode(row)), "1802ff001802c3a91b018501610200");
  const received = thriftCodec(Row, rows, "Row", { protocol: "compact" }).decode(sent.encode(row));
  assert.deepEqual(received, { ...row, salt: Uint8Array.of(0xc3, 0xa9), unit: "é" });
});
