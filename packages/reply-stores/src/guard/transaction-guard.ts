import { currentContext } from "@pipit/core";
import { assertType, createAsyncStorage } from "@pipit/core/internal";
import type { Claim } from "@pipit/server/internal";
import { FailedQuery, Misuse } from "../database/outcome.ts";
import type { PostgresPool } from "./postgres-pool.ts";
import { closeAbandonedTransactions } from "./abandoned-transactions.ts";
import { checkOutIdle } from "./checkout.ts";
import type { Connection, Pool } from "./connection.ts";
import { ignoreConnectionErrors } from "./connection-errors.ts";
import { Lease } from "./lease.ts";
import { refuseBeginThroughPool } from "./pool-query.ts";
import { type SlotRequest, TransactionSlots } from "./transaction-slots.ts";

/**
 * Runs `transaction`, which must make one transaction on the guard's pool, and resolves only if PostgreSQL has committed
 * it. If a violated constraint or another wrong query has aborted it, the rejection's `cause` is the error of `pg`.
 *
 * @remarks
 * - Put one transaction into each call of the guard, because later ones are not guarded.
 * - If the `COMMIT` fails, look for the error of `pg` in the chain of `cause`s.
 * - An ORM's hooks can use the connection after a commit, but not after a rollback. While such a hook runs, the guard
 *   does not refuse a handler's late query. If the hook fails, the caller gets `unavailable`, and its retry gets the
 *   reply.
 * - Do not change a query's values until it has settled. The guard sends one query at a time, also in the `pipeline`
 *   mode of `pg`.
 * - Avoid `pg-cursor` and `pg-query-stream`. If the connection is lost, `cursor.close()` and a loop over a query stream
 *   never end, so the call runs into its deadline. Closing an unread cursor can hang too. The guard does not see a
 *   cursor's errors, so they give `unavailable`.
 */
export type TransactionGuard = <T>(transaction: () => PromiseLike<T>) => Promise<T>;

/** Options of {@link transactionGuard}. */
export interface TransactionGuardOptions {
  /**
   * Also refuses a transaction's queries after its connection has returned to the pool. Drizzle and plain `pg` need
   * this. Each transaction then gets a new proxy of its connection, which breaks a library that
   * remembers connections, such as Prisma 8. Default false.
   *
   * @remarks Without it, a query that outlasts its transaction, as after an error in `Promise.all`, can commit by
   * itself, or run in another call's transaction.
   *
   * With it, Prisma 8 fails all calls once any connection has been lost, and Kysely runs `onCreateConnection` again for
   * each transaction.
   */
  readonly refuseLateQueries?: boolean | undefined;
}

/** Options of {@link runGuarded}. */
interface ScopeOptions extends TransactionGuardOptions {
  /** Called whenever the library gets a connection. */
  readonly onLeased?: () => void;
}

/**
 * One call of a guard. It leases every connection that is requested during the call, until a transaction has begun: a
 * library may first test a connection and discard it.
 */
interface Scope {
  readonly leases: Lease[];
  readonly slotRequests: SlotRequest[];
  readonly needsProxy: boolean;
  /** Whether another transaction waits for this one, which then needs no slot: all might be held by such waiters. */
  readonly isNested: boolean;
  readonly onLeased: (() => void) | undefined;
  hasEnded: boolean;
}

type ConnectCallback = (error: unknown, connection: Connection | undefined, release: Connection["release"]) => void;

/** The innermost scope of each pool. One storage serves all pools. */
const scopes = /* @__PURE__ */ createAsyncStorage<ReadonlyMap<Pool | PostgresPool, Scope>>();
const guardedPools = /* @__PURE__ */ new WeakSet<PostgresPool>();

/**
 * The SQLSTATEs of bad data, a violated constraint, a wrong query, a statement that no running transaction admits, an
 * unknown cursor, savepoint or schema, and an exception that a trigger has raised.
 *
 * @see https://www.postgresql.org/docs/current/errcodes-appendix.html
 */
