import assert from "node:assert/strict";
import { test } from "node:test";
import { captureWarnings, warningsOf } from "../../tooling/warnings.ts";

test("a capture hides its own warnings from earlier listeners, such as Node's printer, and no others", async () => {
  await using outer = await captureWarnings();
  process.emitWarning("before");
  assert.deepEqual(await warningsOf(() => process.emitWarning("inside")), ["inside"]);
  process.emitWarning("after");
  assert.deepEqual(await outer.messages(), ["before", "after"]);
});

test("a capture restores the listeners when its test fails", async () => {
  const listeners = process.listeners("warning");
  await assert.rejects(warningsOf(() => assert.fail("failed")));
  assert.deepEqual(process.listeners("warning"), listeners);
});

test("a capture of expected warnings passes the others on", async () => {
  await using outer = await captureWarnings();
  await using inner = await captureWarnings(/known/);
  process.emitWarning("a known warning");
  process.emitWarning("a surprise");
  assert.deepEqual([await inner.messages(), await outer.messages()], [["a known warning"], ["a surprise"]]);
});
