import assert from "node:assert/strict";
import { test } from "node:test";
import { boundedLoad, createPool, maglev, rendezvous, ringHash, roundRobin } from "@pipit/balancer";
import { endpoints, take } from "../test/support/fixtures.ts";

function report(results: readonly unknown[], options: object = {}): void {
  const balancer = ringHash(options);
  balancer.update(endpoints(3));
  for (const result of results) {
    for (const untimed of [true, false])
      balancer.pick({ hashKey: "7" })?.done({ result: result as never, untimed, elapsedMs: 1 });
  }
}

test("valid results and a program's own settings are accepted", () => {
  const settings = { poolSize: 3, slow: true, eject: true, ejection: {}, subset: undefined };
  assert.doesNotThrow(() => report(["ok", "failed", "cancelled", "refused", undefined], settings));
});

test("an unknown result throws, and still ends its call", () => {
  const balancer = roundRobin();
  balancer.update(endpoints(1));
  const pick = balancer.pick();
  assert.throws(() => pick?.done({ result: "error" as never, elapsedMs: 1 }), /^TypeError: Unknown result "error"/);
  assert.equal(balancer.pool.stats()[0]?.inFlight, 0);
});

test("a numeric hash key throws, and null is no key", () => {
  const balancer = maglev();
  balancer.update(endpoints(3));
  assert.throws(() => balancer.pick({ hashKey: 7 as never }), /^TypeError: A hashKey .* Pass String\(value\)$/);
  assert.equal(take(balancer, 2, { hashKey: null as never }).length, 2);
});

test("a zone that is no object throws", () => {
  for (const zone of ["eu-1", false, null])
    assert.throws(() => roundRobin({ zone: zone as never }), /zone is .* local/);
});

test("a hashing policy refuses a subset", () => {
  for (const policy of [ringHash, maglev, rendezvous, boundedLoad])
    assert.throws(() => policy({ subset: {} }), /^TypeError: A hashing policy cannot have the option subset/);
});

test("a misspelt option is refused by a policy, a pool, and a policy that shares a pool", () => {
  assert.throws(() => roundRobin({ eject: {} } as never), /no option "eject". Did you mean "ejection"/);
  assert.throws(() => createPool({ decay: 5 } as never), /no option "decay". Did you mean "decayMs"/);
  assert.throws(() => roundRobin({ pool: createPool(), slow_start: {} } as never), /Did you mean "slowStart"/);
});
