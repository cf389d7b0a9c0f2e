import assert from "node:assert/strict";
import { test } from "node:test";
import { string, struct } from "@pipit/codec";
import { type RpcError, service, unary } from "@pipit/core";
import { hasPrivateText } from "./java-exceptions.ts";

const errors = { failed: struct({}, { name: "java.lang.RuntimeException" }) };
const { run } = service("test.Java", { run: unary(string, string, { errors }) }).methods;
const isPrivate = (serverMessage: string): boolean =>
  hasPrivateText(run, { error: "failed", serverMessage } as RpcError);

test("a long word in an exception's text is not scanned again from each SQL in it", () => {
  const word = "SQL".repeat(1_000_000);
  assert.deepEqual([isPrivate(`${word}Error`), isPrivate(`${word}Exception`)], [false, true]);
});
