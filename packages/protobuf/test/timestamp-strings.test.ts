import assert from "node:assert/strict";
import { test } from "node:test";
import { message, string } from "@pipit/codec";
import { jsonCodec } from "@pipit/formats/internal";
import { parseProto, type ProtoMessage, protobuf } from "../src/index.ts";
import { losslessCodecs } from "../src/internal.ts";

test("a Timestamp accepts its seconds as a string, and still decodes them to a bigint", () => {
  const proto = parseProto(
    'syntax = "proto3"; import "google/protobuf/timestamp.proto"; message Job { google.protobuf.Timestamp at = 1; }',
  );
  const Job = losslessCodecs({ int64: "string" })(proto.types.get("Job") as ProtoMessage);
  const [binary, json] = [protobuf(Job, proto, "Job"), jsonCodec(Job)];
  const roundTrips: ((value: unknown) => unknown)[] = [
    (value) => Job.decode(Job.encode(value)),
    (value) => binary.decode(binary.encode(value)),
    (value) => json.parse(json.stringify(value)),
  ];
  for (const roundTrip of roundTrips) {
    // Enough messages to reach the compiled code.
    for (let nanos = 0; nanos < 30; nanos++) {
      assert.deepEqual(roundTrip({ at: { seconds: "-5", nanos } }), { at: { seconds: -5n, nanos } });
    }
    assert.deepEqual(roundTrip({ at: { seconds: "5" } }), { at: { seconds: 5n, nanos: 0 } });
    for (const seconds of ["", "1.5", "0x10", String(2n ** 63n)]) {
      assert.throws(() => roundTrip({ at: { seconds } }), { path: "$.at.seconds" });
    }
    assert.throws(() => roundTrip({ at: { seconds: "5", nano: 1 } }), /unknown field "nano"/);
  }
});

test("another message called Timestamp keeps its string", () => {
  const Own = message({ seconds: string }, { name: "Timestamp" });
  assert.equal(jsonCodec(Own).stringify({ seconds: "05" }), '{"seconds":"05"}');
});