const permanentClasses = /^(0A|21|22|23|25001|2D|34|3B|3F|42|44|54|P0)/;

/**
 * Makes an ORM's transactions on a `pg` pool safe for `databaseReplyStore` and for your own code. It needs `pg` 8.21 or
 * later. `postgresReplyStore` has it built in.
 *
 * A guarded transaction fails unless PostgreSQL has committed it, and queries behind its end are refused. Its connection
 * always returns to the pool, and is closed unless it is known to be idle. A violated constraint is not retried.
 *
 * Guarded transactions leave one connection of the pool free, so that handlers can also read through the pool. A guarded
 * transaction within a `once` handler may use that connection.
 *
 * The guard replaces `pool.connect` and `pool.query`. For all users of the pool, a lost connection no longer ends the
 * process, a connection that was returned within a transaction is closed, and `pool.query("BEGIN")` fails.
 *
 * @remarks A lost connection fails the call with `unavailable`. A connection to a read-only database, as after a
 * failover, is closed. A wrong query, bad data, a trigger's exception, or a `BEGIN` within the transaction fails the
 * call with `internal`.
 *
 * The pool's other queries and transactions are not guarded:
 *
 * - Listen to the pool's `error` event to log lost idle connections. If you keep a connection, as for `LISTEN` or an
 *   advisory lock, listen to its own `error` event.
 * - If the connection is lost under an unguarded cursor, the pool never gets its slot back. With `query_timeout`, an
 *   unguarded cursor that starts on a lost connection can end the process.
 * - To set up a new connection with several queries, use the pool's option `onConnect`. The pool does not wait for a
 *   `connect` listener, whose later queries would run in a call's transaction.
 *
 * @example
 * ```ts
 * const guard = transactionGuard(pool); // for Drizzle, add { refuseLateQueries: true }
 * await guard(() => db.transaction(async (tx) => { … }));
 * ```
 */
export function transactionGuard(pool: PostgresPool, options: TransactionGuardOptions = {}): TransactionGuard {
  assertType("refuseLateQueries", "boolean", options.refuseLateQueries);
  guardPool(pool);
  return (transaction) => runGuarded(pool, options, () => transaction());
}

/**
 * Implements a {@link TransactionGuard}. Call {@link guardPool} first.
 *
 * @param transaction `leased` returns the lease on which the library has begun, and throws TypeError if there is none
 */
export async function runGuarded<T>(
  pool: PostgresPool,
  { refuseLateQueries, onLeased }: ScopeOptions,
  transaction: (leased: () => Lease) => PromiseLike<T>,
): Promise<T> {
  // A guard directly inside another one means the same transaction.
  const outer = waitingScope(pool);
  const scope: Scope = {
    leases: outer?.leases ?? [],
    slotRequests: [],
    needsProxy: refuseLateQueries === true || outer?.needsProxy === true,
    isNested: outer?.isNested ?? isWithinTransaction(pool),
    onLeased: onLeased ?? outer?.onLeased,
    hasEnded: false,
  };
  const leased = (): Lease => {
    const lease = transactionOf(scope);
    if (lease === undefined) throw new Misuse("The transaction has not used the pool of its reply store or guard");
    return lease;
  };
  try {
    // The `await` starts a lazy thenable, such as a query builder, inside the scope.
    const run = async (): Promise<T> => await transaction(leased);
    const result = await scopes.run(new Map(scopes.getStore()).set(pool, scope), run);
    const { hasCommitted, failure } = leased();
    // After a failed query, PostgreSQL answers COMMIT with ROLLBACK, and no error.
    if (!hasCommitted) throw new Error("The transaction has not committed", { cause: failure });
    return result;
  } catch (error) {
    const failure = transactionOf(scope)?.failure;
    if (failure instanceof Misuse) throw failure;
    throw isPermanent(failure) ? new FailedQuery(failure) : error;
  } finally {
    scope.hasEnded = true;
    for (const request of scope.slotRequests) request.cancel();
    // Drizzle never releases a connection whose BEGIN has failed. It might still use it, so nobody else may get it.
    for (const lease of scope.leases) lease.closeUnlessReleased();
  }
}

