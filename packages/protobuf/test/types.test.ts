import assert from "node:assert/strict";
import { test } from "node:test";
import * as p from "@pipit/codec";
import { MessageCodec } from "../src/codec/message-codec.ts";
import { matchMessage } from "../src/match/match-message.ts";
import { parseProto } from "../src/proto/parse-proto.ts";
import type { ProtoMessage } from "../src/proto/model/proto.ts";
import { protoOf, typeRows } from "./type-rows.ts";

for (const row of typeRows) {
  test(`${row.what} has the bytes that other implementations write, both ways`, () => {
    const message = parseProto(protoOf(row)).types.get("M") as ProtoMessage;
    const { plan, mismatches } = matchMessage(p.struct({ x: row.type as p.AnyCodec }), message, "M");
    assert.deepEqual(mismatches, []);
    const given = row.value === undefined ? {} : { x: row.value };
    const arrives = "arrives" in row ? { x: row.arrives } : given;
    for (const compile of ["never", "always"] as const) {
      const codec = new MessageCodec(plan, { compile });
      assert.equal(Buffer.from(codec.encode(given)).toString("hex"), row.bytes, compile);
      assert.deepEqual(codec.decode(Uint8Array.from(Buffer.from(row.bytes, "hex"))), arrives, compile);
    }
  });
}

/** Values and bytes that are refused. Those of bytes begin with the field's tag. */
const refusals: readonly {
  readonly type: unknown;
  readonly field: string;
  readonly others?: string;
  readonly value?: unknown;
  readonly bytes?: string;
  readonly message: string;
}[] = [
  { type: p.u8, field: "uint32 x", value: 256, message: "$.x: expected u8, got number 256" },
  { type: p.u8, field: "uint32 x", bytes: "088002", message: "$.x: expected u8, got 256" },
  {
    type: p.u32,
    field: "int32 x",
    value: 2 ** 31,
    message: "$.x: expected int32 (the .proto type), got number 2147483648",
  },
  { type: p.u32, field: "int32 x", bytes: "08ffffffffffffffffff01", message: "$.x: expected u32, got -1" },
  { type: p.i32, field: "uint64 x", value: -1, message: "$.x: expected uint64 (the .proto type), got number -1" },
  { type: p.int, field: "int64 x", value: 2 ** 53, message: "$.x: expected int, got number 9007199254740992" },
  { type: p.int, field: "int64 x", bytes: "08808080808080808001", message: "$.x: expected int, got 72057594037927936" },
  {
    type: p.int,
    field: "sint64 x",
    bytes: "08ffffffffffffffffff01",
    message: "$.x: expected int, got -9223372036854775808",
  },
  { type: p.int, field: "fixed64 x", bytes: "090000000000002000", message: "$.x: expected int, got 9007199254740992" },
  {
    type: p.u64,
    field: "int64 x",
    value: 2n ** 63n,
    message: "$.x: expected int64 (the .proto type), got bigint 9223372036854775808",
  },
  {
    type: p.i64,
    field: "uint64 x",
    bytes: "08ffffffffffffffffff01",
    message: "$.x: expected i64, got 18446744073709551615",
  },
  { type: p.u64, field: "uint64 x", value: 1, message: "$.x: expected u64, got number 1" },
  { type: p.uuid, field: "string x", bytes: "0a0161", message: '$.x: expected uuid, got string "a"' },
  { type: p.uuid, field: "string x", bytes: "", message: '$.x: expected uuid, got string ""' },
  {
    type: p.enumeration(["open", "paid"]),
    field: "E x",
    others: "enum E { NONE = 0; OPEN = 1; PAID = 2; SENT = 3; }",
    bytes: "0803",
    message: "$.x: enum number 3 is not one of open, paid",
  },
  {
    type: p.enumeration(["open", "paid"]),
    field: "E x",
    others: "enum E { NONE = 0; OPEN = 1; PAID = 2; }",
    bytes: "",
    message: "$.x: enum number 0 is not one of open, paid",
  },
  {
    type: p.date,
    field: "google.protobuf.Timestamp x",
    value: new Date(8.64e15),
    message: "$.x: expected a date in the years 1 to 9999",
  },
  {
    type: p.any,
    field: "google.protobuf.Value x",
    value: [new Map()],
    message: "$.x[0]: expected a JSON value, got Map",
  },
  { type: p.any, field: "google.protobuf.Value x", value: 1n, message: "$.x: expected a JSON value, got bigint 1" },
];

for (const { type, field, others = "", value, bytes, message: expected } of refusals) {
  test(`refused: ${expected}`, () => {
    const proto = protoOf({ field, others } as (typeof typeRows)[number]);
    const message = parseProto(proto).types.get("M") as ProtoMessage;
    const { plan, mismatches } = matchMessage(p.struct({ x: type as p.AnyCodec }), message, "M");
    assert.deepEqual(mismatches, []);
    for (const compile of ["never", "always"] as const) {
      const codec = new MessageCodec(plan, { compile });
      const work = (): unknown =>
        bytes === undefined ? codec.encode({ x: value }) : codec.decode(Uint8Array.from(Buffer.from(bytes, "hex")));
      assert.throws(work, { name: "CodecError", message: expected }, compile);
    }
  });
}
