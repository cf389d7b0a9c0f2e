// The rules that every exported policy follows. A new policy needs no entry here.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { BalancerOptions, Endpoint, PickRequest } from "@pipit/balancer";
import { answer, fail, seeded, weighted, without } from "./support/fixtures.ts";
import { policies } from "./support/policies.ts";

const ejectionMs = 1000;

for (const [name, policy] of Object.entries(policies)) {
  /** A balancer whose clock the test sets. */
  const open = (list: readonly Endpoint[], options?: BalancerOptions) => {
    const clock = { nowMs: 0 };
    const balancer = policy({ now: () => clock.nowMs, random: seeded(1), ...options });
    balancer.update(list);
    /** The ids that 200 calls reach, sorted and joined, with "-" for no endpoint. Half of the calls have a key. */
    const reached = (request?: PickRequest, end = answer): string => {
      const ids = new Set<string>();
      for (let call = 0; call < 200; call++) {
        const pick = balancer.pick({ hashKey: call % 2 === 0 ? `key ${call}` : undefined, ...request });
        ids.add(pick?.endpoint.id ?? "-");
        end(pick);
      }
      return [...ids].sort().join("");
    };
    return { balancer, clock, reached };
  };

  test(`${name} picks nothing from an empty list, and picks again once the list has an endpoint`, () => {
    assert.equal(policy({}).pick(), undefined);
    const { balancer, reached } = open([]);
    assert.equal(reached(), "-");
    balancer.update(weighted(1));
    assert.equal(reached(), "a");
    balancer.update([]);
    assert.equal(reached(), "-");
  });

  test(`${name} picks no excluded endpoint, and finds any that remains`, () => {
    for (const list of [weighted(1, 1, 1, 1), weighted(100, 1, 10, 1)]) {
      // A retry follows a failure, and policies treat it differently from other exclusions.
      for (const end of [answer, fail]) {
        const { reached } = open(list);
        for (const excluded of "abcd")
          assert.doesNotMatch(reached(without(excluded), end), new RegExp(`[-${excluded}]`));
        for (const left of "abcd") assert.equal(reached(without("abcd".replace(left, "")), end), left);
        assert.equal(reached(without("abcd"), end), "-");
      }
    }
  });

  test(`${name} picks an ejected endpoint only as a last resort, until the ejection ends`, () => {
    for (const ejected of "abcd") {
      const { balancer, clock, reached } = open(weighted(1, 1, 1, 1), { ejection: {} });
      const onlyEjected = without("abcd".replace(ejected, ""));
      reached();
      assert.ok(balancer.pool.eject(ejected, ejectionMs));
      assert.doesNotMatch(reached(), new RegExp(`[-${ejected}]`));
      const lastResort = balancer.pick(onlyEjected);
      assert.deepEqual([lastResort?.endpoint.id, lastResort?.tier], [ejected, "ejected"]);
      clock.nowMs += 2 * ejectionMs;
      assert.equal(balancer.pick(onlyEjected)?.tier, "up");
    }
  });
}
