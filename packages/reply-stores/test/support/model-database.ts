import type { DatabaseReplyStoreOptions } from "../../src/database/options.ts";
import type { ReplyRow } from "../../src/database/reply-row.ts";

/** A transaction of a {@link ModelDatabase}. */
export interface ModelTransaction {
  /** The rows that it has written. */
  readonly writes: Map<string, ReplyRow>;
  readonly ended: Promise<void>;
}

/** A reply table in memory, whose transactions see committed rows, and wait for each other's inserts, as in SQL. */
export class ModelDatabase {
  readonly rows: Map<string, ReplyRow> = new Map();
  readonly open: Set<ModelTransaction> = new Set();
  /** Called before each step: `begin`, `commit`, or the name of a query. It can fail or delay that step. */
  before: (step: string) => unknown = () => {};

  readonly options: DatabaseReplyStoreOptions<ModelTransaction> = {
    transaction: async (run) => {
      await this.before("begin");
      let end = (): void => {};
      const transaction: ModelTransaction = { writes: new Map(), ended: new Promise((resolve) => (end = resolve)) };
      this.open.add(transaction);
      try {
        const result = await run(transaction);
        await this.before("commit");
        for (const [id, row] of transaction.writes) this.rows.set(id, row);
        return result;
      } finally {
        this.open.delete(transaction);
        end();
      }
    },
    insert: async (transaction, row) => {
      await this.before("insert");
      for (const other of this.open) if (other !== transaction && other.writes.has(row.id)) await other.ended;
      if (transaction.writes.has(row.id) || this.rows.has(row.id)) throw new Error("Duplicate key");
      transaction.writes.set(row.id, row);
    },
    find: async (transaction, id) => {
      await this.before("find");
      return transaction.writes.get(id) ?? this.rows.get(id);
    },
    update: async (transaction, id, reply) => {
      await this.before("update");
      const row = transaction.writes.get(id) ?? this.rows.get(id);
      if (row !== undefined) transaction.writes.set(id, { ...row, ...reply });
    },
    prune: async (_, now) => {
      await this.before("prune");
      for (const [id, { expires }] of this.rows) if (expires < now) this.rows.delete(id);
    },
  };

  /** Makes the next occurrence of a step fail, after `skipped` have passed. */
  failOnce(failing: string, skipped = 0): void {
    let seen = 0;
    this.before = (step) => {
      if (step === failing && seen++ === skipped) throw new Error(`Connection lost at ${step}`);
    };
  }
}
