import assert from "node:assert/strict";
import { test } from "node:test";
import { Metadata } from "@pipit/core";
import { eachValue } from "@pipit/core/internal";
import { checkedTimeout, criticalityOf, mergeOptions, metadataOf } from "./call-options.ts";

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

test("merged metadata ignores the case of names, and keeps all values of a name", () => {
  assert.deepEqual(mergeOptions({ metadata: { Token: "under" } }, { metadata: { token: "over" } })?.metadata, {
    token: "over",
  });
  const several = new Metadata({ via: "a" });
  several.append("via", "b");
  for (const [under, over] of [
    [several, { other: "1" }],
    [{ other: "1" }, several],
  ] as const) {
    const merged = new Metadata(mergeOptions({ metadata: under }, { metadata: over })?.metadata);
    assert.deepEqual([...eachValue(merged)].map(String).sort(), ["other,1", "via,a", "via,b"]);
  }
});

test("binary metadata is copied, so that the caller may reuse its buffer", () => {
  const bytes = Uint8Array.of(1);
  const metadata = metadataOf({ metadata: { "id-bin": bytes, name: "a" } });
  bytes[0] = 2;
  assert.deepEqual(Object.fromEntries(metadata ?? []), { "id-bin": Uint8Array.of(1), name: "a" });
});
