// Runs many gossip registries with keys, each on its own sockets. Answers each `Command`, a line of JSON.
import { createInterface } from "node:readline";
import { type GossipRegistry, gossipRegistry, type Snapshot } from "pipit";

export type Command =
  /** Starts registries at once. Each member registers its id for all `services`. Answers with `Started[]`. */
  | { readonly type: "start"; readonly ids: string[]; readonly seeds: string[]; readonly member: boolean }
  /** Ends those of the registries that run here. */
  | { readonly type: "close" | "destroy"; readonly ids: string[] }
  /** Answers with the distinct lists of ids that the registries here have, such as "a b". */
  | { readonly type: "views" };

export interface Started {
  readonly address: string;
  /** The address of the member that answered the join. */
  readonly via: string | undefined;
  readonly firstList: readonly string[];
}

const services = ["watched", "listed"] as const;
const metadata = { note: "x".repeat(200) };
/** Hundreds of registries share each core, so they send less often, and only a closed port fails a probe. */
const timing = {
  probePeriodMs: 4_000,
  ackTimeoutMs: 30_000,
  probeTimeoutMs: 3_600_000,
  confirmTimeoutMs: 10_000,
  gossipIntervalMs: 2_000,
  syncIntervalMs: 4_000,
  joinRetryMs: 10_000,
  observePeriodMs: 10_000,
};
const options = { timing, joinTimeoutMs: 3_600_000, keys: [new Uint8Array(32).fill(1)] };
const registries = new Map<string, GossipRegistry>();
const watched = new Map<string, Snapshot>();

async function start(id: string, seeds: string[], member: boolean): Promise<Started> {
  let via: string | undefined;
  const registry = gossipRegistry({
    ...options,
    id,
    seeds,
    member,
    onEvent(event) {
      if (event.type === "joined") via = event.via;
    },
  });
  registries.set(id, registry);
  const { host, port } = await registry.open();
  const { instances } = await registry.list("watched");
  void watch(registry);
  if (member) for (const service of services) await registry.register({ id, service, host, port, metadata });
  return { address: `${host}:${port}`, via, firstList: instances.map((instance) => instance.id) };
}

async function watch(registry: GossipRegistry): Promise<void> {
  for await (const snapshot of registry.watch("watched")) watched.set(registry.id, snapshot);
  watched.delete(registry.id);
}

async function views(): Promise<string[]> {
  const listed = await Promise.all([...registries.values()].map((registry) => registry.list("listed")));
  const read = ({ instances }: Snapshot): string => instances.map(({ id }) => id).join(" ");
  return [...new Set([...watched.values(), ...listed].map(read))];
}

async function end(id: string, how: "close" | "destroy"): Promise<void> {
  await registries.get(id)?.[how]();
  registries.delete(id);
}

function run(command: Command): Promise<unknown> {
  if (command.type === "views") return views();
  if (command.type === "start") return Promise.all(command.ids.map((id) => start(id, command.seeds, command.member)));
  return Promise.all(command.ids.map((id) => end(id, command.type)));
}

console.log(JSON.stringify("ready"));
for await (const line of createInterface(process.stdin)) console.log(JSON.stringify(await run(JSON.parse(line))));
process.exit();
