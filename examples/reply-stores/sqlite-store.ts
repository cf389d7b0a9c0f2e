// A reply store for SQLite with node:sqlite. The README has the rules for using it.
import { DatabaseSync } from "node:sqlite";
import { databaseReplyStore, type ReplyRow } from "pipit";

const open = () => new DatabaseSync(process.env.DATABASE_URL!, { timeout: 5_000 });

export const db = open(); // only for reading
db.exec("PRAGMA journal_mode = WAL; PRAGMA query_only = ON");

let queue: Promise<unknown> = Promise.resolve();

export function transaction<T>(run: (tx: DatabaseSync) => Promise<T>) {
  const done = queue.then(async () => {
    const tx = open();
    try {
      tx.exec("BEGIN IMMEDIATE");
      const result = await run(tx);
      tx.exec("COMMIT");
      return result;
    } finally {
      tx.close(); // rolls back after an error, and refuses late queries
    }
  });
  queue = done.catch(() => {});
  return done;
}

export const store = databaseReplyStore({
  transaction: (run) => transaction(run),
  insert: (tx, { id, call, digest, expires, error, body }) =>
    tx
      .prepare("INSERT INTO pipit_reply VALUES (?, ?, ?, ?, ?, ?)")
      .run(id, call, digest, expires.toISOString(), error, body),
  find: (tx, id) =>
    tx.prepare("SELECT call, digest, error, body FROM pipit_reply WHERE id = ?").get(id) as
      | Omit<ReplyRow, "id" | "expires">
      | undefined,
  update: (tx, id, { error, body }) =>
    tx.prepare("UPDATE pipit_reply SET error = ?, body = ? WHERE id = ?").run(error, body, id),
  prune: (tx, now) =>
    tx
      .prepare(
        `DELETE FROM pipit_reply WHERE rowid IN
          (SELECT rowid FROM pipit_reply WHERE expires < ? LIMIT 10000)`,
      )
      .run(now.toISOString()),
});
