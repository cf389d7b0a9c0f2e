import { systemClock } from "@pipit/core";
import { emitWarning } from "@pipit/core/internal";

/** The members of `Pool` in `pg` that tell how full it is. A pool without them causes no warning. */
interface CountingPool {
  readonly options?: { readonly max?: unknown };
  readonly waitingCount?: number;
}

/** After this many milliseconds in which no transaction has ended, a full pool counts as stalled. */
const stallMs = 2000;

const monitors = /* @__PURE__ */ new WeakMap<object, PoolMonitor>();

/** Returns the monitor that all stores and guards of a pool share. */
export function monitorOf(pool: object): PoolMonitor {
  if (!monitors.has(pool)) monitors.set(pool, new PoolMonitor(pool));
  return monitors.get(pool) as PoolMonitor;
}

/**
 * Warns once if transactions hold all connections of a pool, none of them ends, and other queries wait. That is a
 * deadlock if the transactions' handlers have made those queries.
 *
 * It does not keep a connection free for such queries. A handler may instead wait for another transaction, such as that
 * of a nested `once` call, which looks like any other and would then never get the last connection.
 */
export class PoolMonitor {
  readonly #pool: CountingPool;
  /** The transactions that wait for a connection. */
  #waitingCount = 0;
  /** The transactions that have a connection. */
  #openCount = 0;
  #stopTimer: (() => void) | undefined;
  #hasWarned = false;

  constructor(pool: CountingPool) {
    this.#pool = pool;
  }

  /** Calls `connect` for a transaction. If the result resolves, call {@link onReleased} when its connection returns. */
  async checkOut<T>(connect: () => Promise<T>): Promise<T> {
    this.#waitingCount++;
    try {
      const connection = await connect();
      this.#openCount++;
      this.#startTimerIfFull();
      return connection;
    } finally {
      this.#waitingCount--;
    }
  }

  onReleased(): void {
    this.#openCount--;
    this.#stopTimer?.();
    this.#stopTimer = undefined;
  }

  /** NaN if the pool does not tell. */
  get #size(): number {
    return Number(this.#pool.options?.max);
  }

  #startTimerIfFull(): void {
    if (this.#openCount >= this.#size && !this.#hasWarned)
      this.#stopTimer ??= systemClock.after(stallMs, () => this.#onStall(), { background: true });
  }

  #onStall(): void {
    this.#stopTimer = undefined;
    if ((this.#pool.waitingCount ?? 0) <= this.#waitingCount) return this.#startTimerIfFull();
    this.#hasWarned = true;
    emitWarning(
      `A pg pool is exhausted: transactions hold all ${this.#size} connections, none has ended in ${stallMs} ms, ` +
        "and other queries wait. If once handlers make those queries, this is a deadlock: query through the call's " +
        "transaction, or give the reply store a pool of its own. Otherwise shorten the transactions, " +
        "or enlarge the pool",
    );
  }
}
