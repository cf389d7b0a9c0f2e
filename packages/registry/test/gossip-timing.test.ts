import assert from "node:assert/strict";
import { test } from "node:test";
import { Node } from "../src/gossip/node/node.ts";
import { greeter, withCluster } from "./gossip-nodes.ts";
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

test("a low maxStreamBytes still admits the messages that members send", { timeout: 60_000 }, (t) =>
  withCluster(t, async (nodes) => {
    const options = { timing: { maxStreamBytes: 16_384 }, joinTimeoutMs: 20_000 };
    const seed = await nodes.add("seed", options);
    for (let i = 0; i < 40; i++) await seed.registry.register(greeter(`i${i}`, { metadata: { x: "x".repeat(850) } }));
    const { registry } = await nodes.add("joiner", options);
    assert.equal((await registry.list("greeter")).instances.length, 40);
  }),
);
