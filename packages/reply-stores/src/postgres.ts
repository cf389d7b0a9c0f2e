import { checkOptions } from "@pipit/core/internal";
import { checkedReplyStore, type DatabaseReplyStore } from "./database/database-reply-store.ts";
import { guardPool } from "./guard/transaction-guard.ts";
import { libraryOf, type PostgresOrm, type PostgresTransaction } from "./postgres/orm.ts";
import type { PostgresConnection, PostgresPool } from "./guard/postgres-pool.ts";
import { ReplyTable } from "./postgres/reply-table.ts";

export {
  type TransactionGuard,
  type TransactionGuardOptions,
  transactionGuard,
} from "./guard/transaction-guard.ts";
export type { PostgresConnection, PostgresOrm, PostgresPool, PostgresTransaction };

/** Options of {@link postgresReplyStore}. */
export interface PostgresReplyStoreOptions<Orm extends PostgresOrm | undefined = undefined> {
  /**
   * The client of Drizzle, Kysely, Prisma or TypeORM that runs on the store's pool. Handlers then get its transactions.
   * By default they get a connection of `pg`.
   *
   * @remarks The ORM's hooks and logs do not see the store's own SQL.
   *
   * Kysely sees a new connection in each transaction of the store, and runs `onCreateConnection` for it. Set up
   * connections in the pool's option `onConnect` instead.
   */
  readonly orm?: Orm;
  /**
   * How long a reply is kept, in milliseconds, and always past the call's deadline. Default 86,400,000: a day.
   *
   * After that time the same key runs again, so set it well above the time for which a caller may retry.
   */
  readonly ttlMs?: number | undefined;
  /**
   * How long to wait for the database to begin a transaction, and past the call's deadline for any other step, in
   * milliseconds. The connection is then closed as dead, and the call fails with `unavailable`. Default 5,000.
   *
   * @remarks A deadline counts as at most an hour away, also for a call without one. A call waits for the same call on
   * another server until its deadline, and for at most 60 s.
   *
   * A handler and its queries have until 60 s after the deadline. The store sets that limit in PostgreSQL too, as
   * `idle_in_transaction_session_timeout`, and as `statement_timeout` unless the session has one. Handlers keep the
   * session's `lock_timeout`.
   */
  readonly timeoutMs?: number | undefined;
}

const defaultTimeoutMs = 5_000;

/**
 * Stores the replies of `once` calls in PostgreSQL, for all servers that share the database. Clients then set
 * `retry.sharedReplyStore`. It needs a pool of `pg` 8.21 or later.
 *
 * Each call is one transaction, which the handler gets from `transactionOf`. Its writes commit together with the reply,
 * so a call whose server crashed has no effect and can run again elsewhere. Any error rolls it back. A declared error is
 * then stored, and so is the handler's own `RpcError` about the request, such as `not_found`. After a bug, an outage or
 * the error of a nested call, a retry runs the handler again.
 *
 * Calls leave one connection of the pool free, so handlers can also read through the pool. The table `pipit_reply` is
 * created if it is missing.
 *
 * @remarks
 * - A handler's own `BEGIN`, `COMMIT` or `ROLLBACK` fails the call. Use a savepoint or a nested transaction.
 * - A handler must not send `SET TRANSACTION READ ONLY` or `CLOSE ALL`, and cannot change the isolation level.
 * - The database must have `DECLARE … WITH HOLD`, so try that first if it only imitates PostgreSQL.
 * - A handler's transaction is rolled back 60 s after the call's deadline, which also frees the keys of a frozen server.
 * - `databaseReplyStore` uses the same table and rows, so you can switch between them in a rolling deployment.
 * - The store changes the pool as {@link transactionGuard} does.
 * - Read in pages instead of with `pg-cursor` or `pg-query-stream`, which can hang the call.
 * - An error is stored after the rollback. In between, a duplicate that was waiting on another server may run the
 *   handler too. Only one result is stored, and all callers get that one.
 *
 * @example
 * ```ts
 * const pool = new Pool({ connectionTimeoutMillis: 5_000 });
 * const db = drizzle({ client: pool });
 * const store = postgresReplyStore(pool, { orm: db });
 * ```
 * @throws TypeError for an unknown option or ORM, or RangeError for a time that is not positive
 */
export function postgresReplyStore<Pool extends PostgresPool, Orm extends PostgresOrm | undefined = undefined>(
  pool: Pool,
  options: PostgresReplyStoreOptions<Orm> = {},
): DatabaseReplyStore<PostgresTransaction<Orm, Pool>> {
  checkOptions("postgresReplyStore", options, { orm: 1, ttlMs: 1, timeoutMs: 1 });
  const { orm, ttlMs } = options;
  // A number from the environment is text.
  const timeoutMs = Number((options.timeoutMs as unknown) ?? defaultTimeoutMs);
  if (!(timeoutMs > 0)) throw new RangeError(`Option timeoutMs: expected more than 0, got ${options.timeoutMs}`);
  const table = new ReplyTable({ pool, library: libraryOf(pool, orm), timeoutMs });
  const store = checkedReplyStore<object>(
    {
      transaction: (run, limitMs) => table.transaction(run, limitMs),
      insert: (transaction, row) => table.sessionOf(transaction).insert(row),
      find: (transaction, id) => table.sessionOf(transaction).find(id),
      update: (transaction, id, reply) => table.sessionOf(transaction).update(id, reply),
      prune: (transaction, now) => table.sessionOf(transaction).prune(now),
      ttlMs,
    },
    (hasSchemas, limitMs) => table.prepare(hasSchemas, limitMs),
  );
  guardPool(pool);
  return store as DatabaseReplyStore<PostgresTransaction<Orm, Pool>>;
}
