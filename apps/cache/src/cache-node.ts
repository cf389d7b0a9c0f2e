import { sleep } from "@pipit/nodes/input-barrier";
import { checkText } from "@pipit/nodes/sqlite";
import { type Clock, detached, isRpcError, RpcError } from "pipit";
import type { Change, Counts, Entry } from "./contracts.ts";
import type { Commit, Database } from "./database.ts";
import { Shelf } from "./shelf.ts";

/*
 * Why a read that begins after a write was acknowledged never returns an older value:
 *
 * 1. Writes are numbered by the database. A node knows write n when it has dropped the keys of all writes up to n.
 * 2. A node answers from memory only during its lease. The lease is a row in the database, and each renewal returns the keys written
 *    since. It counts from before the request for it was sent, by the node's own clock, so no clocks are compared.
 * 3. A write is acknowledged when every node that had a lease at the commit has dropped the key, or its lease is over: one lease time after
 *    the commit, because any later renewal reported the write. Being dead, frozen or partitioned changes nothing of that.
 * 4. So a node with a lease knows every acknowledged write. It asks the owner for a value "since" the last write that it knows, and the owner
 *    first catches up to that. So what an owner has in memory needs no lease of its own, and two owners do no harm: they only load twice.
 * 5. A load that is under way when its key is dropped belongs to those who asked before. See `Shelf`.
 *
 * A node that is paused between the look at its lease and the reply returns what was right at that look, which was after the read began.
 */

/** How long a node may answer from memory after it has asked for its lease, and so the longest wait of a write, in milliseconds. */
export const leaseMs = 1000;
/** A node that the others do not reach learns from its renewals what to drop, well within a lease. */
const renewMs = leaseMs / 4;
/** Writers wait longer than a lease lasts, as their clock may be faster by this factor. */
const drift = 1.1;
/** How often a write looks in the database who is behind, while a node does not answer. */
const pollMs = 50;
/** How often a read tries to get a lease. More often in vain: the database takes longer to answer than a lease lasts. */
const attempts = 3;

/** How a node reaches the others. */
export interface Peers {
  /** Asks the owner of the key. */
  load(key: string, since: number): Promise<Entry>;
  /** Asks all nodes to drop a key, and calls `onDropped` for each lease holder that confirms. Never rejects. */
  drop(change: Change, onDropped: (holder: string) => void, signal: AbortSignal): Promise<void>;
}

/** Options of {@link CacheNode}. */
export interface CacheNodeOptions {
  /** Name of its lease. A node that is started again has another one. */
  readonly holder: string;
  readonly database: Database;
  readonly peers: Peers;
  /** Monotonic time. */
  readonly clock: Clock;
  /** Time that goes on while the machine sleeps, in ms. A lease is over when either clock says so. Default `Date.now`. */
  readonly wallClock?: (() => number) | undefined;
}

/** One node of the cache. */
export class CacheNode {
  readonly holder: string;
  readonly counts: { -readonly [K in keyof Counts]: Counts[K] } = { hits: 0, reads: 0, loads: 0 };
  readonly #database: Database;
  readonly #peers: Peers;
  readonly #clock: Clock;
  readonly #wallClock: () => number;
  /** Values that it owns, and those that it got from other owners. */
  readonly #owned = new Shelf<Entry>();
  readonly #near = new Shelf<Entry>();
  /** The last queued commit of each key. They run one at a time, or they would conflict with each other. */
  readonly #commits = new Map<string, Promise<Commit>>();
  #known = 0;
  #leaseEnds = { atMs: Number.NEGATIVE_INFINITY, wallMs: Number.NEGATIVE_INFINITY };
  /** The last renewal reported writes that this node had not seen. A writer may be waiting for this node's acknowledgement. */
  #isLate = false;
  #renewal: Promise<void> | undefined;
  #cancelTimer = (): void => {};
  #stopped = false;

  constructor({ holder, database, peers, clock, wallClock = Date.now }: CacheNodeOptions) {
    this.holder = holder;
    this.#database = database;
    this.#peers = peers;
    this.#clock = clock;
    this.#wallClock = wallClock;
  }

