import assert from "node:assert/strict";
import { test } from "node:test";
import { resolveRetry } from "./retry-options.ts";

test("retry options have their documented defaults", () => {
  const limits = { maxAttempts: Infinity, maxBusyServers: 32, codes: undefined };
  for (const options of [undefined, {}])
    assert.deepEqual(resolveRetry(options), { ...limits, callBudget: 3, baseMs: 25, maxMs: 1000, onSilence: true });
});

test("maxAttempts raises a call's retry budget, but does not lower that of its nested calls", () => {
  assert.deepEqual(
    [1, 5, 100].map((maxAttempts) => resolveRetry({ maxAttempts }).callBudget),
    [3, 4, 99],
  );
});

test("a retry option just out of range is rejected by name", () => {
  resolveRetry({ baseMs: 1, maxMs: 1, maxBusyServers: 1_000_000, codes: [] });
  for (const options of [
    { baseMs: 0 },
    { maxAttempts: 101 },
    { maxBusyServers: 1_000_001 },
    { codes: ["down"] },
    { codes: 14 },
  ])
    assert.throws(() => resolveRetry(options as never), new RegExp(`retry.${Object.keys(options).join()}`));
});
