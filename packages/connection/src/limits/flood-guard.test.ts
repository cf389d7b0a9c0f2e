import assert from "node:assert/strict";
import { test } from "node:test";
import { FloodGuard } from "./flood-guard.ts";
import { ProtocolFault } from "./protocol-fault.ts";

/** Counts how many control frames are accepted before the fault, up to `most`. */
function readUntilFault(guard: FloodGuard, most: number): number {
  for (let count = 0; count < most; count++) {
    try {
      guard.countControl(0);
    } catch (error) {
      assert.ok(error instanceof ProtocolFault);
      return count;
    }
  }
  return most;
}

const cases: readonly [work: number, allowed: number][] = [
  [0, 10_000],
  [1, 10_100],
  [50, 15_000],
];

for (const [work, allowed] of cases) {
  test(`a peer that has sent ${work} messages may send ${allowed} control frames, and no more`, () => {
    const guard = new FloodGuard({ maxControlFramesPerCall: 100 });
    guard.countWork(work);
    assert.equal(readUntilFault(guard, 20_000), allowed);
  });
}

test("later messages allow more control frames", () => {
  const guard = new FloodGuard({ maxControlFramesPerCall: 3 });
  assert.equal(readUntilFault(guard, 10_000), 10_000);
  guard.countWork(1);
  assert.equal(readUntilFault(guard, 20_000), 3);
});

test("a keepalive ping every 10 s is allowed for as long as a stream without items lasts", () => {
  const guard = new FloodGuard({ maxControlFramesPerCall: 100 });
  const weekMs = 7 * 24 * 3600 * 1000;
  for (let nowMs = 0; nowMs < weekMs; nowMs += 10_000) guard.countControl(nowMs);
});
