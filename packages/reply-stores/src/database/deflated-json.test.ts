import assert from "node:assert/strict";
import { test } from "node:test";
import { deflateRawSync } from "node:zlib";
import { inflateJson } from "./deflated-json.ts";

test("a row cannot make a server inflate more than 16 MiB", () => {
  const deflated = deflateRawSync(Buffer.alloc(2 ** 24 + 1), { level: 1 }).toString("base64");
  assert.throws(() => inflateJson(deflated), { code: "ERR_BUFFER_TOO_LARGE", message: /16777216/ });
});
