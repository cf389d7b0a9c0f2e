import type { Clock } from "@pipit/registry";
import type { TlsSettings } from "../remote/tls.ts";
import {
  connectZooKeeper,
  type ZooKeeperConnection,
  hasCode,
  operations,
  unless,
  type ZooKeeperSession,
  zooKeeperCodes,
} from "./connection.ts";
import { type JuteReader, type JuteWriter, readStat } from "./jute.ts";
import type { DigestAuth } from "./digest-auth.ts";

/** How long to wait before a lost connection of a session is replaced, in milliseconds. */
const reconnectMs = 500;

const allRights = 31;
const anyWatcher = 3;
const recursiveWatch = 1;

/** Options of {@link ZooKeeperClient}. */
export interface ZooKeeperClientOptions {
  readonly servers: readonly { readonly host: string; readonly port: number }[];
  /** Returns the TLS settings for a new connection. Absent without TLS. */
  readonly tls: (() => Promise<TlsSettings>) | undefined;
  /** Digest authentication. Created znodes are then restricted to its user. */
  readonly auth: DigestAuth | undefined;
  /** How long the session, and with it the ephemeral nodes, outlive the connection, in milliseconds. */
  readonly sessionTimeoutMs: number;
  readonly clock: Clock;
}

/** The data and metadata of a znode. */
export interface ZooKeeperNode {
  readonly data: string;
  /** Id of the session that owns this ephemeral znode; 0 if it is persistent. */
  readonly owner: bigint;
  /** The data version, incremented by each write. */
  readonly version: number;
}

/**
 * A minimal client for ZooKeeper 3.6 or newer: persistent and ephemeral znodes, and recursive watches.
 *
 * It connects on first use, and keeps its session by reconnecting to any of the servers.
 */
export class ZooKeeperClient {
  readonly #options: ZooKeeperClientOptions;
  readonly #watches = new Set<Watch>();
  #session: ZooKeeperSession;
  #connection: Promise<ZooKeeperConnection> | undefined;
  #onSessionEnded: (() => void)[] = [];
  #at = 0;
  #cancelReconnect: (() => void) | undefined;
  #isClosed = false;

  constructor(options: ZooKeeperClientOptions) {
    this.#options = options;
    this.#session = this.#newSession();
  }

  /** Connects if needed. `ended` resolves when the current session, with its ephemeral znodes, has ended. */
  async session(): Promise<{ readonly ended: Promise<void> }> {
    await this.#connect();
    return { ended: new Promise((resolve) => this.#onSessionEnded.push(resolve)) };
  }

  /** Creates a node. @throws ZooKeeperError, with the code `nodeExists` or `noNode` (the parent) */
  async create(path: string, data: string, { isEphemeral }: { readonly isEphemeral: boolean }): Promise<void> {
    const [scheme, who] = this.#options.auth === undefined ? ["world", "anyone"] : ["auth", ""];
    await this.#request(operations.create, path, (to) => {
      to.text(path).text(data).int(1).int(allRights).text(scheme).text(who);
      to.int(isEphemeral ? 1 : 0);
    });
  }

  /** Creates a persistent znode and any missing ancestors. Does nothing if the znode exists. */
  async createFolder(path: string, data = ""): Promise<void> {
    await unless([zooKeeperCodes.nodeExists], this.createWithParents(path, data, { isEphemeral: false }));
  }

  /** Creates a znode and its missing ancestors, working upwards since the user may lack permissions near the root. */
  async createWithParents(path: string, data: string, options: { readonly isEphemeral: boolean }): Promise<void> {
    try {
      await this.create(path, data, options);
    } catch (error) {
      const parent = path.slice(0, path.lastIndexOf("/"));
      if (!hasCode(error, zooKeeperCodes.noNode) || parent === "") throw error;
      await this.createFolder(parent);
      await this.create(path, data, options);
    }
  }

