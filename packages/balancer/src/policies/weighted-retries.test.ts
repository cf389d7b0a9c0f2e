import assert from "node:assert/strict";
import { test } from "node:test";
import { leastRequest, peakEwma, weightedRandom, weightedRoundRobin } from "@pipit/balancer";
import { seeded, take, tally, weighted, without } from "../../test/support/fixtures.ts";

function assertShare(ids: readonly string[], id: string, expected: number): void {
  const share = (tally(ids)[id] ?? 0) / ids.length;
  assert.ok(Math.abs(share - expected) < 0.03, `${id} got ${share}, expected ${expected}`);
}

for (const policy of [weightedRandom, weightedRoundRobin]) {
  test(`${policy.name} shares the retries of the heaviest endpoint by weight`, () => {
    const balancer = policy({ random: seeded(1) });
    balancer.update(weighted(90, 1, 9, 0));
    const ids = take(balancer, 2_000, without("a"));
    assert.deepEqual(Object.keys(tally(ids)).sort(), ["b", "c"]);
    assertShare(ids, "b", 0.1);
    assert.equal(balancer.pick(without("abc")), undefined);
  });

  test(`${policy.name} applies slow start to retries, however many endpoints are new`, () => {
    const balancer = policy({ random: seeded(2), now: () => 0, slowStart: { windowMs: 1_000 } });
    balancer.update(weighted(900, 1));
    balancer.update(weighted(900, 1, ...Array<number>(10).fill(1)));
    assertShare(take(balancer, 2_000, without("a")), "b", 0.5);
  });

  test(`${policy.name} gives a heavy endpoint no further chance after slow start has skipped it`, () => {
    const balancer = policy({ random: seeded(3), now: () => 0, slowStart: { windowMs: 1_000 } });
    balancer.update(weighted(1));
    balancer.update(weighted(1, 900));
    assertShare(take(balancer, 2_000), "a", 0.9 ** 2);
  });
}

for (const policy of [leastRequest, peakEwma]) {
  test(`${policy.name} gives a canary no more than its share of the heaviest endpoint's retries`, () => {
    const balancer = policy({ random: seeded(4) });
    balancer.update(weighted(1_000, 1, 9));
    assertShare(take(balancer, 2_000, without("a")), "b", 0.1);
  });
}
