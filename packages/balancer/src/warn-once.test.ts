// Runs in its own process: each warning is emitted once per process.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createPool, maglev, ringHash, roundRobin } from "@pipit/balancer";
import { warningsOf } from "../../../tooling/warnings.ts";
import { endpoints, take } from "../test/support/fixtures.ts";

function report(results: readonly unknown[], options: object = {}): void {
  const balancer = ringHash(options);
  balancer.update(endpoints(3));
  for (const result of results) {
    for (const untimed of [true, false])
      balancer.pick({ hashKey: "7" })?.done({ result: result as never, untimed, elapsedMs: 1 });
  }
}

test("valid results and a program's own settings cause no warning", async () => {
  const settings = { poolSize: 3, slow: true, eject: true, ejection: {}, subset: undefined };
  assert.deepEqual(await warningsOf(() => report(["ok", "failed", "cancelled", "refused", undefined], settings)), []);
});

test("an unknown result is reported once", async () => {
  assert.deepEqual(await warningsOf(() => report(["error", "error"])), [
    'The balancer ignores the result "error". Expected "ok", "failed", "cancelled" or "refused"',
  ]);
});

test("numeric hash keys are reported once, and stay on their one endpoint", async () => {
  const balancer = maglev();
  balancer.update(endpoints(3));
  const warnings = await warningsOf(() => {
    const ids = [1, 2, 3, 4, 5, 6].flatMap((key) => take(balancer, 1, { hashKey: key as never }));
    assert.equal(new Set(ids).size, 1);
  });
  assert.match(warnings.join("\n"), /^A hashKey .* pass String\(value\)$/);
});

test("a misspelt option is reported by a policy, a pool, and a policy that shares a pool", async () => {
  const warnings = await warningsOf(() => {
    roundRobin({ eject: {} } as never);
    roundRobin({ pool: createPool({ decay: 5 } as never), slow_start: {} } as never);
  });
  assert.deepEqual(warnings, [
    'The balancer ignores the option "eject". Did you mean "ejection"?',
    'The balancer ignores the option "decay". Did you mean "decayMs"?',
    'The balancer ignores the option "slow_start". Did you mean "slowStart"?',
  ]);
});
