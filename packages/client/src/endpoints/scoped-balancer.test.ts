import assert from "node:assert/strict";
import { test } from "node:test";
import { keepScope } from "@pipit/core/internal";
import { warningsOf } from "../../../../tooling/warnings.ts";
import { scopedBalancer } from "./scoped-balancer.ts";

test("the errors of a custom balancer's pick and done are warnings", async () => {
  const endpoint = { id: "a", address: "a:1" };
  const dones: (() => unknown)[] = [() => assert.fail("done throws"), async () => assert.fail("done rejects")];
  const balancer = scopedBalancer(keepScope(), () => ({
    update: () => undefined,
    pick: () => ({ endpoint, tier: "suspect", done: dones.shift() ?? assert.fail("pick throws") }),
  }));
  const warnings = await warningsOf(() => {
    for (const pick of [balancer.pick(), balancer.pick()]) {
      assert.deepEqual([pick?.endpoint, pick?.tier], [endpoint, "suspect"]);
      pick?.done({ result: "ok", elapsedMs: 0 });
    }
    assert.equal(balancer.pick(), undefined);
  });
  assert.deepEqual(warnings.sort(), ["done rejects", "done throws", "pick throws"]);
});
