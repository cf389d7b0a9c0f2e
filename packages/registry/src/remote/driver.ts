import type { Instance } from "@pipit/core";

/** A service instance as stored in a registry server such as etcd or ZooKeeper. */
export interface RemoteEntry {
  readonly instance: Instance;
  /** Whether the instance is shutting down and accepts no new calls. */
  readonly draining: boolean;
  /** Random id of the Pipit registry object that wrote the entry; the empty string if another program wrote it. */
  readonly owner: string;
}

/**
 * The adapter between `remoteRegistry` and one kind of server, such as etcd.
 *
 * A driver only performs I/O; `remoteRegistry` handles retries, outages and notifications. Every method may reject, and
 * every request must time out within seconds.
 */
export interface RegistryDriver {
  /** Describes the server in error messages, such as `etcd at https://10.0.0.1:2379`. */
  readonly server: string;
  /** How long the server keeps the entries of a crashed process, in milliseconds. */
  readonly ttlMs: number;
  /**
   * Opens a session, whose entries the server removes if the process dies. Absent in read-only drivers.
   *
   * @throws RegistryRefusal if the failure is not retryable
   */
  openSession?(): Promise<EntrySession>;
  /** Checks that the driver can look up the service. @throws TypeError if its options do not cover the service */
  assertService?(service: string): void;
  /** Lists the names of all registered services, for the command line. */
  services?(): Promise<readonly string[]>;
  /** Watches a service until `signal` aborts. Rejects if the connection is lost, and is then called again. */
  follow(service: string, listener: WatchListener, signal: AbortSignal): Promise<void>;
  /** Closes all connections. Called after all sessions are closed. */
  close(): void;
}

/** Receives a driver's updates for a watched service. */
export interface WatchListener {
  /**
   * Receives all entries of the service, initially and after each change.
   *
   * @param leaving ids of instances that the server reports as unready or terminating. If they are absent from these
   *   entries or the next, they are removed at once, and never taken for the result of an outage.
   */
  onEntries(entries: readonly RemoteEntry[], leaving?: ReadonlySet<string>): void;
  /** Called when a new or changed entry cannot be read or parsed. */
  onIgnored(name: string, error: unknown): void;
}

/** A session with a registry server (an etcd lease, a ZooKeeper session). Its entries vanish if the process dies. */
export interface EntrySession {
  /** Resolves when the registry server has expired this session, and so removed the instances registered in it. */
  readonly ended: Promise<void>;
  /** Writes an instance to the registry server, replacing any with the same owner, service, id and generation. */
  put(entry: RemoteEntry): Promise<void>;
  /** Removes an instance's entry from the registry server. Does nothing if there is none. */
  remove(entry: RemoteEntry): Promise<void>;
  /** Whether the registry server still has this instance's entry unchanged. A third party may have deleted it. */
  has(entry: RemoteEntry): Promise<boolean>;
  /** Ends the session with the registry server, which removes all instances registered in it. */
  close(): Promise<void>;
}

/** A non-retryable rejection by the server: invalid credentials, permission denied, or an oversized entry. */
export class RegistryRefusal extends Error {
  override readonly name = "RegistryRefusal";
}
