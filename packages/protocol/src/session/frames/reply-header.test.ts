import assert from "node:assert/strict";
import { test } from "node:test";
import { Reader, Writer } from "@pipit/codec";
import { Metadata } from "@pipit/core";
import { metadataBytes } from "./metadata-pairs.ts";
import { readReplyFields, writeReplyFields } from "./reply-header.ts";

const trailers = new Metadata({ "x-rows": "12" });
const cases = [
  { trailers, retriesUsed: 0 },
  { trailers: undefined, retriesUsed: 3 },
  { trailers, retriesUsed: 255 },
  { trailers: undefined, retriesUsed: 0 },
];

for (const head of cases) {
  test(`the head of a reply can be read back: ${head.trailers?.size ?? 0} trailers, ${head.retriesUsed} retries used`, () => {
    const writer = new Writer();
    writeReplyFields(writer, head.trailers && metadataBytes(head.trailers), head.retriesUsed);
    assert.deepEqual(readReplyFields(new Reader(writer.take())), head);
  });
}
