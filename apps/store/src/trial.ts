import { setTimeout as sleep } from "node:timers/promises";
import type { RunningNode, RunningNodes } from "@pipit/nodes";
import { Control, Store } from "./contracts.ts";
import { damage } from "./start-store.ts";

/** Longest wait until the nodes are equal, in milliseconds. A node that was partitioned is found again within some seconds. */
const longestMs = 60_000;

/** What a step of the trial found. */
export interface Finding {
  readonly what: string;
  readonly ok: boolean;
  readonly ms: number;
}

/** Breaks the nodes in three ways, and waits each time until their tables are equal again. */
export async function* breakAndCompare(store: RunningNodes): AsyncGenerator<Finding> {
  const [a, b, c] = store.nodes as [RunningNode, RunningNode, RunningNode];
  const put = (node: RunningNode, id: string, value: string) => node.client.service(Store).put({ id, value });
  const get = async (node: RunningNode, id: string) => (await node.client.service(Store).get({ id })).value;

  await put(a, "first", "hello");
  yield until("a write at a is read at b and c", async () => {
    return (await get(b, "first")) === "hello" && (await get(c, "first")) === "hello";
  });

  c.process.kill();
  for (let i = 0; i < 500; i++) await put(i % 2 === 0 ? a : b, `row ${i}`, `written while c was dead, ${i}`);
  await c.recover();
  yield until("c, killed for 500 writes, is equal again after its restart", async () => {
    return (await get(c, "row 499")) !== null && (await areEqual(store));
  });

  await c.partition();
  for (let i = 0; i < 50; i++)
    for (const node of [a, b, c]) await put(node, `disputed ${i % 5}`, `${node.id} says ${i}`);
  const differed = !(await areEqual(store));
  await c.recover();
  const merged = await until("what a, b and c wrote while c was partitioned has the same value everywhere", () =>
    areEqual(store),
  );
  // The last writer was c.
  yield { ...merged, ok: merged.ok && differed && (await get(a, "disputed 4")) === "c says 49" };

  const wasThere = await damage(store, "b", "row 77");
  const isNamed = async (): Promise<boolean> => {
    const { repairs } = await b.client.service(Control).state({});
    return repairs.some((text) => text.includes("“row 77”"));
  };
  const repaired = await until("a row that was damaged by hand at b is found, named and repaired", async () => {
    return (await isNamed()) && (await areEqual(store));
  });
  yield { ...repaired, ok: repaired.ok && wasThere && (await get(b, "row 77")) === "written while c was dead, 77" };
}

/** Whether the files of all nodes have the same rows. */
async function areEqual({ nodes }: RunningNodes): Promise<boolean> {
  const states = await Promise.all(nodes.map(({ client }) => client.service(Control).state({}, { timeoutMs: 10_000 })));
  return new Set(states.map(({ digest }) => digest)).size === 1;
}

async function until(what: string, isSo: () => Promise<boolean>): Promise<Finding> {
  const startMs = performance.now();
  for (;;) {
    const ok = await isSo();
    const ms = performance.now() - startMs;
    if (ok || ms > longestMs) return { what, ok, ms };
    await sleep(10);
  }
}
