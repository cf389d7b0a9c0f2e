import { emitWarning } from "@pipit/core/internal";
import { type Connection, isInTransaction, type Pool, ping } from "./connection.ts";

/**
 * Closes each connection that returns to the pool within a transaction, which would otherwise keep its locks until its
 * next checkout. Warns once, because later queries that were meant for that transaction then commit by themselves.
 */
export function closeAbandonedTransactions(pool: Pool): void {
  let hasWarned = false;
  const closeUnlessIdle = async (connection: Connection): Promise<void> => {
    const hasAnswered = await ping(connection);
    if (hasAnswered && !isInTransaction(connection)) return;
    // A correct program cannot end its transaction on a lost or stalled connection, so that is closed without a warning.
    if (hasAnswered && !hasWarned) {
      hasWarned = true;
      emitWarning(
        "A connection was returned to the pg pool within a transaction, so transactionGuard closed it, which rolls back. " +
          "End each transaction before release(), and do not send BEGIN through pool.query()",
      );
    }
    await connection.end();
  };
  pool.on("release", (destroy, connection) => {
    // If closing fails, the next checkout still finds the transaction.
    if (!destroy && isInTransaction(connection)) closeUnlessIdle(connection).catch(() => {});
  });
}
