import assert from "node:assert/strict";
import { test } from "node:test";
import { Reader } from "@pipit/codec";
import { ProtocolFault } from "@pipit/connection/internal";
import { Metadata } from "@pipit/core";
import { metadataBytes, readMetadata } from "./metadata-pairs.ts";

function withValues(values: readonly (string | Uint8Array)[]): Metadata {
  return values.reduce((metadata, value) => metadata.append("a", value), new Metadata()).set("z", "last");
}

test("values survive, whatever their kinds, and also if UTF-8 needs a longer length prefix", () => {
  const bytes = Uint8Array.of(1);
  for (const values of [["é".repeat(100)], ["\ufeff🐦", "", "é,"], [bytes, "b", bytes], ["a", bytes, "c"]]) {
    const read = readMetadata(new Reader(metadataBytes(withValues(values))));
    assert.deepEqual([read.getAll("a"), read.getAll("z")], [values, ["last"]]);
  }
});

test("names that differ in one character, or only in their case, are read correctly after each other", () => {
  for (const name of ["abc", "abc", "xbc", "axc", "abx", "ABc", "abc", `${"a".repeat(66)}c`, "abc"]) {
    const pairs = Uint8Array.of(name.length, ...Buffer.from(name), 0, 1, 0x76);
    assert.deepEqual([...readMetadata(new Reader(pairs))], [[name.toLowerCase(), "v"]]);
  }
});

test("text values that only just fit the limit are sent joined", () => {
  const metadata = withValues(["x".repeat(4087), "y".repeat(4087)]);
  assert.equal(metadata.byteLength, 8192);
  assert.deepEqual([...readMetadata(new Reader(metadataBytes(metadata)))], [...metadata]);
  assert.throws(() => metadataBytes(metadata.set("z", "last!")), { code: "invalid_argument" });
});

test("metadata that exceeds the limit by one byte is not sent, whatever the size of its length prefix", () => {
  for (const length of [127, 128, 16_383, 16_384]) {
    const metadata = new Metadata({ a: "x".repeat(length) });
    const size = metadataBytes(metadata, 32_768).length;
    assert.throws(() => metadataBytes(metadata, size - 1), { code: "invalid_argument" });
    assert.equal(metadata.byteLength, size);
  }
});

test("lengths beyond their text, or inside a character, are a protocol error", () => {
  for (const length of [1, 3]) {
    const pairs = Uint8Array.of(1, 0x61, 4, 1, length, 1, 0x61, 0, 2, 0xc3, 0xa9);
    assert.throws(() => readMetadata(new Reader(pairs)), ProtocolFault);
  }
});

test("text is encoded without temporary buffers", (t) => {
  const encode = t.mock.method(TextEncoder.prototype, "encode");
  const metadata = new Metadata({ authorization: "x".repeat(600), tenant: "é" });
  assert.equal(metadataBytes(metadata).length, metadata.byteLength);
  assert.equal(encode.mock.callCount(), 0);
});
