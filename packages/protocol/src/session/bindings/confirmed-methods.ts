import type { WireMethod } from "./wire-method.ts";

/** The maximum number of servers whose confirmed schemas a client caches. The oldest is evicted first. */
const maxServers = 1024;

/** What a client caches about a server's schemas, so that later connections send only schema fingerprints. */
export interface ServerMemory {
  /** The methods whose schemas this server has confirmed to be the same as the client's. */
  readonly methods: WeakSet<WireMethod>;
  /**
   * Whether the client must send this server full request schemas instead of their fingerprints (hashes). Set once the
   * server did not recognize a fingerprint: it may accept a method although its own request schema differs.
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
