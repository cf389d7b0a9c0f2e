import assert from "node:assert/strict";
import { test } from "node:test";
import { i32, map, record, string, struct } from "@pipit/codec";
import { decodeRequestItem } from "@pipit/core/internal";
import { parseThrift, thriftCodec } from "../../index.ts";

test("the keys of a record count towards a request's limit while it is decoded, and those of a Map do not", () => {
  const idl = parseThrift("struct Stock { 1: map<string, i32> counts }");
  const maps = thriftCodec(struct({ counts: map(string, i32) }), idl, "Stock");
  const records = thriftCodec(struct({ counts: record(i32) }), idl, "Stock");
  const stock = { counts: new Map(Array.from({ length: 20 }, (_, i) => [`sku ${i}`, i])) };
  const bytes = maps.encode(stock);
  assert.deepEqual(
    decodeRequestItem(() => maps.decode(bytes), 10),
    stock,
  );
  assert.throws(() => decodeRequestItem(() => records.decode(bytes), 10), { code: "resource_exhausted" });
});
