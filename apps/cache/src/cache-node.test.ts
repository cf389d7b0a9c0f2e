import assert from "node:assert/strict";
import { test } from "node:test";
import { between } from "pipit/testing";
import { sampleOf } from "../../../tooling/sample.ts";
import { cluster, names } from "../test/cluster.ts";
import { leaseMs } from "./cache-node.ts";

test("1,000 simultaneous reads at each of three nodes load a cold key once", async () => {
  const { clock, nodes } = await cluster(1);
  const reads = nodes.flatMap(({ node }) => Array.from({ length: 1000 }, () => node.get("cold")));
  const entries = await clock.runUntil(Promise.all(reads));
  assert.deepEqual(new Set(entries.map(({ version }) => version)), new Set([0]));
  assert.equal(
    nodes.reduce((sum, { node }) => sum + node.counts.loads, 0),
    1,
  );
});

const faultRuns = [
  [1, "nodes freeze and are partitioned"],
  [2, "nodes freeze and are partitioned"],
  [3, "also the database is slow or gone, and clocks are set"],
  [4, "also the database is slow or gone, and clocks are set"],
] as const;

for (const [seed, what] of sampleOf(faultRuns, 2)) {
  test(`no read is older than a write that was acknowledged before it, while ${what} (seed ${seed})`, async () => {
    const isAllBroken = seed > 2;
    const { clock, random, network, nodes, faults } = await cluster(seed);
    const acknowledged = new Map<string, number>();
    const any = <T>(list: readonly T[]): T => list[between(random, 0, list.length - 1)] as T;
    const pause = (ms: number) => new Promise<void>((resolve) => void clock.after(ms, resolve));
    const endMs = clock.now() + 20_000;
    const seen = { reads: 0, writes: 0, longestMs: 0, hits: 0 };

    const reader = async ({ id, node }: (typeof nodes)[number]): Promise<void> => {
      while (clock.now() < endMs) {
        const key = any(["x", "y", "z"]);
        const newest = acknowledged.get(key) ?? 0;
        // Without the database there is an error, not an old value.
        const entry = await node.get(key).catch(() => undefined);
        if (entry === undefined) {
          assert.ok(isAllBroken);
        } else {
          const { version } = entry;
          assert.ok(version >= newest, `${id} read version ${version} of ${key} after ${newest} was acknowledged`);
          seen.reads += 1;
        }
        await pause(between(random, 0, 20));
      }
    };
    const writer = async ({ host, node }: (typeof nodes)[number]): Promise<void> => {
      while (clock.now() < endMs) {
        const key = any(["x", "y", "z"]);
        const startMs = clock.now();
        const change = await node.put(key, "value").catch(() => undefined);
        if (change === undefined) {
          assert.ok(isAllBroken);
        } else {
          acknowledged.set(key, Math.max(change.version, acknowledged.get(key) ?? 0));
          seen.writes += 1;
        }
        // A writer that was frozen itself takes as long as that.
        if (host.hostName === "a") seen.longestMs = Math.max(seen.longestMs, clock.now() - startMs);
        await pause(between(random, 0, 200));
      }
    };
    const breaker = async (): Promise<void> => {
      while (clock.now() < endMs) {
        const victim = any(nodes.slice(1));
        const ms = between(random, 0, 3000);
        if (between(random, 0, 1) === 0) {
          victim.host.freeze();
          await pause(ms);
          victim.host.thaw();
        } else {
          const others = names.filter((name) => name !== victim.id);
          network.partition([victim.id], others);
          await pause(ms);
          network.heal();
        }
        await pause(between(random, 0, 500));
      }
    };
    const breakMore = async (): Promise<void> => {
      while (clock.now() < endMs) {
        await pause(between(random, 0, 2000));
        any(nodes).wall.offsetMs = between(random, -7_200_000, 7_200_000);
        faults.slowestMs = any([4, 100, 800]);
        faults.isGone = any([true, false]);
        await pause(between(random, 0, 1500));
        faults.isGone = false;
        faults.slowestMs = 4;
      }
    };
    const breakers = isAllBroken ? [breaker(), breakMore()] : [breaker()];
    await clock.runUntil(
      Promise.all([...nodes.flatMap((node) => [reader(node), reader(node), writer(node)]), ...breakers]),
    );
    for (const { node } of nodes) seen.hits += node.counts.hits;
    assert.ok(seen.reads > 1000 && seen.writes > 50 && seen.hits > 200, JSON.stringify(seen));
    assert.ok(isAllBroken || seen.longestMs < leaseMs * 1.3, `a write took ${seen.longestMs} ms`);
  });
}

test("simultaneous writes of one key at all nodes are all committed, each node's in their order", async () => {
  const { clock, nodes } = await cluster(1);
  const writes = nodes.map(({ node }) => Promise.all(Array.from({ length: 20 }, () => node.put("key", "value"))));
  const versions = (await clock.runUntil(Promise.all(writes))).map((changes) => changes.map(({ version }) => version));
  assert.equal(new Set(versions.flat()).size, 60);
  for (const own of versions)
    assert.deepEqual(
      own,
      own.toSorted((a, b) => a - b),
    );
});

test("a key that SQLite or PostgreSQL would change is refused", async () => {
  const [first] = (await cluster(1)).nodes;
  const node = first!.node;
  for (const text of ["a\0b", "a\ud800b"]) {
    for (const call of [node.get(text), node.put(text, "value"), node.put("key", text)]) {
      await assert.rejects(call, { code: "invalid_argument" });
    }
  }
});
