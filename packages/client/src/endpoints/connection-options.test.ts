import assert from "node:assert/strict";
import { test } from "node:test";
import { resolveConnectionOptions } from "./connection-options.ts";

test("connection options have their documented defaults", () => {
  for (const options of [undefined, { connect: undefined, backoff: { baseMs: undefined } }]) {
    assert.deepEqual(resolveConnectionOptions(options), {
      connect: "lazy",
      connectTimeoutMs: 3000,
      connectionsPerEndpoint: 1,
      idleTimeoutMs: 180_000,
      maxAgeMs: Infinity,
      backoff: { baseMs: 1000, factor: 1.6, jitter: 0.2, maxMs: 120_000 },
      maxWaitingCalls: 10_000,
    });
  }
});

test("a connection option out of range is rejected by name", () => {
  for (const name of Object.keys(resolveConnectionOptions(undefined)))
    assert.throws(() => resolveConnectionOptions({ [name]: 0 }), new RegExp(name));
  assert.equal(resolveConnectionOptions({ connectionsPerEndpoint: 64 }).connectionsPerEndpoint, 64);
  assert.throws(() => resolveConnectionOptions({ connectionsPerEndpoint: 65 }), RangeError);
});

test("a backoff may be given as text, as from the environment, but not as 0", () => {
  const { backoff } = resolveConnectionOptions({ backoff: { baseMs: "50" as never, maxMs: 1 } });
  assert.deepEqual([backoff.baseMs, backoff.maxMs], [50, 1]);
  assert.throws(() => resolveConnectionOptions({ backoff: { factor: 0 } }), /backoff\.factor: expected more than 0/);
});
