/** The members of `Pool` in `pg` that the guard uses. */
export interface Pool {
  readonly options?: { readonly max?: unknown; readonly connectionTimeoutMillis?: unknown };
  connect(): Promise<Connection>;
  /** The pool itself closes a connection that is released with a truthy `destroy`. */
  on(event: "release", listener: (destroy: unknown, connection: Connection) => void): unknown;
}

/** The members of `PoolClient` in `pg` that the guard uses. */
export interface Connection {
  query(...args: unknown[]): unknown;
  /** Returns the connection to its pool, which closes it if `destroy` is truthy. */
  release(destroy?: unknown): void;
  /** Closes the connection. Its pool drops it at its next checkout. */
  end(): unknown;
  /** `pg` emits `error` when the connection is lost. */
  on(event: "error", listener: (error: unknown) => void): unknown;
  removeListener(event: "error", listener: (error: unknown) => void): unknown;
  /**
   * The status in PostgreSQL's last ReadyForQuery message: "I" outside a transaction, "T" within one, and "E" within an
   * aborted one. Absent before `pg` 8.21.
   *
   * @see https://www.postgresql.org/docs/current/protocol-message-formats.html
   */
  getTransactionStatus?(): string | null;
  /** False while a query is unanswered, also after `query_timeout` has rejected it. Absent in `pg-native`. */
  readonly readyForQuery?: boolean;
}

/**
 * Does nothing, also in an aborted transaction. Its answer follows those of all earlier queries, and brings the
 * transaction status up to date.
 */
export const emptyQuery = "";

/** Whether the connection was within a transaction when PostgreSQL last answered. */
export function isInTransaction(connection: Connection): boolean {
  const status = connection.getTransactionStatus?.();
  return status === "T" || status === "E";
}

/** Waits for the connection's queries, of which one may be a COMMIT. False if a transaction remains, or on an error. */
export async function becomesIdle(connection: Connection): Promise<boolean> {
  return (await ping(connection)) && !isInTransaction(connection);
}

/** Waits for the connection's queries, and updates its transaction status. False if the connection is lost or stalled. */
export async function ping(connection: Connection): Promise<boolean> {
  try {
    await connection.query(emptyQuery);
    return true;
  } catch {
    return false;
  }
}
