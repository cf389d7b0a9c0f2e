import { systemClock } from "@pipit/core";
import { emitWarning } from "@pipit/core/internal";
import { type Claim, unavailable } from "@pipit/server/internal";
import type { ReplyClaim, ReplyClaimRequest, ReplyStore } from "@pipit/server";
import { runAttempt } from "./attempt.ts";
import { assertOptions, type DatabaseReplyStoreOptions } from "./options.ts";
import { isPermanentFailure, type Outcome, outcomeOf } from "./outcome.ts";
import { pruner } from "./pruner.ts";
import { answerFrom, claimRow, type FoundRow, marginMs, type ReplyRow } from "./reply-row.ts";
import { selfTestOf, type TableCheck } from "./self-test.ts";
import { schemasToStore } from "./stored-schemas.ts";

/** The result of {@link databaseReplyStore} and of `postgresReplyStore`. */
export interface DatabaseReplyStore<Transaction> extends ReplyStore {
  /**
   * Returns `context.transaction` with its type.
   *
   * - Write only through this transaction, because a retry repeats the writes through your ORM's own client.
   * - Await each query before you start the next, and let a failed query fail the call, or only some writes may be
   *   saved, or the caller may get a reply for unsaved writes.
   * - Charge a card or send an email only after the commit, because a rollback cannot undo that, and a retry does it
   *   again.
   *
   * @throws TypeError unless this store has claimed the call, and its handler is still running
   */
  transactionOf(this: void, context: { readonly transaction: unknown }): Transaction;
}

const defaultTtlMs = 86_400_000;
/** The time that a transaction gets at most, in milliseconds, even if its call has no deadline. */
const maxTransactionMs = 3_600_000;
/** A handler that has not ended this many milliseconds after its deadline counts as stuck. */
const stuckMs = 5000;

/**
 * Stores the replies of `once` calls in your own database, through your own ORM or driver. Clients then set
 * `retry.sharedReplyStore`. For PostgreSQL, use `postgresReplyStore` instead.
 *
 * Each call is one transaction, which commits the handler's writes together with the reply. Any error rolls it back.
 * A declared error is then stored, and so is the handler's own `RpcError` about the request, such as `not_found`. After
 * a bug, an outage or the error of a nested call, a retry runs the handler again.
 *
 * The store tests your functions before its first call. If it finds a mistake, no handler runs, and `onError` gets the
 * cause. It has no timeouts of its own, so set those of your library.
 *
 * Unless `transactionGuard` protects its pool, give the store a pool of its own. If handlers also query that pool, as
 * many calls as it has connections deadlock it.
 *
 * @remarks
 * - The test covers all functions except `prune`, in transactions that it rolls back. After a mistake, calls fail with
 *   `internal`. After a failed query, the call fails with `unavailable`, and the next call repeats the test.
 * - An error is stored after the rollback. In between, a duplicate that was waiting on another server may run the
 *   handler too. Only one result is stored, and all callers get that one.
 * - Under serializable isolation, unrelated calls conflict while the reply table is nearly empty, and get
 *   `unavailable`. This ends when the table has a few thousand rows.
 * - The store's queries run after the handler's, in the same transaction. If a handler changes the role or the search
 *   path, they must still reach the reply table.
 * - On PostgreSQL without `transactionGuard`, any failed query of a handler gives `unavailable`, which clients retry.
 *
 * @example
 * ```ts
 * // Prisma on SQLite
 * const store = databaseReplyStore({
 *   transaction: (run, timeout) => prisma.$transaction(run, { timeout, maxWait: timeout }),
 *   insert: (tx, data) => tx.reply.create({ data }),
 *   find: (tx, id) => tx.reply.findUnique({ where: { id } }),
 *   update: (tx, id, data) => tx.reply.update({ where: { id }, data }),
 *   prune: (tx, now) => tx.reply.deleteMany({ where: { expires: { lt: now } }, limit: 10_000 }),
 * });
 * ```
 * @throws TypeError if a function is missing, or RangeError if `ttlMs` is not positive
 */
export function databaseReplyStore<Transaction extends object>(
  options: DatabaseReplyStoreOptions<Transaction>,
): DatabaseReplyStore<Transaction> {
  return checkedReplyStore(options, selfTestOf(options));
}

/** Like {@link databaseReplyStore}, with `check` in place of its self-test. */
export function checkedReplyStore<Transaction extends object>(
  options: DatabaseReplyStoreOptions<Transaction>,
  check: TableCheck,
): DatabaseReplyStore<Transaction> {
  assertOptions(options);
  const store = new Store(options, check);
  return {
    claim: (request) => store.claim(request),
    transactionOf: (context) => store.transactionOf(context),
  };
}

/** An attempt on this server, which its duplicates wait for. */
interface RunningAttempt {
  /** Its call's deadline. It may hang on a dead connection, so after this time only the database decides. */
  readonly untilMs: number;
  /** The row that is stored in the end, if any. Never rejects. */
  readonly stored: Promise<FoundRow | undefined>;
}

class Store<Transaction extends object> {
  readonly #database: DatabaseReplyStoreOptions<Transaction>;
  readonly #check: TableCheck;
  readonly #prune: () => void;
  /** The transactions whose handlers are running. */
  readonly #lent = new WeakSet<object>();
  /** By the id of the row. Duplicates wait here, and not in the database, so that they hold no connection. */
  readonly #running = new Map<string, RunningAttempt>();
  #hasWarned = false;

