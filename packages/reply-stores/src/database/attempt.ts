import type { StoredReply } from "@pipit/server";
import { unavailable } from "@pipit/server/internal";
import type { DatabaseReplyStoreOptions } from "./options.ts";
import { isPermanentFailure, Misuse, type Outcome } from "./outcome.ts";
import { columnsOf, type FoundRow, isSameRow, type ReplyRow, replyOf } from "./reply-row.ts";
import { inTransaction } from "./transactions.ts";

/** One attempt of a `once` call. */
export interface Attempt<Transaction> {
  readonly database: DatabaseReplyStoreOptions<Transaction>;
  /** The row that claims the call. */
  readonly row: ReplyRow;
  readonly timeoutMs: number;
  /** Runs the handler. Called at most once, and only while the transaction has the row. Never rejects. */
  readonly handle: (transaction: Transaction) => Promise<Outcome>;
}

/**
 * Inserts the call's row, runs the handler and stores its reply, all in one transaction. The row's primary key is the
 * lock that keeps other attempts out.
 *
 * @returns the row that is stored in the end, by this attempt or an earlier one. Undefined if the key is free again
 * @throws RpcError `unavailable` if the database has failed, so that the client retries
 * @throws FailedQuery if the handler has replied although one of its queries has aborted a guarded transaction
 * @throws Misuse if the handler has begun, ended or changed the transaction
 */
export async function runAttempt<Transaction>(attempt: Attempt<Transaction>): Promise<FoundRow | undefined> {
  const { database, row, timeoutMs, handle } = attempt;
  let handled: Promise<Outcome> | undefined;
  /** Whether the transaction still had the row after the handler had ended. */
  let hasSurvived = false;
  try {
    return await inTransaction(database, timeoutMs, async (transaction, isOpen) => {
      // Some libraries repeat a transaction after a conflict, which would store the reply without the handler's writes.
      if (handled !== undefined) {
        throw new Error(
          "The database library ran the transaction again after a conflict. " +
            "A once handler cannot run twice in one call, so retry the call with the same key",
        );
      }
      // If the same call is running elsewhere, this blocks until that call has committed or rolled back.
      await database.insert(transaction, { ...row });
      if (!isOpen()) throw new Error("The transaction ended before the handler started");
      const outcome = await (handled = handle(transaction));
      if (outcome.type === "succeeded" || outcome.type === "failed") {
        // This shows a deadlock, a timeout or a lost connection, however the library has reported it to the handler.
        const found = isOpen() && (await database.find(transaction, row.id));
        if (!found || replyOf(found) !== undefined) throw new Error("The transaction ended while the handler ran");
        hasSurvived = true;
      }
      if (outcome.type !== "succeeded") throw new Error("The call failed, so its transaction is rolled back");
      const columns = columnsOf(outcome.reply);
      await database.update(transaction, row.id, { ...columns });
      return { ...row, ...columns };
    });
  } catch (cause) {
    if (handled === undefined) return existingRow(attempt, cause);
    const outcome = await handled;
    const isPermanent = isPermanentFailure(cause);
    // The handler may have hidden the misuse behind an error of its own, which must not be stored as the answer.
    if (isPermanent && cause instanceof Misuse && outcome.type !== "released") throw cause;
    if (outcome.type === "rejected") return storeError(attempt, outcome.reply);
    if (outcome.type === "released" || (outcome.type === "failed" && (hasSurvived || isPermanent))) return undefined;
    if (isPermanent) throw cause;
    // If the handler has failed, its own error was reported already, and explains more.
    throw unavailable("The call's transaction did not commit", outcome.type === "succeeded" ? cause : undefined);
  }
}

/**
 * Stores an error in a new transaction. A savepoint would keep the key locked meanwhile, but an ORM would not know of
 * it, and would still flush its entities and run its commit hooks.
 */
async function storeError<Transaction>(attempt: Attempt<Transaction>, error: StoredReply): Promise<FoundRow> {
  const { database, timeoutMs } = attempt;
  const row = { ...attempt.row, ...columnsOf(error) };
  try {
    await inTransaction(database, timeoutMs, (transaction) => database.insert(transaction, { ...row }));
    return row;
  } catch (cause) {
    // A waiting duplicate has taken the key. All callers must get its result.
    if (isSameRow(await existingRow(attempt, cause), row)) return row;
    throw unavailable("Another attempt with this idempotency key has ended first");
  }
}

/** Reads the row that made an insert fail with `cause`. So the store needs no library's error for a duplicate key. */
async function existingRow<Transaction>(attempt: Attempt<Transaction>, cause: unknown): Promise<FoundRow> {
  const { database, row, timeoutMs } = attempt;
  const reading = inTransaction(database, timeoutMs, (transaction) => database.find(transaction, row.id));
  const found = await reading.catch(() => undefined);
  if (found) return found;
  throw unavailable("The reply store cannot claim the idempotency key", cause);
}
