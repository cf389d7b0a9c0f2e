import assert from "node:assert/strict";
import { test } from "node:test";
import { CodecError } from "./codec-error.ts";

test("the message omits the middle of a long path, and `path` keeps all of it", () => {
  const path = `$.root${".children[0]".repeat(512)}.name`;
  const error = new CodecError("depth", "nested deeper than 512", path);
  const steps = ".children[0]".repeat(4);
  assert.equal(error.message, `$.root${steps} … [0]${steps}.name: nested deeper than 512`);
  assert.equal(error.path, path);
});