  constructor(database: DatabaseReplyStoreOptions<Transaction>, check: TableCheck) {
    this.#database = database;
    this.#check = check;
    this.#prune = pruner(database);
  }

  transactionOf(context: { readonly transaction: unknown; readonly claim?: Partial<Claim> }): Transaction {
    const { transaction, claim } = context;
    // A library may pass the same object to each transaction, so another call may have it by now.
    if (this.#lent.has(transaction as object) && claim?.isSettled?.() !== true) return transaction as Transaction;
    throw new TypeError(
      'No transaction: the method must be unary and declared "once", its server must use this store, and its handler ' +
        "must not have ended",
    );
  }

  async claim(request: ReplyClaimRequest): Promise<ReplyClaim> {
    const untilMs = systemClock.now() + Math.min(request.remainingMs, maxTransactionMs);
    const schemas = schemasToStore(request);
    try {
      await this.#check(schemas !== undefined, transactionTimeoutMs(untilMs));
    } catch (cause) {
      throw isPermanentFailure(cause) ? cause : unavailable("The reply store cannot claim the idempotency key", cause);
    }
    const row = claimRow(request, this.#database.ttlMs ?? defaultTtlMs, schemas);
    for (;;) {
      const earlier = this.#running.get(row.id);
      if (earlier === undefined || systemClock.now() >= earlier.untilMs) return this.#start(request, row, untilMs);
      const ended = await endOf(earlier, Math.min(earlier.untilMs, untilMs));
      if (ended !== undefined) return answer(ended.row, request);
      if (systemClock.now() >= untilMs) throw unavailable("A call with the same idempotency key is still running");
    }
  }

  /** Starts an attempt. Resolves when its handler may run, or else with the row of an earlier attempt. */
  #start(request: ReplyClaimRequest, row: ReplyRow, untilMs: number): Promise<ReplyClaim> {
    this.#prune();
    const timeoutMs = transactionTimeoutMs(untilMs);
    return new Promise((resolve, reject) => {
      let isClaimed = false;
      const handle = (transaction: Transaction): Promise<Outcome> => {
        isClaimed = true;
        const outcome = new Promise<Outcome>((finish) => resolve(this.#lend(transaction, finish, stored)));
        // Otherwise `untilMs` is not the call's deadline.
        if (request.remainingMs <= maxTransactionMs) this.#warnIfStuck(request.method, untilMs, outcome);
        return outcome;
      };
      const stored = runAttempt({ database: this.#database, row, timeoutMs, handle }).finally(() => {
        if (this.#running.get(row.id) === attempt) this.#running.delete(row.id);
      });
      const attempt: RunningAttempt = { untilMs, stored: stored.catch(() => undefined) };
      this.#running.set(row.id, attempt);
      // A claimed call has its answer already, and must not pay for parsing its own row.
      stored.then((found) => (isClaimed ? undefined : resolve(answer(found, request)))).catch(reject);
    });
  }

  /** Warns once of a handler that does not end. The store cannot see the pool, and some libraries wait for it forever. */
  #warnIfStuck(method: string, untilMs: number, outcome: Promise<Outcome>): void {
    const warn = (): void => {
      if (this.#hasWarned) return;
      this.#hasWarned = true;
      emitWarning(
        `The handler of ${method} still runs ${stuckMs} ms after its deadline, which delays its rollback. If it waits ` +
          "for a second connection, the pool may be deadlocked: query through the call's transaction, or give the " +
          "reply store a pool of its own. Otherwise end the handler when context.signal aborts",
      );
    };
    void outcome.then(
      systemClock.after(Math.max(untilMs - systemClock.now(), 0) + stuckMs, warn, { background: true }),
    );
  }

  /** The claim that lends a transaction to a handler. It ends with `finish`, and then waits until `ended` settles. */
  #lend(transaction: Transaction, finish: (outcome: Outcome) => void, ended: Promise<unknown>): ReplyClaim {
    this.#lent.add(transaction);
    const end = async (outcome: Outcome): Promise<void> => {
      this.#lent.delete(transaction);
      finish(outcome);
      await ended;
    };
    return {
      type: "claimed",
      transaction,
      commit: (reply, thrown) => end(outcomeOf(reply, thrown)),
      release: () => end({ type: "released" }),
    };
  }
}

/** How long the transaction of a call with this deadline may take, in whole milliseconds. */
function transactionTimeoutMs(untilMs: number): number {
  return Math.ceil(Math.max(untilMs - systemClock.now(), 0)) + marginMs;
}

/** Waits for the end of an attempt. Returns undefined if it is still running at `untilMs`. */
function endOf(attempt: RunningAttempt, untilMs: number): Promise<{ readonly row: FoundRow | undefined } | undefined> {
  return new Promise((resolve) => {
    const cancel = systemClock.after(untilMs - systemClock.now(), () => resolve(undefined), { background: true });
    void attempt.stored.then((row) => resolve({ row })).finally(cancel);
  });
}

function answer(row: FoundRow | undefined, request: ReplyClaimRequest): ReplyClaim {
  if (row === undefined) throw unavailable("An earlier attempt with this idempotency key ended without a reply");
  return answerFrom(row, request);
}
