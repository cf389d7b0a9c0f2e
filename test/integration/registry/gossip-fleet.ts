/** Servers that find each other by gossip on loopback, each as a member, and a client that watches them. */
import { type GossipRegistry, type PipitClient, type Server, createClient, createServer, gossipRegistry } from "pipit";
import { memoryReplyStore } from "pipit/server";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";

/** A tenth of the default times, so that a death is noticed in well under a second. */
const timing = {
  probePeriodMs: 100,
  ackTimeoutMs: 60,
  gossipIntervalMs: 30,
  confirmTimeoutMs: 150,
  witnessGraceMs: 400,
  syncIntervalMs: 100,
  joinRetryMs: 100,
  reconnectPeriodMs: 300,
} as const;

/** A server with its own registry, which stands for a server process. */
export interface Replica {
  readonly name: string;
  readonly gossip: string;
  readonly server: Server;
  readonly registry: GossipRegistry;
}

/** Everything that a test opens, so that one call can close it. */
export class GossipFleet {
  readonly #closers: (() => Promise<unknown>)[] = [];
  readonly #replicas: Replica[] = [];

  /** Starts a server called `name`. Give a gossip port to restart one at its earlier address. */
  async start(name: string, port = 0): Promise<Replica> {
    const seeds = this.#replicas.map(({ gossip }) => gossip);
    const registry = gossipRegistry({ id: name, port, seeds, timing });
    const at = await registry.open();
    const server = createServer({ registry, replyStore: memoryReplyStore(), id: name });
    server.handle(Probe, { plain: () => ({ text: name }), safe: () => ({ text: name }) } as never);
    await server.listen({ port: 0 });
    const replica = { name, gossip: `${at.host}:${at.port}`, server, registry };
    this.#replicas.push(replica);
    this.#closers.push(
      () => server.close({ graceMs: 0 }),
      () => registry.destroy(),
    );
    return replica;
  }

  /** Creates a client whose registry is a member too, but serves nothing. */
  async follow(): Promise<{ client: PipitClient; registry: GossipRegistry }> {
    const registry = gossipRegistry({ id: "client", seeds: this.#replicas.map(({ gossip }) => gossip), timing });
    const client = createClient({ target: { registry } });
    this.#closers.push(
      () => client.close(),
      () => registry.destroy(),
    );
    return { client, registry };
  }

  async close(): Promise<void> {
    await Promise.all(this.#closers.map((close) => close()));
  }
}

/** Ends a server as `kill -9` does: its registration is not removed, and no member is told. */
export async function kill({ registry, server }: Replica): Promise<void> {
  await registry.destroy();
  await server.close({ graceMs: 0 });
}

/** Watches the service until its instances are these, such as `a up, b stale`. */
export async function reads(registry: GossipRegistry, wanted: string): Promise<void> {
  for await (const { instances } of registry.watch(Probe.name)) {
    if (instances.map(({ id, state }) => `${id} ${state}`).join(", ") === wanted) return;
  }
}
