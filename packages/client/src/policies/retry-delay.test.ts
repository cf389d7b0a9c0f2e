import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@pipit/simulation";
import { retryDelayMs } from "./retry-delay.ts";

test("the wait before a retry is random, from 0 to a ceiling that doubles each time, up to maxMs", () => {
  const random = seededRandom(3);
  for (const [retry, ceiling] of [
    [1, 25],
    [2, 50],
    [3, 100],
    [10, 1000],
  ] as const) {
    const waits = Array.from({ length: 500 }, () => retryDelayMs(retry, { baseMs: 25, maxMs: 1000 }, random));
    assert.ok(waits.every((wait) => wait >= 0 && wait < ceiling));
    assert.ok(Math.max(...waits) > ceiling * 0.9 && Math.min(...waits) < ceiling * 0.1);
  }
});
