import assert from "node:assert/strict";
import { test } from "node:test";
import { gossipRegistry } from "@pipit/registry";
import { fakeClock } from "./fake-clock.ts";
import { greeter, withCluster } from "./gossip-nodes.ts";
import { slowDownGossip } from "./gossip-slow-link.ts";

const timeout = 60_000;

test("over a slow link, the first list has all instances that the seed knows", { timeout }, (t) =>
  withCluster(t, async (cluster) => {
    const options = { keys: [new Uint8Array(32).fill(1)], timing: {}, joinTimeoutMs: timeout };
    const seed = await cluster.add("seed", options);
    for (let i = 0; i < 100; i++) await seed.registry.register(greeter(`i${i}`, { metadata: { x: "x".repeat(850) } }));
    slowDownGossip(t, { latencyMs: 60, bytesPerMs: 1_000 });
    const counts = [true, false].map(async (member, i) => {
      const { registry } = await cluster.add(`joiner${i}`, { ...options, member });
      return (await registry.list("greeter")).instances.length;
    });
    assert.deepEqual(await Promise.all(counts), [100, 100]);
  }),
);

test("a lone member does not take the lookups of its seeds for event loop stalls", async () => {
  const clock = fakeClock();
  const seeds: string[] = [];
  const events: string[] = [];
  const timing = { probePeriodMs: 60_000, joinRetryMs: 60_000 };
  await using registry = gossipRegistry({
    clock,
    timing,
    seeds: () => seeds,
    onEvent: ({ type }) => events.push(type),
  });
  seeds.push(`127.0.0.1:${(await registry.open()).port}`);
  await clock.advance(10_000);
  assert.deepEqual([events, registry.stats()?.localHealth], [["notJoined"], 0]);
});
