import assert from "node:assert/strict";
import { test } from "node:test";
import { World } from "./world.ts";

test("every non-member learns of a change at its next poll, however many ask the same member", () => {
  const world = new World({ seed: 1 });
  const member = world.add("member", "10.0.0.1:1");
  const config = { member: false, seeds: [member.address] };
  const observers = Array.from({ length: 100 }, (_, i) => world.add(`observer-${i}`, `10.0.1.${i}:1`, config));
  for (const node of world.nodes) world.start(node);
  world.run(2_000);
  member.core.put("orders/1", new Uint8Array(1), world.nowMs);
  world.run(3_600);
  assert.equal(observers.filter(({ core }) => core.records().length === 1).length, 100);
});
