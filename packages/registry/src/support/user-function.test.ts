import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { guardListener } from "./user-function.ts";

test("a listener runs where it was given, and is warned of if it throws or rejects", async () => {
  const place = new AsyncLocalStorage<string>();
  const seen: unknown[] = [];
  const warned = (warning: Error): void => void seen.push(warning.message);
  process.on("warning", warned);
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
  await new Promise(setImmediate);
  process.off("warning", warned);
  assert.deepEqual(seen, ["failed at home", "failed throws", "failed rejects"]);
  assert.equal(guardListener(undefined), undefined);
});
