import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lease } from "@pipit/core";
import { greeter, sees, withCluster } from "./gossip-nodes.ts";
import { slowDownGossip } from "./gossip-slow-link.ts";

const timeout = 240_000;
const options = { keys: [new Uint8Array(32).fill(1)], timing: {}, joinTimeoutMs: timeout };
/** With these records, a join takes over 64 messages, which is more than a replay window of consecutive counters. */
const metadata = { note: "x".repeat(850) };
const instancesPerOwner = 1_000;

for (const link of [
  { latencyMs: 150, bytesPerMs: 2_000 },
  { latencyMs: 400, bytesPerMs: 400 },
]) {
  const name = `${link.latencyMs} ms and ${link.bytesPerMs} kB/s`;
  test(`over a link of ${name} that reorders, first lists are complete, and all views end equal`, { timeout }, (t) =>
    withCluster(t, async (cluster) => {
      const leases = new Map<string, Lease>();
      const allAgree = (): Promise<unknown> => {
        const wanted = [...leases.keys()].sort().map((id) => `${id} up`);
        return Promise.all(cluster.nodes.map(({ registry }) => sees(registry, wanted.join(", "))));
      };
      for (const owner of ["a", "b", "c"]) {
        const { registry } = await cluster.add(owner, options);
        for (let i = 0; i < instancesPerOwner; i++)
          leases.set(owner + i, await registry.register(greeter(owner + i, { metadata })));
      }
      await allAgree();

      slowDownGossip(t, link);
      const joins = [true, true, true, false, false, false].map(async (member, i) => {
        const { registry } = await cluster.add(`joiner${i}`, { ...options, member });
        assert.equal((await registry.list("greeter")).instances.length, leases.size, `the first list of joiner${i}`);
        return member ? [registry] : [];
      });
      const members = (await Promise.all(joins)).flat();

      for (const registry of members) leases.set(registry.id, await registry.register(greeter(registry.id)));
      for (const [id, lease] of leases) {
        if (!id.endsWith("7")) continue;
        await lease.release();
        leases.delete(id);
      }
      await allAgree();
    }),
  );
}
