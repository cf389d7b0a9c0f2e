import assert from "node:assert/strict";
import { test } from "node:test";
import * as codec from "@pipit/codec";
import * as pipit from "pipit";

test("`pipit` has all of the codec that a contract needs: only framing, code generation and codecs by hand are left out", () => {
  const missing = Object.keys(codec).filter((name) => !(name in pipit));
  assert.deepEqual(missing.sort(), [
    "Reader",
    "Writer",
    "compileToSource",
    "decodeFrames",
    "disableCodeGeneration",
    "encodeFrame",
    "includeCodeGenerator",
    "precompiled",
  ]);
});
