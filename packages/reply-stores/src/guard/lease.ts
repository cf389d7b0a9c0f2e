import { Misuse } from "../database/outcome.ts";
import { type Connection, emptyQuery, isInTransaction } from "./connection.ts";
import { type Interception, interceptMethod } from "./intercept-method.ts";

/**
 * The state of a lease's transaction. It changes only with an answer of PostgreSQL, by the answer's transaction status and
 * command tag. No SQL is parsed.
 *
 * | state       | a query is                            | within a transaction | outside a transaction           |
 * | ----------- | ------------------------------------- | -------------------- | ------------------------------- |
 * | `new`       | sent                                  | `open`               | `new`                           |
 * | `open`      | sent                                  | `open`               | `committed` by tag, or `failed` |
 * | `committed` | sent, unless queued behind the COMMIT | `open`               | `committed`                     |
 * | `failed`    | refused                               |                      |                                 |
 *
 * The last two columns give the next state, by the status of the answer. `committed` admits queries because a library's
 * hooks use the connection until its release, and it leads back to `open` because a library may set a connection up in a
 * transaction of its own. `failed` includes a COMMIT whose answer was missed, and a BEGIN in the state `open`.
 *
 * The table applies while the lease holds its connection. Releasing the connection is no state of the transaction: the
 * lease then refuses all queries, and keeps its state, from which the guard learns whether the transaction has committed.
 */
type State = "new" | "open" | "committed" | "failed";

/** The SQLSTATE of a write in a read-only transaction, as on a standby. */
const readOnlyCode = "25006";

/** The command tags of the statements that begin or end a transaction. */
const controlCommands: ReadonlySet<unknown> = /* @__PURE__ */ new Set(["BEGIN", "START", "COMMIT", "ROLLBACK"]);

type Callback = (error: unknown, answer?: unknown) => void;

/** A cursor or stream, which `pg` calls a submittable. It gets its rows and errors from the connection itself. */
interface Submittable {
  readonly submit: unknown;
  handleError(error: unknown): void;
}

/** The part of a result of `pg` that has PostgreSQL's command tag. It is null for an empty query. */
interface Answer {
  readonly command?: string | null;
}

/**
 * One checkout of a connection by a guarded transaction. It intercepts `query` and `release`, and sends one query at a
 * time, so that it knows the {@link State} in which each query would run.
 */
export class Lease {
  readonly #connection: Connection;
  readonly #queries: Interception;
  readonly #releases: Interception;
  readonly #onReleased: (() => void) | undefined;
  #state: State = "new";
  #failure: unknown;
  #hasEverCommitted = false;
  /** False while a query runs, and after a cursor or an error, which `pg` reports before the new status arrives. */
  #isStatusKnown = true;
  /** Whether the pool has the connection back, or has closed it. Independent of the transaction's {@link State}. */
  #isReleased = false;
  /** The number of queries that are running or queued. */
  #pendingCount = 0;
  /** Resolves when the last query so far has settled. */
  #queue: Promise<unknown> = Promise.resolve();

