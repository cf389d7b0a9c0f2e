import assert from "node:assert/strict";
import { test } from "node:test";
import { Node } from "../src/gossip/node/node.ts";
import { cluster } from "./gossip/cluster.ts";

test("with gossipIntervalMs 0, a member that suspects all others does not loop", (t) => {
  const { world, members } = cluster(2, { timing: { gossipIntervalMs: 0 } });
  const [survivor, lost] = members;
  assert.ok(survivor && lost);
  // No timeout can end a synchronous loop, so count its rounds.
  let picks = 0;
  t.mock.method(Node.prototype, "pickMembers", () => (++picks < 5_000 ? [] : assert.fail("endless gossip rounds")));
  world.crash(lost, "down");
  world.run(world.nowMs + 5_000);
  assert.equal(survivor.core.member(lost.id)?.state, "dead");
});
