import assert from "node:assert/strict";
import { test } from "node:test";
import { Fault } from "@pipit/codec/internal";
import { readUtf8 } from "./runtime-utf8.ts";

test("without the binary codec, UTF-8 is still decoded exactly, or rejected", () => {
  const bytes = new TextEncoder().encode("[é\ufffd🐦]");
  assert.equal(readUtf8(bytes, 1, bytes.length - 1), "é\ufffd🐦");
  assert.throws(() => readUtf8(bytes, 0, 2), Fault);
});
