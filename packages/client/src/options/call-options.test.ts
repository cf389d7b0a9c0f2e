import assert from "node:assert/strict";
import { test } from "node:test";
import { Metadata } from "@pipit/core";
import { checkedTimeout, criticalityOf, mergeOptions } from "./call-options.ts";

test("merged options: the more specific one wins, undefined counts as absent, and metadata are merged by name", () => {
  const merged = mergeOptions(
    { timeoutMs: 1, hashKey: "under", metadata: { a: "under", b: "under" } },
    { timeoutMs: undefined, hashKey: "over", metadata: new Metadata({ b: "over" }) },
  );
  assert.deepEqual(merged, { timeoutMs: 1, hashKey: "over", metadata: { a: "under", b: "over" } });
});

test("if only one side has options, they are returned as they are", () => {
  const options = { timeoutMs: 1 };
  assert.equal(mergeOptions(options, undefined), options);
  assert.equal(mergeOptions(undefined, options), options);
});

test("an invalid timeout or criticality is refused by name", () => {
  assert.throws(() => checkedTimeout(Number.NaN), /timeoutMs/);
  assert.throws(() => criticalityOf({ criticality: "urgent" as never }), /criticality/);
});
