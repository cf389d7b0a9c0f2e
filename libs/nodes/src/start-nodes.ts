import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient, gossipRegistry, type PipitClient } from "pipit";
import { freezeBetweenTurns } from "./processes/freezer.ts";
import { NodeProcess } from "./processes/node-process.ts";
import { Nursery } from "./processes/nursery.ts";
import { buildPrograms, programFile } from "./processes/programs.ts";
import { type NodeSettings, setPartitioned, Wire } from "./run-node.ts";

/** Options of {@link startNodes}. */
export interface StartNodesOptions {
  /** Folder of the sources, in which `node/main.ts` is the program of a node. */
  readonly sources: string;
  readonly ids: readonly string[];
  /** Further settings of all nodes. */
  readonly settings?: object | undefined;
}

/** A node with a client, and the faults that can be injected. */
export interface RunningNode {
  readonly id: string;
  /** Where it serves users, as `host:port`. A restart keeps the address. */
  readonly address: string;
  readonly process: NodeProcess;
  /** Calls this node, also after it was started again. */
  readonly client: PipitClient;
  readonly isPartitioned: boolean;
  /** Partitions the node from the other nodes. Its users still reach it. */
  partition(): Promise<void>;
  /** Ends any fault, and restarts the node if it was killed. Resolves when it serves. */
  recover(): Promise<void>;
}

/** Nodes on this machine. */
export interface RunningNodes {
  readonly nodes: readonly RunningNode[];
  /** Has their files. It is deleted at the end. */
  readonly folder: string;
  close(): Promise<void>;
}

/** Starts nodes on loopback, on free ports. They find each other by gossip; this process is the member that they join through. */
export async function startNodes({ sources, ids, settings }: StartNodesOptions): Promise<RunningNodes> {
  const folder = mkdtempSync(join(tmpdir(), "pipit-nodes-"));
  const programs = join(folder, "programs");
  const key = randomBytes(32);
  const registry = gossipRegistry({ keys: [key], onEvent: () => {} });
  const nursery = new Nursery(folder);
  const nodes: RunningNode[] = [];

  async function close(): Promise<void> {
    await Promise.all(nodes.map(({ client }) => client.close({ graceMs: 0 })));
    await Promise.all(nodes.map(({ process }) => process.stop()));
    nursery.close();
    await registry.destroy();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }

  try {
    const { host, port } = await registry.open();
    const common = { ...settings, folder, key: key.toString("hex"), seeds: [`${host}:${port}`] };
    await buildPrograms({ sources, names: ["node"], folder: programs });
    const start = (id: string): Promise<RunningNode> =>
      startNode(id, (own) => nursery.start(programFile(programs, "node"), { ...common, ...own }));
    // If one cannot start, the others still end in order.
    const starts = await Promise.allSettled(ids.map(start));
    for (const each of starts) if (each.status === "fulfilled") nodes.push(each.value);
    for (const each of starts) if (each.status === "rejected") throw each.reason;
    await Promise.all(nodes.map((node) => findsAll(node, ids.length)));
  } catch (error) {
    await close();
    throw error;
  }
  return { nodes, folder, close };
}

/** Gossip takes a moment. Until then a node would think that it is alone. */
async function findsAll({ client }: RunningNode, count: number): Promise<void> {
  while ((await client.service(Wire).found({})).count < count) await sleep(20);
}

async function startNode(
  id: string,
  spawn: (own: Pick<NodeSettings, "id" | "port">) => ReturnType<Nursery["start"]>,
): Promise<RunningNode> {
  let port = 0;
  let isPartitioned = false;
  const process = new NodeProcess(id, () => spawn({ id, port }), freezeBetweenTurns);
  const address = (await process.start()) ?? "";
  // After a restart it is at the same address.
  port = Number(address.slice(address.lastIndexOf(":") + 1));
  const client = createClient({ target: address });
  return {
    id,
    address,
    process,
    client,
    get isPartitioned() {
      return isPartitioned && process.state !== "crashed";
    },
    async partition() {
      await setPartitioned(client, true);
      isPartitioned = true;
    },
    async recover() {
      const wasRunning = process.pid !== 0;
      await process.revive();
      if (isPartitioned && wasRunning) await setPartitioned(client, false);
      isPartitioned = false;
    },
  };
}
