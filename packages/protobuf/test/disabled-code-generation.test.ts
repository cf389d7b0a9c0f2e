// Runs in its own process: code generation cannot be enabled again.
import assert from "node:assert/strict";
import { test } from "node:test";
import { disableCodeGeneration, string, struct } from "@pipit/codec";
import { parseProto, protobuf } from "../src/index.ts";

test("a codec that was created before disableCodeGeneration never calls new Function", (t) => {
  const { mock } = t.mock.method(globalThis, "Function");
  const proto = parseProto('syntax = "proto3"; message User { string name = 1; }');
  const User = protobuf(struct({ name: string }), proto, "User");
  disableCodeGeneration();
  for (let i = 0; i < 100; i++) assert.deepEqual(User.decode(User.encode({ name: "Ada" })), { name: "Ada" });
  assert.equal(mock.callCount(), 0);
});
