import type { WireMethod } from "./wire-method.ts";

/** The maximum number of servers whose confirmed schemas a client caches. The oldest is evicted first. */
const maxServers = 1024;

/** What a client caches about a server's schemas, so that later connections send only schema fingerprints. */
export interface ServerMemory {
  /** Methods for which the server has the same schemas. */
  readonly methods: WeakSet<WireMethod>;
  /**
   * Whether request schemas must be sent in full. Set once the server did not know a fingerprint, since the protocol
   * lets a server confirm a method whose request schema differs.
   */
  needsRequests: boolean;
}

/** Caches, per server process, the methods whose schemas match the client's. Shared by a transport's connections. */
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
