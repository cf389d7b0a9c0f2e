import assert from "node:assert/strict";
import { test } from "node:test";
import { random, roundRobin } from "@pipit/balancer";
import { endpoints, take } from "../../test/support/fixtures.ts";

test("balancers with the default generator do not pick in lockstep", () => {
  // Five equal seeds have a probability of 2⁻¹²⁸.
  const sequences = Array.from({ length: 5 }, () => {
    const balancer = random();
    balancer.update(endpoints(16));
    return take(balancer, 32).join();
  });
  assert.ok(new Set(sequences).size > 1);
});

test("an ejection expires on the default clock", () => {
  const balancer = roundRobin();
  balancer.update(endpoints(2));
  assert.equal(balancer.pool.eject("e0", 0), true);
  assert.deepEqual(take(balancer, 2).sort(), ["e0", "e1"]);
});
