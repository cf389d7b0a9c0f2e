import type { WireMethod } from "./wire-method.ts";

/** The maximum number of servers to remember. The oldest is evicted first. */
const maxServers = 1024;

/** A client's knowledge of a server across connections, which lets it bind methods again by fingerprint alone. */
export interface ServerMemory {
  /** Methods for which the server has the same schemas. */
  readonly methods: WeakSet<WireMethod>;
  /**
   * True if the server did not know a fingerprint. The protocol lets a server confirm a method whose request schema
   * differs, so request schemas are then sent in full.
   */
  needsRequests: boolean;
}

/** Remembers servers by id and generation, for all connections of a transport. */
export class ConfirmedMethods {
  readonly #servers = new Map<string, ServerMemory>();

  of(server: string): ServerMemory {
    let memory = this.#servers.get(server);
    if (memory === undefined) {
      memory = { methods: new WeakSet(), needsRequests: false };
      this.#servers.set(server, memory);
      const [oldest] = this.#servers.keys();
      if (this.#servers.size > maxServers && oldest !== undefined) this.#servers.delete(oldest);
    }
    return memory;
  }
}
