import assert from "node:assert/strict";
import { test } from "node:test";
import { backoffMs, defaultBackoff } from "./backoff.ts";

/** Returns a `Random` that always gives the same number. */
const drawing = (u32: number): { u32(): number; bytes(count: number): Uint8Array } => ({
  u32: () => u32,
  bytes: (count) => new Uint8Array(count),
});
const middle = drawing(0x8000_0000);

test("the wait before a reconnect starts at 1 s, and grows 1.6 times with each failure, up to 120 s", () => {
  const waits = [1, 2, 3, 4, 11, 12, 1000].map((failures) => Math.round(backoffMs(failures, defaultBackoff, middle)));
  assert.deepEqual(waits, [1000, 1600, 2560, 4096, 109951, 120000, 120000]);
});

test("jitter changes a wait by up to 20 %, both ways", () => {
  assert.equal(Math.round(backoffMs(1, defaultBackoff, drawing(0))), 800);
  assert.equal(Math.round(backoffMs(1, defaultBackoff, drawing(0xffff_ffff))), 1200);
});
