// A reply store for a Durable Object. The README has the rules for using it.
import { databaseReplyStore } from "pipit";

type Sql = Pick<SqlStorage, "exec">;
type Row = { call: string; digest: string; error: string | null; body: ArrayBuffer | null };

export function durableStore(storage: DurableObjectStorage) {
  storage.sql.exec(`
    CREATE TABLE IF NOT EXISTS reply
      (id PRIMARY KEY, call, digest, expires, error, body);
    CREATE INDEX IF NOT EXISTS expiry ON reply (expires)`);

  let queue: Promise<unknown> = Promise.resolve();
  function transaction<T>(run: (tx: Sql) => Promise<T>) {
    let isOpen = true;
    const tx: Sql = {
      exec(query, ...values) {
        if (!isOpen) throw new Error("The transaction has ended");
        return storage.sql.exec(query, ...values);
      },
    };
    const done = queue.then(() => storage.transaction(() => run(tx).finally(() => (isOpen = false))));
    queue = done.catch(() => {});
    return done;
  }

  const store = databaseReplyStore({
    transaction: (run) => transaction(run),
    insert(tx, { id, call, digest, expires, error, body }) {
      const values = [id, call, digest, expires.getTime(), error, body];
      tx.exec("INSERT INTO reply VALUES (?,?,?,?,?,?)", ...values);
    },
    find(tx, id) {
      const [row] = tx.exec<Row>("SELECT * FROM reply WHERE id=?", id);
      return row && { ...row, body: row.body && new Uint8Array(row.body) };
    },
    update: (tx, id, { error, body }) => tx.exec("UPDATE reply SET error=?, body=? WHERE id=?", error, body, id),
    prune: (tx, now) => tx.exec("DELETE FROM reply WHERE expires<? LIMIT 10000", now.getTime()),
  });
  return { ...store, transaction };
}
