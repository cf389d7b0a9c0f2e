import type { SimulatedHost } from "@pipit/simulation";
import { type DatabaseReplyStore, databaseReplyStore, type ReplyRow } from "pipit";
import type { Environment } from "./environment.ts";
import { ttlMs, type Version } from "./scenario.ts";

/** How long a `COMMIT` travels to the database, and its acknowledgement back. */
const latencyMs = 1;

export interface Transaction {
  readonly host: SimulatedHost;
  readonly version: Version;
  /** The uncommitted rows of the reply table. Their ids are locked. */
  readonly rows: Map<string, ReplyRow>;
  /** The handler's writes, which the commit applies. */
  readonly writes: (() => void)[];
  /** Resumes the inserts that wait for this transaction's locks. */
  readonly waiters: (() => void)[];
}

/** A database for several servers, with PostgreSQL's "read committed": an insert waits for an uncommitted equal id. */
export class Database {
  /** How often a store has found its key in a row of another release. */
  replaysAcrossReleases = 0;
  readonly #environment: Pick<Environment, "sleep" | "onMoment">;
  readonly #rows = new Map<string, ReplyRow>();
  /** The release that has committed each row. */
  readonly #writers = new WeakMap<ReplyRow, Version>();
  readonly #open = new Set<Transaction>();

  constructor(environment: Pick<Environment, "sleep" | "onMoment">) {
    this.#environment = environment;
  }

  /** @param create the `databaseReplyStore` of the release `version` */
  createStore(
    host: SimulatedHost,
    version: Version = "today",
    create: typeof databaseReplyStore = databaseReplyStore,
  ): DatabaseReplyStore<Transaction> {
    return create<Transaction>({
      transaction: (run) => this.#transact(host, version, run),
      insert: (transaction, row) => this.#insert(transaction, row),
      find: (transaction, id) => this.#find(transaction, id),
      update: (transaction, id, reply) =>
        transaction.rows.set(id, { ...(this.#find(transaction, id) as ReplyRow), ...reply }),
      prune: (_, now) => {
        for (const { id, expires } of this.#rows.values()) if (expires < now) this.#rows.delete(id);
      },
      ttlMs,
    });
  }

  /** Breaks a process's connections. Their transactions fail, even those that have just committed. */
  disconnect(host: SimulatedHost): void {
    for (const transaction of this.#open) if (transaction.host === host) this.#end(transaction);
  }

  async #transact<T>(host: SimulatedHost, version: Version, run: (transaction: Transaction) => Promise<T>): Promise<T> {
    const transaction: Transaction = { host, version, rows: new Map(), writes: [], waiters: [] };
    if (!host.isGone) this.#open.add(transaction);
    try {
      const result = await run(transaction);
      if (transaction.rows.size > 0 || transaction.writes.length > 0) await this.#commit(transaction);
      return result;
    } finally {
      this.#end(transaction);
    }
  }

  async #commit(transaction: Transaction): Promise<void> {
    await this.#environment.sleep(latencyMs);
    this.#assertOpen(transaction);
    for (const [id, row] of transaction.rows) {
      this.#rows.set(id, row);
      this.#writers.set(row, transaction.version);
    }
    for (const write of transaction.writes) write();
    this.#environment.onMoment("after commit", transaction.host.hostName);
    await this.#environment.sleep(latencyMs);
    this.#assertOpen(transaction);
  }

  async #insert(transaction: Transaction, row: ReplyRow): Promise<void> {
    const existing = this.#find(transaction, row.id);
    if (existing !== undefined) {
      const writer = this.#writers.get(existing) ?? transaction.version;
      if (writer !== transaction.version) this.replaysAcrossReleases++;
      throw new Error("Duplicate key");
    }
    const holder = [...this.#open].find(({ rows }) => rows.has(row.id));
    if (holder === undefined) return void transaction.rows.set(row.id, row);
    await new Promise<void>((resolve) => holder.waiters.push(resolve));
    return this.#insert(transaction, row);
  }

  #find(transaction: Transaction, id: string): ReplyRow | undefined {
    this.#assertOpen(transaction);
    return transaction.rows.get(id) ?? this.#rows.get(id);
  }

  #assertOpen(transaction: Transaction): void {
    if (!this.#open.has(transaction)) throw new Error("The connection to the database is lost");
  }

  #end(transaction: Transaction): void {
    this.#open.delete(transaction);
    for (const resume of transaction.waiters.splice(0)) resume();
  }
}