  /** @param connection must be idle, and outside a transaction */
  constructor(connection: Connection, onReleased?: () => void) {
    this.#connection = connection;
    this.#onReleased = onReleased;
    this.#queries = interceptMethod(connection, "query", (args) => this.#query(args));
    this.#releases = interceptMethod(connection, "release", ([destroy]) => this.release(destroy));
    connection.on("error", this.#onConnectionLost);
  }

  get hasBegun(): boolean {
    return this.#state !== "new";
  }

  /** Whether the last transaction on this connection has committed. */
  get hasCommitted(): boolean {
    return this.#state === "committed";
  }

  /** The error of the query or lost connection that has aborted the transaction, if any. Never one after a commit. */
  get failure(): unknown {
    return this.#failure;
  }

  /** Whether the transaction has ended without a commit, although no query has failed. */
  get wasRolledBack(): boolean {
    return this.#state === "failed" && this.#failure === undefined;
  }

  /** Sends a query in its turn, unless the transaction has ended. */
  query(text: string, values?: unknown[]): Promise<unknown> {
    return this.#enqueue([text, values]);
  }

  /** Returns a view of the connection that stays bound to this lease, even when the pool lends the connection again. */
  proxy(): Connection {
    // A wrapper that replaces one of these stays in the view. On the connection, it would fail the next lease's queries.
    const own = {
      query: (...args: unknown[]): unknown => this.#query(args),
      release: (destroy?: unknown): void => this.release(destroy),
    };
    const holderOf = (key: PropertyKey): object => (Object.hasOwn(own, key) ? own : this.#connection);
    return new Proxy(this.#connection, {
      get: (_, key): unknown => Reflect.get(holderOf(key), key),
      set: (_, key, value) => Reflect.set(holderOf(key), key, value),
    });
  }

  /** Returns the connection to the pool, once. It is closed if `destroy` is truthy, or unless it is known to be usable. */
  release(destroy: unknown): void {
    if (this.#isReleased) return;
    this.#isReleased = true;
    this.#connection.removeListener("error", this.#onConnectionLost);
    const isIdle = this.#isStatusKnown && !isInTransaction(this.#connection);
    // After a failover, only a new connection reaches the new primary.
    const isReadOnly = (this.#failure as { readonly code?: unknown } | undefined)?.code === readOnlyCode;
    const isUsable = isIdle && !isReadOnly;
    // A closed connection stays intercepted, so that a late release by its library does not throw.
    if (isUsable && !destroy) {
      this.#queries.restore();
      this.#releases.restore();
    }
    this.#onReleased?.();
    this.#releases.original(destroy || !isUsable);
  }

  /** Closes the connection and frees its slot in the pool. Does nothing if the connection was released before. */
  closeUnlessReleased(): void {
    this.release(true);
  }

  /** Frees the pool's slot at once. The library may never do so, since closing a cursor on a lost connection hangs. */
  readonly #onConnectionLost = (error: unknown): void => {
    if (this.#isReleased) return;
    // Until the transaction has ended, a rollback to a savepoint could have undone an earlier error.
    const hasEnded = this.#state === "failed" || this.#hasEverCommitted;
    if (!hasEnded) this.#failure = error;
    this.closeUnlessReleased();
  };

  /** Implements the three forms of `query` in `pg`: with a promise, with a callback, and with a submittable. */
  #query(args: readonly unknown[]): unknown {
    const [first] = args;
    const callback = args.find((arg) => typeof arg === "function") as Callback | undefined;
    if (isSubmittable(first)) {
      this.#enqueue(args).catch(callback ?? ((error: unknown) => first.handleError(error)));
      return first;
    }
    if (callback === undefined && hasCallback(first)) {
      return this.#query([{ ...first, callback: undefined }, ...args.slice(1), first.callback]);
    }
    if (callback === undefined) return this.#enqueue(args);
    // oxlint-disable-next-line promise/no-callback-in-promise -- the callback form of `pg`
    this.#enqueue(args.slice(0, args.indexOf(callback))).then((answer) => callback(null, answer), callback);
    return undefined;
  }

  #enqueue(args: readonly unknown[]): Promise<unknown> {
    const wasCommitted = this.hasCommitted;
    const run = (): Promise<unknown> => this.#sendOrRefuse(args, wasCommitted);
    this.#pendingCount++;
    // Like `pg`, an idle connection sends at once, since the caller may go on to change its values, or to close its
    // cursor. After a cursor or an error, the query still waits for the status.
    const answer = this.#pendingCount === 1 ? run() : this.#queue.then(run);
    this.#queue = answer.catch(() => {});
    return answer;
  }

  /** @param wasCommitted whether the transaction had committed when the query was made */
  async #sendOrRefuse(args: readonly unknown[], wasCommitted: boolean): Promise<unknown> {
    try {
      if (!this.#isStatusKnown && !this.#isReleased) await this.#send([emptyQuery]).catch(this.#onConnectionLost);
      const isBehindCommit = this.hasCommitted && !wasCommitted;
      if (this.#isReleased || this.#state === "failed" || isBehindCommit) {
        throw new Error("The transaction has ended", { cause: this.#failure });
      }
      return await this.#send(args);
    } finally {
      this.#pendingCount--;
    }
  }

  async #send(args: readonly unknown[]): Promise<unknown> {
    this.#isStatusKnown = false;
    try {
      const result = await this.#queries.original(...args);
      // A query with several statements has a list of results. A submittable has none, and is still running.
      const commands = ([result].flat() as (Answer | undefined)[]).map((answer) => answer?.command);
      this.#refuseNestedBegin(commands);
      const last = commands.at(-1);
      if (last !== undefined) this.#advance(last);
      return result;
    } catch (error) {
      if (!this.#hasEverCommitted) this.#failure ??= error;
      throw error;
    }
  }

  /** PostgreSQL only warns of a BEGIN within a transaction, and its COMMIT would commit the outer transaction too. */
  #refuseNestedBegin(commands: readonly unknown[]): void {
    const first = commands.find((command) => controlCommands.has(command));
    if (this.#state !== "open" || (first !== "BEGIN" && first !== "START")) return;
    this.#state = "failed";
    this.#isStatusKnown = true;
    throw new Misuse(
      "BEGIN within a transaction. Use a savepoint or a nested transaction, and pass an ORM to postgresReplyStore " +
        "as its option orm",
    );
  }

  /** Moves to the next {@link State}, after an answer with this command tag. */
  #advance(command: string | null): void {
    this.#isStatusKnown = true;
    // The transaction is healthy, as after a rollback to a savepoint.
    if (this.#connection.getTransactionStatus?.() === "T") this.#failure = undefined;
    if (isInTransaction(this.#connection)) this.#state = "open";
    else if (this.#state === "open") this.#state = command === "COMMIT" ? "committed" : "failed";
    if (this.hasCommitted) this.#hasEverCommitted = true;
  }
}

function isSubmittable(query: unknown): query is Submittable {
  return typeof (query as Partial<Submittable> | null | undefined)?.submit === "function";
}

function hasCallback(query: unknown): query is { readonly callback: Callback } {
  return typeof (query as { readonly callback?: unknown } | null | undefined)?.callback === "function";
}
