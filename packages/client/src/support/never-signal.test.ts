import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { neverSignal } from "./never-signal.ts";

test("the signal that never fires keeps nothing, and works as any other", async () => {
  const other = new AbortController();
  const joined = Array.from({ length: 3 }, () => AbortSignal.any([neverSignal, other.signal]));
  neverSignal.addEventListener("abort", () => assert.fail("fired"));
  assert.equal(await setTimeout(1, "done", { signal: neverSignal }), "done");
  const kept = Object.getOwnPropertySymbols(neverSignal)
    .map((key) => (neverSignal as unknown as Record<symbol, unknown>)[key])
    .filter((value) => value instanceof Set && value.size > 0);
  assert.deepEqual([getEventListeners(neverSignal, "abort"), kept], [[], []]);
  other.abort();
  assert.ok(joined.every(({ aborted }) => aborted));
  assert.equal(neverSignal.aborted, false);
});

test("the module loads without AbortSignal.any", async (t) => {
  const any = Object.getOwnPropertyDescriptor(AbortSignal, "any") ?? assert.fail();
  t.after(() => Object.defineProperty(AbortSignal, "any", any));
  Reflect.deleteProperty(AbortSignal, "any");
  const copy = (await import(`${import.meta.resolve("./never-signal.ts")}?copy`)) as { neverSignal: AbortSignal };
  assert.notEqual(copy.neverSignal, neverSignal);
  assert.equal(copy.neverSignal.aborted, false);
});
