import assert from "node:assert/strict";
import { test } from "node:test";
import { cluster, seedsOf } from "./cluster.ts";
import { type SimNode, World } from "./world.ts";
import { sampleSize } from "../../../../tooling/sample.ts";

test("of two owners of one id that announce one address, the one that is reached there stays, and the other says so", () => {
  for (let seed = 1; seed <= sampleSize(10); seed++) {
    const { world, members, seen } = cluster(5, { seed });
    const seeds = seedsOf(members);
    const isFirst = seed % 2;
    const [stays, goes] = ["10.9.0.1:1", "10.9.0.2:1"].map((address, index) =>
      world.add("twin", address, { seeds, address: "10.9.0.1:1", generation: index === isFirst ? 5 : 9 }),
    ) as [SimNode, SimNode];
    for (const twin of isFirst === 0 ? [stays, goes] : [goes, stays]) {
      world.start(twin);
      world.run(world.nowMs + 3_000);
    }
    world.run(world.nowMs + 20_000);
    const conflicts = seen.filter(({ event }) => event.type === "conflict").map(({ address }) => address);
    assert.deepEqual(conflicts, [goes.address], `seed ${seed}`);
    seen.length = 0;
    world.run(world.nowMs + 60_000);
    assert.deepEqual(seen, [], "then nothing happens any more");
    assert.equal(members[0]?.core.member("twin")?.generation, stays.core.self.generation);
  }
});

test("of three owners of one id and generation that join through different members, one stays", () => {
  for (let seed = 1; seed <= sampleSize(10); seed++) {
    const { world, members, seen } = cluster(9, { seed });
    const triplets = [1, 2, 3].map((i) =>
      world.add("triplet", `10.9.0.${i}:1`, { generation: 7, seeds: [members[i]?.address ?? ""] }),
    );
    for (const triplet of triplets) world.start(triplet);
    world.run(world.nowMs + 60_000);
    const lost = seen.filter(({ event }) => event.type === "conflict");
    assert.equal(lost.length, 2, `seed ${seed}`);
    const [stays] = triplets.filter(({ address }) => !lost.some((loser) => loser.address === address));
    for (const { core } of members) assert.equal(core.member("triplet")?.address, stays?.address);
  }
});

test("a process that gets the address of a dead member, and belongs to another cluster, stays a stranger", () => {
  for (const afterMs of [0, 100, 60_000]) {
    for (let seed = 1; seed <= sampleSize(10); seed++) {
      const { world, members, seen } = cluster(4, { seed });
      const [lost] = members as [SimNode];
      for (const { core } of members) core.setSeeds([], world.nowMs);
      const observer = world.add("observer", "10.8.0.1:1", { member: false, seeds: seedsOf(members.slice(1)) });
      world.start(observer);
      world.run(world.nowMs + 2_000);
      world.crash(lost, "down");
      world.run(world.nowMs + afterMs);
      const stranger = world.add("stranger", lost.address);
      const friend = world.add("friend", "10.7.0.1:1", { seeds: [stranger.address] });
      for (const node of [stranger, friend]) world.start(node);
      world.run(world.nowMs + 300_000);
      const known = (node: SimNode): string[] =>
        node.core
          .members()
          .map(({ id }) => id)
          .sort();
      const ours = members
        .slice(1)
        .map(({ id }) => id)
        .sort();
      for (const node of [...members.slice(1), observer])
        assert.deepEqual(known(node), ours, `${afterMs} ms, seed ${seed}`);
      for (const node of [stranger, friend]) assert.deepEqual(known(node), ["friend", "stranger"]);
      assert.deepEqual(
        seen.filter(({ event }) => event.type === "conflict"),
        [],
      );
    }
  }
});

test("an observer does not follow a process of another cluster that gets the address of the last member", () => {
  for (let seed = 1; seed <= sampleSize(10); seed++) {
    const world = new World({ seed });
    const member = world.add("member", "10.0.0.1:1");
    const observer = world.add("observer", "10.0.0.2:1", { member: false, seeds: ["10.0.0.3:1"] });
    const gone = world.add("gone", "10.0.0.3:1", { seeds: [member.address] });
    for (const node of [member, gone]) world.start(node);
    world.run(3_000);
    world.start(observer);
    world.run(6_000);
    for (const node of [gone, member]) world.crash(node, "down");
    world.start(world.add("stranger", member.address));
    world.run(60_000);
    assert.equal(observer.core.member("stranger"), undefined, `seed ${seed}`);
  }
});
