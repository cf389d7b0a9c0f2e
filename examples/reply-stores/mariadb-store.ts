// A reply store for MariaDB with Kysely. The README has the rules for using it.
import { Kysely, MysqlDialect, sql } from "kysely";
import { createPool } from "mysql2";
import { databaseReplyStore, type ReplyRow } from "pipit";

function connect() {
  const pool = createPool({
    uri: process.env.DATABASE_URL,
    connectionLimit: 10,
    timezone: "Z", // so that all servers agree on when a reply expires
  });
  return new Kysely<{ pipit_reply: ReplyRow }>({
    dialect: new MysqlDialect({ pool }),
  });
}
// The store has its own pool, so that handlers can read through `db`.
export const forStore = connect();
export const db = connect();

export const store = databaseReplyStore({
  transaction: (run) => forStore.transaction().execute(run),
  insert: (tx, row) => tx.insertInto("pipit_reply").values(row).execute(),
  find: (tx, id) => tx.selectFrom("pipit_reply").selectAll().where("id", "=", id).executeTakeFirst(),
  update: (tx, id, reply) => tx.updateTable("pipit_reply").set(reply).where("id", "=", id).execute(),
  prune: (tx, now) =>
    tx
      .deleteFrom("pipit_reply")
      .where("expires", "<", now)
      .where("expires", "<", sql<Date>`UTC_TIMESTAMP(3)`)
      .orderBy("expires") // or MariaDB can lock the whole table
      .limit(10_000)
      .execute(),
});
