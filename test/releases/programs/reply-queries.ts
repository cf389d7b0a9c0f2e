import type { Pool, PoolClient } from "pg";
import type { DatabaseReplyStoreOptions, ReplyRow } from "pipit";

/** The options of a `databaseReplyStore` on the table `pipit_reply`. */
export function replyQueries(pool: Pool): DatabaseReplyStoreOptions<PoolClient> {
  return {
    async transaction(run) {
      const connection = await pool.connect();
      try {
        await connection.query("BEGIN");
        const result = await run(connection);
        await connection.query("COMMIT");
        return result;
      } catch (error) {
        await connection.query("ROLLBACK");
        throw error;
      } finally {
        connection.release();
      }
    },
    insert: (tx, { id, call, digest, expires, error, body }) =>
      tx.query("INSERT INTO pipit_reply VALUES ($1, $2, $3, $4, $5, $6)", [id, call, digest, expires, error, body]),
    find: async (tx, id) => (await tx.query<ReplyRow>("SELECT * FROM pipit_reply WHERE id = $1", [id])).rows[0],
    update: (tx, id, { error, body }) =>
      tx.query("UPDATE pipit_reply SET error = $2, body = $3 WHERE id = $1", [id, error, body]),
    prune: (tx, now) => tx.query("DELETE FROM pipit_reply WHERE expires < $1", [now]),
  };
}
