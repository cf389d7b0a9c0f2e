import { systemClock } from "@pipit/core";
import { emitWarning, isPrintableError, messageOf } from "@pipit/core/internal";
import type { DatabaseReplyStoreOptions } from "./options.ts";
import { dateIn } from "./reply-row.ts";
import { inTransaction } from "./transactions.ts";

/** Number of claims between two deletions of expired replies. */
const pruneEvery = 1000;
/** How long a deletion may take, in milliseconds. Without a limit, it may have a whole day of rows. */
const timeoutMs = 600_000;

/** Returns a function to call before each claim. It deletes expired replies now and then, without delaying the call. */
export function pruner<Transaction>(database: DatabaseReplyStoreOptions<Transaction>): () => void {
  let claims = 0;
  /** A second deletion would only hold a connection while it waits for the locks of the first. */
  let busyUntilMs = Number.NEGATIVE_INFINITY;
  return () => {
    if (claims++ % pruneEvery !== 0 || systemClock.now() < busyUntilMs) return;
    busyUntilMs = systemClock.now() + timeoutMs;
    void inTransaction(database, timeoutMs, (transaction) => database.prune(transaction, dateIn(0)))
      .catch(warn)
      .finally(() => (busyUntilMs = Number.NEGATIVE_INFINITY));
  };
}

function warn(error: unknown): void {
  // Drizzle's own message has only the query.
  const cause = isPrintableError(error) && isPrintableError(error.cause) ? ` (${messageOf(error.cause)})` : "";
  emitWarning(`The reply store failed to delete expired replies: ${messageOf(error)}${cause}`);
}
