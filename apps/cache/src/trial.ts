import { setTimeout as sleep } from "node:timers/promises";
import type { RunningNode, RunningNodes } from "@pipit/nodes";
import { Audit } from "./audit.ts";
import { Cache, Control } from "./contracts.ts";

/** How many reads at once each node gets of a key that none has. */
const coldReads = 1000;

/** Reads the same new key at all nodes at the same time. Returns how many reads there were, and how often the database was asked. */
export async function readCold(
  nodes: readonly RunningNode[],
): Promise<{ readonly reads: number; readonly loads: number }> {
  const loads = async (): Promise<number> => {
    const all = await Promise.all(nodes.map(({ client }) => client.service(Control).counts({})));
    return all.reduce((sum, counts) => sum + counts.loads, 0);
  };
  const before = await loads();
  const replies = await Promise.all(
    nodes.flatMap(({ client }) => {
      const cache = client.service(Cache);
      return Array.from({ length: coldReads }, () => cache.get({ key: "cold" }));
    }),
  );
  return { reads: replies.length, loads: (await loads()) - before };
}

/** What is done to a node while others write and read. */
const faults = {
  "nothing happens": async () => {},
  "b is killed": async ({ process }) => process.kill(),
  "b is restarted": async (node) => node.recover(),
  "b is frozen": async ({ process }) => process.freeze(),
  "b recovers from the freeze": async (node) => node.recover(),
  "b is partitioned": async (node) => node.partition(),
  "b recovers from the partition": async (node) => node.recover(),
} satisfies Record<string, (node: RunningNode) => Promise<void>>;

/** Writes, and reads at all nodes after each acknowledgement, while one of them is killed, frozen and partitioned. */
export async function readAfterWrites(
  { nodes }: Pick<RunningNodes, "nodes">,
  readsPerFault: number,
  note: (line: string) => void = () => {},
): Promise<Audit> {
  const [a, b, c] = nodes as [RunningNode, RunningNode, RunningNode];
  const audit = new Audit();
  /** Reads that a frozen node answers later. */
  const late: Promise<unknown>[] = [];
  for (const [fault, begin] of Object.entries(faults)) {
    const before = { reads: audit.reads, stale: audit.stale };
    audit.longestWriteMs = 0;
    await begin(b);
    for (let i = 0; audit.reads - before.reads < readsPerFault; i++) {
      // Written on both sides of a partition, and read at every node.
      const writer = b.process.state === "running" ? [a, b, c][i % 3] : [a, c][i % 2];
      const key = `key ${i % 5}`;
      await audit.put(writer as RunningNode, key, `${fault}, ${i}`);
      await Promise.all([audit.get(a, key), audit.get(c, key), audit.get(a, key), audit.get(c, key)]);
      if (b.process.state === "running") await audit.get(b, key);
      else if (b.process.state === "frozen" && late.length < 20) late.push(audit.get(b, key));
    }
    if (b.process.state === "running") await Promise.all(late.splice(0));
    const reads = audit.reads - before.reads;
    const stale = audit.stale - before.stale;
    note(`${fault}: ${stale} of ${reads} reads stale, longest write ${Math.round(audit.longestWriteMs)} ms`);
    await sleep(100);
  }
  return audit;
}