  /** Creates or updates an ephemeral znode of the current session. */
  async putEphemeral(path: string, data: string): Promise<void> {
    const known = await this.read(path);
    if (known?.owner === this.#session.id) return known.data === data ? undefined : this.write(path, data);
    // A znode of an earlier session would be deleted when that session expires.
    if (known !== undefined) await this.remove(path);
    await this.createWithParents(path, data, { isEphemeral: true });
  }

  /** Whether the current session owns an ephemeral znode with this data. */
  async hasEphemeral(path: string, data: string): Promise<boolean> {
    const known = await this.read(path);
    return known?.owner === this.#session.id && known.data === data;
  }

  /** Removes an ephemeral znode, unless another session has replaced it. */
  async removeEphemeral(path: string): Promise<void> {
    const known = await this.read(path);
    if (known?.owner === this.#session.id) await this.remove(path);
  }

  /**
   * Replaces the data of a znode.
   *
   * @param version the expected version, for compare-and-set
   * @throws ZooKeeperError with the code `noNode` if it does not exist, or `badVersion` on a version mismatch
   */
  async write(path: string, data: string, version = -1): Promise<void> {
    await this.#request(operations.setData, path, (to) => to.text(path).text(data).int(version));
  }

  /** Removes a node, if it exists. */
  async remove(path: string): Promise<void> {
    await unless(
      [zooKeeperCodes.noNode],
      this.#request(operations.delete, path, (to) => to.text(path).int(-1)),
    );
  }

  /**
   * Reads a node; `undefined` if it does not exist.
   *
   * @param onDenied if given, receives the error for a node whose ACL forbids reading, which then counts as absent
   */
  async read(path: string, onDenied?: (error: unknown) => void): Promise<ZooKeeperNode | undefined> {
    const reader = await unless(
      [zooKeeperCodes.noNode],
      this.#request(operations.getData, path, (to) => to.text(path).bool(false)),
    ).catch((error: unknown) => {
      if (onDenied === undefined || !hasCode(error, zooKeeperCodes.noAuth)) throw error;
      onDenied(error);
      return undefined;
    });
    return reader && { data: reader.text(), ...readStat(reader) };
  }

  /** Returns the names of a znode's children, or an empty list if it does not exist. */
  async children(path: string): Promise<string[]> {
    const reader = await unless(
      [zooKeeperCodes.noNode],
      this.#request(operations.getChildren, path, (to) => to.text(path).bool(false)),
    );
    return reader?.texts() ?? [];
  }

  /**
   * Watches all znodes below `path` until `signal` aborts. Yields an empty set once the watch is registered, then the
   * paths created, changed or deleted since the previous yield.
   *
   * @throws Error if the connection breaks
   */
  async *changes(path: string, signal: AbortSignal): AsyncGenerator<ReadonlySet<string>, void, undefined> {
    const connection = await this.#connect();
    const watch = new Watch(path);
    this.#watches.add(watch);
    signal.addEventListener("abort", watch.wake);
    try {
      await connection.request(operations.addWatch, path, (to) => to.text(path).int(recursiveWatch));
      // The caller's first read covers the changes so far, and only an empty set asks for that read.
      watch.take();
      while (!signal.aborted) {
        yield watch.take();
        await watch.next(signal);
      }
    } finally {
      signal.removeEventListener("abort", watch.wake);
      this.#watches.delete(watch);
      // All watchers of a path share one watch on the server.
      const isLast = !Array.from(this.#watches).some((other) => other.path === path);
      if (isLast) {
        connection.request(operations.removeWatches, path, (to) => to.text(path).int(anyWatcher)).catch(() => {});
      }
    }
  }

  /** Ends the session. Its ephemeral nodes are removed at once. */
  async closeSession(): Promise<void> {
    if (this.#session.id === 0n) return;
    await this.#request(operations.closeSession, "the session", () => {});
  }

  /** Closes the connection. */
  close(): void {
    this.#isClosed = true;
    this.#cancelReconnect?.();
    this.#connection
      ?.then((connection) => connection.end(new Error("The ZooKeeper client was closed")))
      .catch(() => {});
  }

  async #request(operation: number, path: string, write: (to: JuteWriter) => void): Promise<JuteReader> {
    return (await this.#connect()).request(operation, path, write);
  }

  #connect(): Promise<ZooKeeperConnection> {
    if (this.#isClosed) return Promise.reject(new Error("The ZooKeeper client was closed"));
    this.#connection ??= this.#open().catch((error: unknown) => {
      this.#connection = undefined;
      this.#reconnectLater();
      throw error;
    });
    return this.#connection;
  }

  async #open(): Promise<ZooKeeperConnection> {
    const { servers, tls, auth, clock } = this.#options;
    const { host, port } = servers[this.#at % servers.length] as { host: string; port: number };
    const turn = Math.floor(this.#at / servers.length);
    this.#at += 1;
    try {
      const connection = await connectZooKeeper({
        host,
        port,
        turn,
        tls: await tls?.(),
        digests: (await auth?.digests()) ?? [],
        session: this.#session,
        clock,
        onEvent: (path) => {
          for (const watch of this.#watches) watch.onEvent(path);
        },
        onClosed: (error) => this.#onClosed(error),
      });
      this.#at -= 1; // stays with a server that answers
      this.#session = connection.session;
      await auth?.attach(connection);
      return connection;
    } catch (error) {
      if (!hasCode(error, zooKeeperCodes.sessionExpired)) throw error;
      this.#session = this.#newSession();
      for (const notify of this.#onSessionEnded.splice(0)) notify();
      return this.#open();
    }
  }

  #onClosed(error: Error): void {
    this.#connection = undefined;
    this.#at += 1;
    for (const watch of this.#watches) watch.fail(error);
    this.#reconnectLater();
  }

  /** Reconnects while ephemeral znodes may exist, so that the session does not expire. */
  #reconnectLater(): void {
    if (this.#isClosed || this.#onSessionEnded.length === 0) return;
    this.#cancelReconnect?.();
    this.#cancelReconnect = this.#options.clock.after(reconnectMs, () => {
      this.#connect().catch(() => {});
    });
  }

  #newSession(): ZooKeeperSession {
    return { id: 0n, password: new Uint8Array(16), timeoutMs: this.#options.sessionTimeoutMs };
  }
}

/** Buffers the paths of the znodes that changed under one ZooKeeper watch until they are consumed. */
class Watch {
  readonly path: string;
  #changed = new Set<string>();
  #error: Error | undefined;
  #waiting: (() => void) | undefined;

  constructor(path: string) {
    this.path = path;
  }

  onEvent(path: string): void {
    if (!path.startsWith(`${this.path}/`)) return;
    this.#changed.add(path);
    this.wake();
  }

  fail(error: Error): void {
    this.#error = error;
    this.wake();
  }

  readonly wake = (): void => this.#waiting?.();

  take(): ReadonlySet<string> {
    const changed = this.#changed;
    this.#changed = new Set();
    return changed;
  }

  /** Waits until a watched znode has changed. @throws Error if the ZooKeeper connection has broken */
  async next(signal: AbortSignal): Promise<void> {
    if (this.#changed.size === 0 && this.#error === undefined && !signal.aborted) {
      await new Promise<void>((resolve) => (this.#waiting = resolve));
    }
    if (this.#error !== undefined) throw this.#error;
  }
}
