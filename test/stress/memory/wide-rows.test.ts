// Runs in its own process: it sets a flag of V8.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInThisContext } from "node:vm";
import { bool, type Codec, struct } from "pipit";
import { parseProto, protobuf } from "pipit/protobuf";
import { parseThrift, thriftCodec } from "pipit/thrift";

setFlagsFromString("--allow-natives-syntax");
const isCompact = runInThisContext("(object) => %HasFastProperties(object)") as (object: unknown) => boolean;

const names = [...Array.from({ length: 171 }, (_, i) => `f${i}`), "toString"];
const row = Object.fromEntries(names.map((name, i) => [name, i % 3 === 0]));
const Row = struct(Object.fromEntries(names.map((name) => [name, bool])));
const proto = parseProto(
  `syntax = "proto3"; message Row { ${names.map((name, i) => `bool ${name} = ${i + 1};`).join(" ")} }`,
);
const idl = parseThrift(`struct Row { ${names.map((name, i) => `${i + 1}: required bool ${name}`).join(", ")} }`);

const codecs: Record<string, Pick<Codec<typeof row>, "encode" | "decode">> = {
  native: Row,
  Protobuf: protobuf(Row, proto, "Row"),
  Thrift: thriftCodec(Row, idl, "Row"),
};

for (const [name, codec] of Object.entries(codecs))
  test(`${name}: a decoded row of 172 fields is no hash table, which would exceed its charge ninefold`, () => {
    const bytes = codec.encode(row);
    // After so many, a narrower row would come from generated code.
    const rows = Array.from({ length: 3000 }, () => codec.decode(bytes));
    assert.deepEqual(Object.entries(rows.at(-1) as object), Object.entries(row));
    assert.equal(rows.filter((each) => !isCompact(each)).length, 0);
  });
