import assert from "node:assert/strict";
import { test } from "node:test";
import { World } from "./world.ts";

/** What seed 42 must give on every Node version. It changes only with the protocol: then take the new value from the failure. */
const traceOf42 = "395c9ebe";

function trace(seed: number): string {
  const world = new World({ seed });
  const members = world.bootstrap(40);
  world.network.change({ loss: 0.1, duplication: 0.02, reordering: 0.05 });
  members[4]?.core.put("orders/4", new Uint8Array(100), world.nowMs);
  world.run(world.nowMs + 5_000);
  for (const m of members.slice(5, 8)) world.crash(m, "dark");
  for (const m of members.slice(8, 10)) world.stall(m, 4_000);
  world.run(world.nowMs + 20_000);
  for (const m of members.slice(5, 8)) world.restart(m, { seeds: members.slice(0, 3).map((s) => s.address) });
  world.run(world.nowMs + 10_000);
  return (world.trace >>> 0).toString(16);
}

test("one seed gives one trace, on every version of Node", () => {
  assert.equal(trace(42), traceOf42);
});

test("another seed gives another trace", () => {
  assert.notEqual(trace(43), trace(42));
});
