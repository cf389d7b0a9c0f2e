import assert from "node:assert/strict";
import { test } from "node:test";
import { acceptedSocketOptions, socketOptions } from "./socket-options.ts";

test("the kernel's keepalive begins after whole seconds, and never after its own default of hours", () => {
  for (const [keepAliveMs, delayMs] of [
    [0, 1000],
    [0.5, 1000],
    [999, 1000],
    [1000, 1000],
    [1001, 2000],
    [60_000, 60_000],
    [2 ** 31, 32_767_000],
  ] as const) {
    const { keepAlive, keepAliveInitialDelay } = socketOptions(true, keepAliveMs);
    assert.deepEqual([keepAlive, keepAliveInitialDelay], [true, delayMs], String(keepAliveMs));
  }
  for (const never of [undefined, Number.POSITIVE_INFINITY]) assert.equal(socketOptions(true, never).keepAlive, false);
  for (const wrong of [-1, Number.NaN, "soon"]) {
    assert.throws(() => socketOptions(true, wrong as number), /^RangeError: Option keepAliveMs: expected a number/u);
  }
});

test("accepted sockets are probed after ten minutes, unless keepAliveMs is Infinity", () => {
  assert.deepEqual(acceptedSocketOptions(true), { noDelay: true, keepAlive: true, keepAliveInitialDelay: 600_000 });
  assert.equal(acceptedSocketOptions(true, Number.POSITIVE_INFINITY).keepAlive, false);
});
