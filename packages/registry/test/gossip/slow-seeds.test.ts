import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@pipit/simulation";
import { cheapAead } from "./cheap-aead.ts";
import { cluster, seedsOf } from "./cluster.ts";
import { GossipCore } from "./core.ts";
import type { SimNode, World } from "./world.ts";

test("a node joins even if each answer comes after it has asked again", () => {
  for (const encryption of [{}, { keys: [new Uint8Array(32).fill(1)], aead: cheapAead() }]) {
    for (const member of [true, false]) {
      const { world, members, seen } = cluster(3, encryption);
      members[0]?.core.put("orders/0", new Uint8Array(1), world.nowMs);
      const joiner = world.add("joiner", "10.8.0.1:1", { seeds: seedsOf(members), member });
      startWithSlowStreams(world, joiner);
      world.run(world.nowMs + 30_000);
      assert.equal(seen.filter(({ event }) => event.type === "joined").length, 1);
      assert.equal(joiner.core.records().length, 1);
    }
  }
});

test("a non-member whose answers all come late still learns of changes", () => {
  const { world, members } = cluster(1);
  const watcher = world.add("watcher", "10.8.0.1:1", { seeds: seedsOf(members), member: false });
  startWithSlowStreams(world, watcher, 7_000);
  world.run(world.nowMs + 60_000);
  members[0]?.core.put("orders/0", new Uint8Array(1), world.nowMs);
  world.run(world.nowMs + 60_000);
  assert.equal(watcher.core.records().length, 1);
});

test("a node does not answer its own join, which a load balancer returns after the node has asked another seed", () => {
  const sent: Uint8Array[] = [];
  const core = new GossipCore({ id: "a", address: "a:1", generation: 1, seeds: ["balancer:1"] }, seededRandom(1), {
    stream: (_to, bytes) => sent.push(new Uint8Array(bytes)),
    datagram() {},
    wake() {},
    event() {},
  });
  core.start(0);
  core.tick(0);
  core.setSeeds(["other:1"], 0);
  core.tick(4_000);
  core.receiveStream("#1", sent[0] as Uint8Array, 4_000);
  assert.equal(sent.length, 2);
});

function startWithSlowStreams(world: World, node: SimNode, delayMs = 4_000): void {
  const receive = node.core.receiveStream.bind(node.core);
  node.core.receiveStream = (from, bytes) => world.after(delayMs, () => receive(from, bytes, world.nowMs));
  world.start(node);
}
