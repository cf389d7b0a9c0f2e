import { systemClock } from "@pipit/core";
import { startPeerTimeout } from "@pipit/core/internal";
import { Misuse } from "../database/outcome.ts";
import { marginMs } from "../database/reply-row.ts";
import type { Lease } from "../guard/lease.ts";
import { runGuarded } from "../guard/transaction-guard.ts";
import { exhaustedPool } from "../guard/transaction-slots.ts";
import type { Library } from "./orm.ts";
import type { PostgresConnection, PostgresPool } from "../guard/postgres-pool.ts";

/** The database of a store. */
export interface Database {
  readonly pool: PostgresPool;
  readonly library: Library;
  /** The store's option `timeoutMs`. */
  readonly timeoutMs: number;
}

type Result = Awaited<ReturnType<PostgresConnection["query"]>>;

/** The store's access to the connection on which a library has begun its transaction. */
export interface StoreConnection {
  /** @param waitMs how long the query may wait for locks or a disk, beside `timeoutMs`. Default: until the deadline */
  readonly query: (text: string, values?: unknown[], waitMs?: number) => Promise<Result>;
  /** Time until the call's deadline, in milliseconds. Never negative. */
  remainingMs(): number;
}

/**
 * Runs a guarded transaction, in which every step has a timeout. After a failover a connection can stay open and never
 * answer, and `pg` waits forever by default. At a timeout, the guard closes the connection.
 *
 * - BEGIN waits for no lock, so it gets `timeoutMs`. A dead connection is then found while the caller can still retry.
 * - The wait for a connection, each query of the store, and the COMMIT may take until `timeoutMs` after the deadline.
 * - The handler may take until {@link marginMs} after the deadline.
 *
 * A step that starts after the deadline still gets `timeoutMs`.
 *
 * @param limitMs the time until the call's deadline, plus {@link marginMs}
 */
export async function timedTransaction<T>(
  { pool, library, timeoutMs }: Database,
  limitMs: number,
  run: (transaction: object, connection: StoreConnection) => Promise<T>,
): Promise<T> {
  const endMs = systemClock.now() + limitMs;
  const remainingMs = (): number => Math.max(endMs - marginMs - systemClock.now(), 0);
  const timer = new StepTimer();
  /** Kept here, because a library whose ROLLBACK is refused throws that error instead. */
  let misuse: Misuse | undefined;
  let runningQueries = 0;

  const startStep = (waitMs: number): void => timer.start(waitMs + timeoutMs, "No answer from PostgreSQL");

  async function query(lease: Lease, text: string, values?: unknown[], waitMs = remainingMs()): Promise<Result> {
    runningQueries++;
    startStep(waitMs);
    try {
      return (await lease.query(text, values)) as Result;
    } catch (error) {
      throw lease.wasRolledBack ? new Misuse(rolledBack) : error;
    } finally {
      if (--runningQueries === 0)
        timer.start(Math.max(endMs - systemClock.now(), timeoutMs), "The handler did not end");
    }
  }

  async function runBegun(transaction: object, leased: () => Lease): Promise<T> {
    try {
      const lease = leased();
      return await run(transaction, { query: (...args) => query(lease, ...args), remainingMs });
    } catch (error) {
      if (error instanceof Misuse) misuse = error;
      throw error;
    } finally {
      startStep(remainingMs());
    }
  }

  const onLeased = (): void => startStep(0);
  timer.start(remainingMs() + timeoutMs, "No connection to PostgreSQL", exhaustedPool);
  try {
    return await runGuarded(pool, { refuseLateQueries: library.refuseLateQueries, onLeased }, (leased) =>
      Promise.race([timer.expired, library.transaction((transaction) => runBegun(transaction, leased), limitMs)]),
    );
  } catch (error) {
    throw misuse ?? error;
  } finally {
    timer.close();
  }
}

/** The error of a handler that has ended the transaction itself. */
export const rolledBack =
  "A handler rolled back its call's transaction, which only the store may end. Throw an error, or use a savepoint";

/** Times one step after another. */
class StepTimer {
  #expire: (error: Error) => void = () => {};
  #stop: (() => void) | undefined;
  #isClosed = false;
  /** Rejects when a step has taken too long. */
  readonly expired = new Promise<never>((_, reject) => (this.#expire = reject));

  /** Ends the previous step, and starts the next. */
  start(ms: number, failure: string, remedy?: string): void {
    this.#stop?.();
    // After a timeout, the library and the handler may still go on.
    if (this.#isClosed) return;
    this.#stop = startPeerTimeout(systemClock, ms, () => {
      this.#expire(new Error(`${failure} within ${Math.round(ms)} ms${remedy === undefined ? "" : `. ${remedy}`}`));
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#stop?.();
  }
}
