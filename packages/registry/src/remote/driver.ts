import type { Instance } from "@pipit/core";

/** An instance as a registry server keeps it. */
export interface RemoteEntry {
  readonly instance: Instance;
  /** Whether it takes no new calls, because it is about to leave. */
  readonly draining: boolean;
  /** The registry object that wrote the entry; the empty string if it was another program. */
  readonly owner: string;
}

/**
 * What `remoteRegistry` needs to know of one kind of server, such as etcd.
 *
 * A driver only talks. When to try again, what to keep while the server is away, and what to tell readers is decided above it. So every
 * method may reject, and each request must end after some seconds.
 */
export interface RegistryDriver {
  /** The server in error messages, such as `etcd at https://10.0.0.1:2379`. */
  readonly server: string;
  /** How long the server keeps the entries of a process that has vanished, in milliseconds. */
  readonly ttlMs: number;
  /**
   * Opens a session, whose entries the server removes when the process vanishes. Read-only registries have no such method.
   *
   * @throws RegistryRefusal if trying again would be of no use
   */
  openSession?(): Promise<EntrySession>;
  /** @throws TypeError if this service cannot be followed, because the options say nothing about it */
  assertService?(service: string): void;
  /** Follows a service until `signal` fires. Rejects when the connection is lost; the service is then followed anew. */
  follow(service: string, listener: FollowListener, signal: AbortSignal): Promise<void>;
  /** Closes all connections. All sessions are closed before. */
  close(): void;
}

/** What a driver tells about a service that it follows. */
export interface FollowListener {
  /** All entries of the service: soon, and after each change. */
  onEntries(entries: readonly RemoteEntry[]): void;
  /** An entry is new or has changed, and cannot be read. */
  onIgnored(name: string, error: unknown): void;
}

/** Entries that live as long as the process that wrote them. */
export interface EntrySession {
  /** Resolves when the server has forgotten the session, and its entries with it. */
  readonly ended: Promise<void>;
  /** Writes an entry, or replaces it if the same owner wrote one with this service, id and generation. */
  put(entry: RemoteEntry): Promise<void>;
  /** Removes an entry. Does nothing if there is none. */
  remove(entry: RemoteEntry): Promise<void>;
  /** Whether the server has this entry as it was written. Others may have deleted it. */
  has(entry: RemoteEntry): Promise<boolean>;
  /** Ends the session, with all its entries. */
  close(): Promise<void>;
}

/** The server has answered that it will not do this: wrong credentials, missing rights, an entry that is too large. */
export class RegistryRefusal extends Error {
  override readonly name = "RegistryRefusal";
}