  /** Renews its lease from now on. */
  start(): void {
    const again = (): void => {
      if (this.#stopped) return;
      const delayMs = this.#isLate ? 0 : renewMs;
      this.#cancelTimer = this.#clock.after(delayMs, () => void this.#renew().then(again, again));
    };
    again();
  }

  /** Gives its lease back, so that no write waits for it. To be called when it answers no more reads. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#cancelTimer();
    await this.#renewal?.catch(() => {});
    await this.#database.release(this.holder);
  }

  async get(key: string): Promise<Entry> {
    checkText(key);
    this.counts.reads += 1;
    for (let attempt = 1; !this.#hasLease(); attempt++) {
      if (attempt > attempts) throw new RpcError("unavailable", "The database answers too slowly for a lease");
      await this.#renew();
    }
    if (this.#near.has(key)) this.counts.hits += 1;
    // Others may wait for this load, so it does not end with this call. Without an owner that answers, the database does.
    const load = (): Promise<Entry> => this.#peers.load(key, this.#known).catch(() => this.#read(key));
    return this.#near.get(key, () => detached(load));
  }

  /**
   * Writes a value; resolves when no node can return an older one any more.
   *
   * @param confirm rejects if the caller no longer waits. The write never replaces one that was committed after that
   */
  async put(key: string, value: string, confirm: () => Promise<void> = async () => {}): Promise<Change> {
    // A key that comes back from the database as another one would never be dropped.
    checkText(key, value);
    const start = (): Promise<Commit> => this.#commit(key, value, confirm);
    const commit = this.#commits.get(key)?.then(start, start) ?? start();
    this.#commits.set(key, commit);
    const { version, holders } = await commit.finally(() => {
      if (this.#commits.get(key) === commit) this.#commits.delete(key);
    });
    const change = { key, version };
    await this.#settle(change, new Set(holders));
    return change;
  }

  /** Compare-and-set against a version that was read while the caller still waited: see `InputBarrier`. */
  async #commit(key: string, value: string, confirm: () => Promise<void>): Promise<Commit> {
    for (;;) {
      const { version } = await this.#database.read(key);
      await confirm();
      try {
        return await this.#database.write(key, value, version);
      } catch (error) {
        if (!isRpcError(error) || error.code !== "aborted") throw error;
      }
    }
  }

  /** Resolves when none of the holders can answer with an older value: each has dropped the key, or its lease is over. */
  async #settle(change: Change, holders: Set<string>): Promise<void> {
    const deadlineMs = this.#clock.now() + leaseMs * drift;
    const ending = new AbortController();
    try {
      const notified = new Promise<void>((resolve) => {
        const onDropped = (holder: string): void => {
          holders.delete(holder);
          if (holders.size === 0) resolve();
        };
        void this.#peers.drop(change, onDropped, ending.signal);
      });
      await Promise.race([notified, sleep(this.#clock, pollMs)]);
      while (holders.size > 0 && this.#clock.now() < deadlineMs) {
        const behind = await this.#database.behind(change.version);
        for (const holder of holders) if (!behind.includes(holder)) holders.delete(holder);
        if (holders.size > 0) await Promise.race([notified, sleep(this.#clock, pollMs)]);
      }
      // Later writes need not wait for these.
      if (holders.size > 0) await this.#database.expire(change.version);
    } finally {
      ending.abort();
    }
  }

  /** A value for another node, which knows all writes up to `since`. */
  async load(key: string, since: number): Promise<Entry> {
    await this.#catchUp(since);
    return this.#owned.get(key, () => this.#read(key));
  }

  /** Drops a key that was written. Resolves with the name of its lease when it has. */
  async drop({ key, version }: Change): Promise<string> {
    if (version === this.#known + 1) this.#forget([key], version);
    else await this.#catchUp(version);
    return this.holder;
  }

  #read(key: string): Promise<Entry> {
    this.counts.loads += 1;
    return this.#database.read(key);
  }

  #hasLease(): boolean {
    return this.#clock.now() < this.#leaseEnds.atMs && this.#wallClock() < this.#leaseEnds.wallMs;
  }

  async #catchUp(version: number): Promise<void> {
    if (this.#known < version) await this.#renew();
    // That one may have been under way when the write was made, the next one is not.
    if (this.#known < version) await this.#renew();
    if (this.#known < version) throw new RpcError("invalid_argument", `There is no write ${version} yet`);
  }

  /** Extends the lease and drops what was written. Those who ask while one is under way wait for that one. */
  #renew(): Promise<void> {
    this.#renewal ??= this.#renewNow().finally(() => {
      this.#renewal = undefined;
    });
    return this.#renewal;
  }

  async #renewNow(): Promise<void> {
    const ends = { atMs: this.#clock.now() + leaseMs, wallMs: this.#wallClock() + leaseMs };
    const known = this.#known;
    this.#isLate = false;
    const { version, keys } = await this.#database.renew(this.holder, known);
    this.#forget(keys, version);
    this.#isLate = version > known;
    this.#leaseEnds = ends;
  }

  #forget(keys: readonly string[] | undefined, version: number): void {
    for (const shelf of [this.#owned, this.#near]) {
      if (keys === undefined) shelf.clear();
      else for (const key of keys) shelf.drop(key);
    }
    this.#known = Math.max(this.#known, version);
  }
}
