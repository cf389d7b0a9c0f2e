import { Misuse } from "../database/outcome.ts";
import { dateIn, type FoundRow, type ReplyRow } from "../database/reply-row.ts";
import { rolledBack, type StoreConnection } from "./timed-transaction.ts";

/**
 * Makes PostgreSQL itself refuse a handler's COMMIT, however it is written. A commit runs the query of each open cursor
 * `WITH HOLD`. This query fails, which rolls the transaction back. The store closes the cursor before its own commit.
 *
 * @see https://www.postgresql.org/docs/current/sql-declare.html
 */
const forbidCommit = `DECLARE pipit_forbid_commit CURSOR WITH HOLD FOR
  SELECT current_setting('A handler must not commit the transaction of its once call')`;
const allowCommit = "CLOSE pipit_forbid_commit";

/** Longest wait for the row lock while another server runs the same call, in milliseconds. */
const maxLockWaitMs = 60_000;

/** How long a deletion may take, in milliseconds. Meanwhile its connection serves no call. */
const pruneWaitMs = 60_000;

/** The settings with which a transaction has begun. */
interface Settings {
  readonly role: string;
  readonly lockTimeout: string;
}

/** The queries of the reply table within one transaction, in which a handler may run too. */
export class Session {
  readonly #connection: StoreConnection;
  /** The table's schema-qualified name, since a handler may change the search path. */
  readonly #table: string;
  readonly #settings: Settings;
  /** The row that this transaction has inserted. */
  #inserted: ReplyRow | undefined;
  /** The role that the handler has left, which may have no access to the table. */
  #handlerRole: string;

  private constructor(connection: StoreConnection, table: string, settings: Settings) {
    this.#connection = connection;
    this.#table = table;
    this.#settings = settings;
    this.#handlerRole = settings.role;
  }

  /**
   * Sets up a transaction that has just begun. PostgreSQL ends it after `limitMs` of idling or of one query, which frees
   * the key of a frozen or vanished server. All settings are local, so PgBouncer passes none to its next client.
   */
  static async open(connection: StoreConnection, table: string, limitMs: number): Promise<Session> {
    const lockMs = Math.ceil(Math.min(Math.max(connection.remainingMs(), 1), maxLockWaitMs));
    const results: unknown = await connection.query(
      `SELECT current_setting('role') AS role, current_setting('lock_timeout') AS "lockTimeout",
        CASE current_setting('statement_timeout') WHEN '0' THEN set_config('statement_timeout', '${limitMs}', true) END;
      SET LOCAL idle_in_transaction_session_timeout = ${limitMs}; SET LOCAL lock_timeout = ${lockMs}; ${forbidCommit}`,
      undefined,
      0,
    );
    const [{ rows }] = results as [{ readonly rows: [Settings] }];
    return new Session(connection, table, rows[0]);
  }

  /** Lets the library commit. */
  async close(): Promise<void> {
    await this.#connection.query(allowCommit);
  }

  /**
   * Inserts a row that expires by the database's clock, and restores `lock_timeout` for the handler. If the same call is
   * running elsewhere, this blocks until that call has committed or rolled back.
   *
   * @throws Error if the id exists
   */
  async insert(row: ReplyRow): Promise<void> {
    const { id, call, digest, expires, error, body } = row;
    const { rowCount } = await this.#connection.query(
      `INSERT INTO ${this.#table} (id, call, digest, expires, error, body)
        VALUES ($1, $2, $3, now() + $4 * interval '1 ms', $5, $6)
        ON CONFLICT (id) DO NOTHING RETURNING set_config('lock_timeout', $7, true)`,
      [id, call, digest, expires.getTime() - dateIn(0).getTime(), error, body, this.#settings.lockTimeout],
    );
    if (rowCount !== 1) throw new Error("The idempotency key has a row already");
    this.#inserted = row;
  }

  /** @throws TypeError if the handler has made the transaction read-only */
  async find(id: string): Promise<FoundRow | undefined> {
    if (id !== this.#inserted?.id) {
      const sql = `SELECT call, digest, error, body FROM ${this.#table} WHERE id = $1`;
      return (await this.#connection.query(sql, [id])).rows[0] as FoundRow | undefined;
    }
    // The handler has ended. Any query shows that the transaction has survived, and `update` counts its row.
    const { rows } = await this.#connection.query(
      `SELECT current_setting('role') AS role, current_setting('transaction_read_only') AS "readOnly"`,
    );
    const [{ role, readOnly }] = rows as [{ readonly role: string; readonly readOnly: string }];
    if (readOnly === "on")
      throw new Misuse("A handler made its call's transaction read-only, so the reply cannot be stored");
    this.#handlerRole = role;
    return this.#inserted;
  }

  /** Writes with the store's role. Deferred triggers then run with the handler's, within its row-level security. */
  async update(id: string, { error, body }: Pick<ReplyRow, "error" | "body">): Promise<void> {
    const { query } = this.#connection;
    const { role } = this.#settings;
    // Both are queued at once, so that no query that the handler did not await runs with the store's role.
    const [, { rowCount }] = await Promise.all([
      role === this.#handlerRole ? undefined : query("SELECT set_config('role', $1, true)", [role]),
      query(`UPDATE ${this.#table} SET error = $2, body = $3 WHERE id = $1 RETURNING set_config('role', $4, true)`, [
        id,
        error,
        body,
        this.#handlerRole,
      ]),
    ]);
    // After ROLLBACK AND CHAIN, this is another transaction.
    if (rowCount !== 1) throw new Misuse(rolledBack);
  }

  /**
   * Deletes expired rows, except those that another server is deleting. Without `ORDER BY`, or with `IN` instead of the
   * array, PostgreSQL may read the whole table.
   */
  async prune(now: Date): Promise<void> {
    await this.#connection.query(
      `DELETE FROM ${this.#table} WHERE id = ANY (ARRAY(SELECT id FROM ${this.#table}
        WHERE expires < $1 AND expires < now() ORDER BY expires LIMIT 10000 FOR UPDATE SKIP LOCKED))`,
      [now.toISOString()],
      pruneWaitMs,
    );
  }
}
