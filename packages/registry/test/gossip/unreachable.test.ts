import assert from "node:assert/strict";
import { test } from "node:test";
import { cheapAead } from "./cheap-aead.ts";
import { cluster, seedsOf } from "./cluster.ts";

test("a member that advertises a wrong address reports it once, and no other member does", () => {
  for (const encryption of [{}, { keys: [new Uint8Array(32)], aead: cheapAead() }]) {
    for (const size of [1, 2, 8]) {
      const reported: string[] = [];
      const { world, members } = cluster(size, { ...encryption, onUnreachable: ({ id }) => reported.push(id) });
      world.start(world.add("wrong", "10.9.0.1:1", { seeds: seedsOf(members), address: "10.9.0.2:1" }));
      world.run(world.nowMs + 120_000);
      assert.deepEqual(reported, ["wrong"], `${size} members, ${Object.keys(encryption).join()}`);
    }
  }
});

test("members that are suspected because of stalls and packet loss do not report their address", () => {
  for (let seed = 1; seed <= 7; seed += 2) {
    const { world, members } = cluster(1 + seed, {
      seed,
      onUnreachable: ({ id }) => assert.fail(`${id}, seed ${seed}`),
    });
    world.network.change({ loss: 0.3 });
    const [slow] = members;
    assert.ok(slow);
    for (let round = 0; round < 30; round++) {
      world.stall(slow, 5_000);
      world.run(world.nowMs + 7_000);
    }
    assert.ok(slow.core.self.incarnation > 4, "the slow member had to refute suspicions");
  }
});