/** Makes the changes to a pool that all of its guards and stores share, once. */
export function guardPool(given: PostgresPool): void {
  if (guardedPools.has(given)) return;
  // Users mock `PostgresPool`, so it cannot gain the further members of `pg` that `Pool` lists.
  const pool = given as Pool & PostgresPool;
  ignoreConnectionErrors(pool);
  closeAbandonedTransactions(pool);
  refuseBeginThroughPool(pool);
  interceptConnect(pool);
  guardedPools.add(pool);
}

/** Replaces `pool.connect`, in its forms with a promise and with a callback. `pool.query` calls the latter. */
function interceptConnect(pool: Pool): void {
  const connect = pool.connect.bind(pool);
  const slots = new TransactionSlots(pool);
  Reflect.set(pool, "connect", (callback?: ConnectCallback): Promise<Connection> | undefined => {
    const scope = waitingScope(pool);
    const connecting = scope === undefined ? checkOutIdle(connect) : checkOutFor(scope, connect, slots);
    if (callback === undefined) return connecting;
    /* oxlint-disable promise/no-callback-in-promise -- the callback form of `pg` */
    connecting.then(
      (connection) => callback(undefined, connection, connection.release.bind(connection)),
      (error: unknown) => callback(error, undefined, () => {}),
    );
    /* oxlint-enable promise/no-callback-in-promise */
    return undefined;
  });
}

/** Waits for a slot, and then for a connection. The slot is free again when the connection returns to the pool. */
async function checkOutFor(scope: Scope, connect: Pool["connect"], slots: TransactionSlots): Promise<Connection> {
  if (scope.isNested) return lend(await checkOutIdle(connect), scope);
  const request = slots.request();
  scope.slotRequests.push(request);
  await request.granted;
  try {
    return lend(await checkOutIdle(connect), scope, () => slots.release());
  } catch (error) {
    slots.release();
    throw error;
  }
}

/** Leases a connection to a scope, and returns the object that the library gets. */
function lend(connection: Connection, scope: Scope, onReleased?: () => void): Connection {
  if (connection.getTransactionStatus === undefined) {
    connection.release();
    throw new Misuse("A reply store or transactionGuard needs a pool of pg 8.21 or later");
  }
  // The library has stopped waiting, as Prisma does after `maxWait`, and might never release the connection.
  if (scope.hasEnded) {
    connection.release();
    throw new Error("The transaction has ended");
  }
  const lease = new Lease(connection, onReleased);
  scope.leases.push(lease);
  scope.onLeased?.();
  return scope.needsProxy ? lease.proxy() : connection;
}

/** The scope of the running guard, unless its transaction has begun. */
function waitingScope(pool: Pool | PostgresPool): Scope | undefined {
  const scope = scopes.getStore()?.get(pool);
  return scope === undefined || scope.hasEnded || transactionOf(scope) !== undefined ? undefined : scope;
}

function transactionOf(scope: Scope): Lease | undefined {
  return scope.leases.find((lease) => lease.hasBegun);
}

/** Whether the running code is inside a guarded transaction on this pool, or a `once` handler that has a transaction. */
function isWithinTransaction(pool: PostgresPool): boolean {
  if (scopes.getStore()?.get(pool)?.hasEnded === false) return true;
  const claim = (currentContext() as { readonly claim?: Claim } | undefined)?.claim;
  return claim?.transaction !== undefined && !claim.isSettled();
}

/** Whether a query that has failed with this error would fail again in a retry. */
function isPermanent(failure: unknown): boolean {
  const code = (failure as { readonly code?: unknown } | undefined)?.code;
  return typeof code === "string" && permanentClasses.test(code);
}
