import type { Awaitable } from "@pipit/core";
import { describeValue } from "@pipit/core/internal";
import type { ReplyRow } from "./reply-row.ts";

/** Options of `databaseReplyStore`: how your database library runs a transaction, and four queries within it. */
export interface DatabaseReplyStoreOptions<Transaction> {
  /**
   * Calls `run` with a new transaction, and returns its result after the commit. Rolls back if `run` rejects. The
   * result of `run` includes its argument, so that TypeScript infers the type of the transaction.
   *
   * Never reuse a connection whose rollback has failed, because the next call would commit the failed call's writes.
   * The transaction must refuse queries after its end, when its connection may serve another call.
   *
   * @remarks The store refuses a library's own retry of a transaction whose handler has run, and leaves the retry to
   * the client. MongoDB's driver resolves write conflicts that way, so concurrent calls on one document often fail.
   * After a server crashes, MongoDB blocks the keys of its running calls for about 75 seconds.
   *
   * A `ROLLBACK` can time out behind a slow query, or on a stalled network. If the next call then commits the failed
   * call's writes, a retry of the failed call gets `data_loss`.
   *
   * @param timeoutMs how long the transaction may need, for a library that would end it earlier, as Prisma does
   */
  transaction(
    run: <T>(transaction: T) => Promise<{ readonly transaction: T }>,
    timeoutMs: number,
  ): PromiseLike<{ readonly transaction: Transaction }>;
  /**
   * Inserts a row. **It must fail if the id exists**, so do not use an upsert.
   *
   * @remarks A duplicate's insert fails on the primary key, and so does one in the store's own test. Your database or
   * ORM may log these errors.
   */
  insert(transaction: Transaction, row: ReplyRow): Awaitable<unknown>;
  /** Returns the row with this id, or else null or undefined. */
  find(
    transaction: Transaction,
    id: string,
  ): Awaitable<(Pick<ReplyRow, "call" | "digest" | "error"> & { readonly body: Uint8Array | null }) | null | undefined>;
  /** Sets the columns `error` and `body` of the row with this id. */
  update(transaction: Transaction, id: string, reply: Pick<ReplyRow, "error" | "body">): Awaitable<unknown>;
  /**
   * Deletes rows with `expires < now`. Runs in the background, at the first call and then once in 1,000 calls. Limit it
   * to about 10,000 rows, so that a backlog does not block calls.
   *
   * Also compare `expires` with the database's clock, or a server whose clock is ahead deletes replies early.
   *
   * @remarks It is skipped while its previous run is going on, for up to ten minutes. Without a limit, a backlog blocks calls on
   * SQLite and MariaDB, and can exceed `statement_timeout` on PostgreSQL every time. Keep the limit above 1,000 plus
   * the number of concurrent calls, or the table can keep growing.
   *
   * If the table's schema is not in PostgreSQL's `search_path`, name it in your SQL.
   */
  prune(transaction: Transaction, now: Date): Awaitable<unknown>;
  /**
   * How long a reply is kept, in milliseconds, and always past the call's deadline. Default 86,400,000: a day.
   *
   * After that time the same key runs again, so set it well above the time for which a caller may retry.
   *
   * @remarks The time starts by the clock of the server that runs the call. If that clock is behind the others, its
   * replies are deleted that much earlier.
   */
  readonly ttlMs?: number | undefined;
}

/** @throws TypeError if a function is missing, or RangeError if `ttlMs` is not positive */
export function assertOptions<Transaction>(options: DatabaseReplyStoreOptions<Transaction>): void {
  for (const name of ["transaction", "insert", "find", "update", "prune"] as const) {
    const given = (options as Partial<Record<typeof name, unknown>> | undefined)?.[name];
    if (typeof given !== "function") {
      throw new TypeError(`Option ${name}: expected a function, got ${describeValue(given)}`);
    }
  }
  const { ttlMs } = options;
  if (ttlMs !== undefined && !(ttlMs > 0)) throw new RangeError(`Option ttlMs: expected more than 0, got ${ttlMs}`);
}
