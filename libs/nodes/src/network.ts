import { randomBytes } from "node:crypto";
import { gossipRegistry, type GossipRegistry, type Transport } from "pipit";
import { Cable } from "./cable.ts";

/** What a node needs to find the others. */
export interface NetworkSettings {
  /** Its name among the members. */
  readonly id: string;
  /** Gossip addresses of members that run. */
  readonly seeds: readonly string[];
  /** Key of the cluster, in hex. */
  readonly key: string;
}

/** A node's membership and connections, which can be partitioned from the other nodes without notifying them. */
export class Network {
  readonly registry: GossipRegistry;
  readonly #cable = new Cable();
  readonly #key: Uint8Array;

  constructor({ id, seeds, key }: NetworkSettings) {
    this.#key = Buffer.from(key, "hex");
    this.registry = gossipRegistry({
      id,
      seeds,
      keys: [this.#key],
      // Who watches for some minutes wants to see soon that a node is frozen, and that it is back.
      timing: { frozenTimeoutMs: 2000, reconnectPeriodMs: 1000 },
      onEvent: () => {},
    });
  }

  /** Carries the calls between nodes. */
  get transport(): Transport {
    return this.#cable.transport;
  }

  /** Nothing passes any more. Gossip goes on with a key that nobody else has, so each side finds the other dead. */
  async partition(): Promise<void> {
    this.#cable.pull();
    await this.registry.setKeys([randomBytes(32)]);
  }

  async recover(): Promise<void> {
    this.#cable.plugIn();
    await this.registry.setKeys([this.#key]);
  }
}
