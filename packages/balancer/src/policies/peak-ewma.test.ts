import assert from "node:assert/strict";
import { test } from "node:test";
import { peakEwma } from "@pipit/balancer";
import { endpoints, seeded } from "../../test/support/fixtures.ts";

test("a retry does not return to the endpoint that it excludes, however much faster that one is", () => {
  const balancer = peakEwma({ now: () => 0, random: seeded(1) });
  balancer.update(endpoints(4));
  for (let call = 0; call < 200; call++) {
    const pick = balancer.pick();
    pick?.done({ result: "ok", elapsedMs: pick.endpoint.id === "e0" ? 1 : 100 });
  }
  for (let retry = 0; retry < 20; retry++) {
    const pick = balancer.pick({ exclude: ({ id }) => id === "e0" });
    assert.notEqual(pick?.endpoint.id, "e0");
    pick?.done({ result: "ok", elapsedMs: 100 });
    balancer.pick()?.done({ result: "ok", elapsedMs: 1 });
  }
});
