import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { guardListener } from "./user-function.ts";
import { captureWarnings } from "../../../../tooling/warnings.ts";

test("a listener runs where it was given, and is warned of if it throws or rejects", async () => {
  const place = new AsyncLocalStorage<string>();
  const seen: unknown[] = [];
  await using warnings = await captureWarnings();
  const listeners = place.run("home", () => [
    guardListener((event: string) => seen.push(`${event} at ${place.getStore()}`)),
    guardListener((event: string) => {
      throw new Error(`${event} throws`);
    }),
    guardListener((event: string) => Promise.reject(new Error(`${event} rejects`))),
  ]);
  place.run("a call", () => {
    for (const listener of listeners) listener?.("failed");
  });
  assert.deepEqual([seen, await warnings.messages()], [["failed at home"], ["failed throws", "failed rejects"]]);
  assert.equal(guardListener(undefined), undefined);
});
