// Joins the gossip cluster, and prints its address. Arguments: name, gossip addresses of others. Each line of input is
// a `Round`. The records of a round are too large for a rumor, and take several chunks of a transfer.
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { gossipRegistry, type Lease } from "pipit";

export interface Round {
  /** `register` replaces this member's instances. `await` waits for those of the round, and prints the listed ids. */
  readonly action: "register" | "await";
  readonly ids: readonly string[];
}

const service = "earlier.Chunked";
const metadata = { note: "x".repeat(700) };
const [name = "", ...seeds] = process.argv.slice(2);
const registry = gossipRegistry({ id: name, seeds, joinTimeoutMs: 120_000 });
const { host, port } = await registry.open();
let leases: Lease[] = [];

async function register(ids: readonly string[]): Promise<readonly string[]> {
  await Promise.all(leases.map((lease) => lease.release()));
  leases = await Promise.all(ids.map((id) => registry.register({ id, service, host, port, metadata })));
  return ids;
}

async function awaitInstances(ids: readonly string[]): Promise<readonly string[]> {
  for (let tries = 0; ; tries++) {
    const { instances } = await registry.list(service);
    const listed = instances.filter((each) => each.metadata?.["note"] === metadata.note).map(({ id }) => id);
    if (listed.sort().join() === ids.join() || tries === 600) return listed;
    await setTimeout(100);
  }
}

console.log(JSON.stringify(`${host}:${port}`));
for await (const line of createInterface(process.stdin)) {
  const { action, ids } = JSON.parse(line) as Round;
  console.log(JSON.stringify(await (action === "register" ? register(ids) : awaitInstances(ids))));
}
process.exit();
