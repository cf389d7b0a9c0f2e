import type { Instance } from "@pipit/core";

/** A service instance as stored in a registry server. Drivers treat entries as immutable. */
export interface RemoteEntry {
  /** Build it with `createInstance` or `decodeEntry`, which validate and freeze it. */
  readonly instance: Instance;
  /** Whether the instance accepts no new calls, as during shutdown. A later entry may clear the flag. */
  readonly draining: boolean;
  /**
   * Random id of the registry object that wrote the entry, by which it recognizes its own; the empty string if another
   * program wrote it.
   */
  readonly owner: string;
}

/**
 * The adapter between `remoteRegistry` and one kind of server, such as etcd.
 *
 * A driver only performs I/O; `remoteRegistry` handles retries, outages and notifications. Every method may reject, and
 * every request must time out within seconds.
 *
 * @remarks `encodeEntry` and `decodeEntry` convert an entry to and from the JSON that the built-in registries store.
 * Throw a `RegistryRefusal` for an error that a retry cannot fix, such as wrong credentials, so that `register` fails
 * at once.
 */
export interface RegistryDriver {
  /** Describes the server in error messages, such as `etcd at https://10.0.0.1:2379`. */
  readonly server: string;
  /** @internal The number of equivalent servers, if each failure makes the driver move to the next one. */
  readonly serverCount?: number;
  /**
   * The time in which the server notices a crashed process, and a process its lost session, in milliseconds. After an
   * outage, missing instances stay listed for this long plus 10 s. May be 0 in a read-only driver.
   */
  readonly ttlMs: number;
  /**
   * @internal Whether the server stores its lists durably, and no session keeps an entry alive. An instance that it omits
   * was then removed on purpose, so `emptyProtection` is off by default.
   */
  readonly hasDurableLists?: boolean;
  /**
   * Whether `watch` omits a draining instance, and reports it as leaving. A process's own instance then returns to its
   * snapshots as soon as it serves again, before the server lists it. Default false.
   */
  readonly omitsDraining?: boolean;
  /**
   * @internal Whether `leaving` also names instances that the server has but that `watch` has never listed, as for a
   * missing tag. Otherwise a removal can only be about an instance that was listed.
   */
  readonly reportsHidden?: boolean;
  /**
   * Opens a session, whose entries the server removes if the process dies. Absent in read-only drivers.
   *
   * @throws RegistryRefusal if the failure is not retryable
   */
  openSession?(): Promise<EntrySession>;
  /** Checks that the driver can look up the service. @throws TypeError if its options do not cover the service */
  assertService?(service: string): void;
  /** @internal Like {@link assertService}, before a registration. A driver may register what it cannot look up. */
  assertCanRegister?(service: string): void;
  /** Lists the names of all registered services, for the command line. */
  services?(): Promise<readonly string[]>;
  /**
   * Reports a service's entries to `listener` until `signal` aborts. Rejects if the connection is lost. If it settles
   * earlier, it is called again after a backoff. An idle watch should not keep the process alive.
   */
  watch(service: string, listener: WatchListener, signal: AbortSignal): Promise<void>;
  /** @internal Called when a client cannot reach an instance of a watched service, so the list may be outdated. */
  onUnreachable?(service: string): void;
  /** Closes all connections. Called once, after the session is closed and all watches are aborted. */
  close(): void | Promise<void>;
}

/** A driver that may store a service under another name, by the option `names`. */
export interface RenamingDriver extends RegistryDriver {
  /** Reads the entries under one of the server's names, each with the service that registered it. */
  readUnder(name: string, listener: Pick<WatchListener, "onIgnored">): Promise<readonly RemoteEntry[]>;
}

/** Receives a driver's updates for a watched service. */
export interface WatchListener {
  /**
   * Receives all entries of the service, initially and after each change. Passing the same object for an unchanged
   * entry saves work.
   *
   * @remarks For a large service, report one list for the events that arrive together.
   *
   * @param leaving ids of instances that the server reports as unready or terminating. If they are absent from these
   *   entries or the next, they are removed at once, and never taken for the result of an outage.
   */
  onEntries(entries: readonly RemoteEntry[], leaving?: ReadonlySet<string>): void;
  /** Called when a new or changed entry cannot be read or parsed. */
  onIgnored(name: string, error: unknown): void;
  /** @internal How many of the entries the listener uses. It judges a removal by its share of these. */
  readonly maxInstances?: number;
}

/**
 * A session with a registry server (an etcd lease, a ZooKeeper session). Its entries vanish if the process dies, so the
 * driver keeps it alive. Calls of `put` and `remove` never overlap.
 *
 * @remarks `encodeEntry` and `decodeEntry` convert entries to and from text.
 */
export interface EntrySession {
  /** Resolves when the session is lost. It is then dropped without `close`, and a new one gets all entries again. */
  readonly ended: Promise<void>;
  /** Writes an instance to the registry server, replacing any with the same owner, service, id and generation. */
  put(entry: RemoteEntry): Promise<void>;
  /**
   * Removes the entry with this service, id and generation from the registry server. Does nothing if there is none, as
   * after a `put` that was refused.
   *
   * @remarks It is also called after a `put` that failed or outlasted its session. Match the entry's generation as well
   * as its id, or you may delete a live instance.
   */
  remove(entry: RemoteEntry): Promise<void>;
  /** Whether the server still has the entry. Polled every three TTLs, to restore entries that a third party deleted. */
  has?(entry: RemoteEntry): Promise<boolean>;
  /** Ends the session with the registry server, which removes all instances registered in it. */
  close(): Promise<void>;
}

/**
 * A rejection by the server that an immediate retry cannot fix: invalid credentials, permission denied, or an oversized
 * entry. It fails `register` at once, whereas other errors are retried for 20 s.
 */
export class RegistryRefusal extends Error {
  override readonly name = "RegistryRefusal";
}
