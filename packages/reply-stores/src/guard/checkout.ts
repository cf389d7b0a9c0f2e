import { becomesIdle, type Connection, isInTransaction } from "./connection.ts";

/** Ends the search in a pool whose hooks begin a transaction on every connection. PostgreSQL's default limit is as high. */
const maxConnectionsTried = 100;

/**
 * Takes a connection on which no earlier user has left a transaction. Writes would otherwise join that transaction, and
 * either commit its writes too, or be lost with it.
 */
export async function checkOutIdle(connect: () => Promise<Connection>): Promise<Connection> {
  for (let tried = 0; tried < maxConnectionsTried; tried++) {
    const connection = await connect();
    if (isInTransaction(connection)) {
      // Its last query may wait for a lock, so the caller takes another connection meanwhile. `release` throws if the
      // earlier user has called it twice, which must not end the process.
      becomesIdle(connection)
        .then((isIdle) => connection.release(!isIdle))
        .catch(() => {});
      continue;
    }
    // An unanswered query is a BEGIN that has timed out, or comes from a listener for the pool's `connect` or `acquire`.
    if (connection.readyForQuery !== false || (await becomesIdle(connection))) return connection;
    connection.release(true);
  }
  throw new Error("The pool has no connection that is outside a transaction");
}
