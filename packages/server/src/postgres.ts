import { type Code, isRpcError, RpcError, systemClock } from "@pipit/core";
import { sha256Hex } from "./once/digest.ts";
import {
  isSameRequest,
  type ReplyClaim,
  type ReplyClaimRequest,
  type ReplyStore,
  type StoredReply,
} from "./once/reply-store.ts";

/** The database connection that the store needs. `PoolClient` of `pg` implements it. */
export interface PostgresConnection {
  query(
    text: string,
    values?: unknown[],
  ): Promise<{ readonly rowCount: number | null; readonly rows: readonly unknown[] }>;
  release(destroy?: boolean): void;
  on(event: "error", listener: (error: Error) => void): unknown;
  removeListener(event: "error", listener: (error: Error) => void): unknown;
}

/** The connection pool that the store needs. `Pool` of `pg` implements it. */
export interface PostgresPool {
  connect(): Promise<PostgresConnection>;
  on(event: "acquire", listener: (connection: PostgresConnection) => void): unknown;
  on(event: "error", listener: (error: Error) => void): unknown;
}

/** Options of {@link postgresReplyStore}. */
export interface PostgresReplyStoreOptions {
  /** How long a reply is kept, in milliseconds, and always past the call's deadline. Default 86,400,000: a day. */
  readonly ttlMs?: number | undefined;
}

const defaultTtlMs = 86_400_000;
/** Longest time that a reply is kept, in milliseconds: a hundred years, since PostgreSQL intervals are finite. */
const maxTtlMs = 3_155_760_000_000;
/** Milliseconds that a stored reply is kept past its call's deadline, to allow for clock skew and network delay. */
const marginMs = 60_000;
/** Longest wait for the row lock while another server runs the same call, in ms. Also applies without a deadline. */
const maxWaitMs = 60_000;
/** Longest time that a handler's transaction may stay idle, in milliseconds, even if the call has no deadline. */
const maxIdleMs = 3_600_000;
/** Number of `once` calls between two deletions of expired replies. Each deletes up to ten times as many rows. */
const pruneEvery = 1000;

/** Arbitrary key of the advisory lock for creating the table, since several servers may start at once. */
const schemaLock = 7_263_513;
/** SQL to create the reply table. `id` is a hash, as index keys have a size limit. A row may have no reply yet. */
const createTable = `BEGIN; SELECT pg_advisory_xact_lock(${schemaLock});
CREATE TABLE IF NOT EXISTS pipit_reply (id text PRIMARY KEY, call text NOT NULL, digest text NOT NULL,
    expires timestamptz NOT NULL, error text, body bytea);
CREATE INDEX IF NOT EXISTS pipit_reply_expires ON pipit_reply (expires); COMMIT`;
/** SQL that finds the reply table's schema-qualified name, since handlers may change the search path. */
const findTable = `SELECT format('%I.%I', nspname, relname) AS name
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
WHERE pg_class.oid = to_regclass('pipit_reply')`;

interface Row {
  /**
   * Identifies the stored call: JSON of `[caller, method, idempotency key, hash of the decoded request?]`. The hash is
   * kept here, not in the `digest` column, where older servers that share the table expect a hash of the bytes.
   */
  readonly call: string;
  readonly digest: string;
  /** The call's error as JSON, or null. JSON escapes NUL, the one character that PostgreSQL cannot store. */
  readonly error: string | null;
  readonly body: Uint8Array | null;
}

/** A failed call's error, as stored in JSON in the reply table's `error` column. */
interface StoredError {
  readonly code: Code;
  readonly message: string;
  readonly error?: string | undefined;
}

/**
 * Stores the replies of `once` calls in PostgreSQL, for all servers that share the database. Clients then set
 * `retry.sharedReplyStore`.
 *
 * Each call is one transaction on a pooled connection, which the handler gets as `context.transaction`. Its writes are
 * committed atomically with the reply, so a call whose server crashed has no effect and can run again elsewhere. An
 * error is stored as the reply, without the handler's writes; after a deadlock or serialization failure the call runs
 * again. The table `pipit_reply` is created if it is missing.
 *
 * @example createServer({ replyStore: postgresReplyStore(new pg.Pool({ connectionString })) });
 */
export function postgresReplyStore(pool: PostgresPool, options: PostgresReplyStoreOptions = {}): ReplyStore {
  return new PostgresReplyStore(pool, options.ttlMs ?? defaultTtlMs);
}

class PostgresReplyStore implements ReplyStore {
  readonly #pool: PostgresPool;
  readonly #ttlMs: number;
  /** The schema-qualified name of the PostgreSQL reply table, cached once the table is known to exist. */
  #table: string | undefined;
  #claims = 0;

  constructor(pool: PostgresPool, ttlMs: number) {
    if (!(ttlMs > 0)) throw new RangeError(`Option ttlMs: expected more than 0, got ${ttlMs}`);
    this.#pool = pool;
    this.#ttlMs = ttlMs;
    // A connection that breaks between queries emits `error`, even before `connect` resolves, which would crash the
    // process without a listener. The pool drops an idle connection; on a busy one the next query fails.
    pool.on("error", ignore);
    pool.on("acquire", (connection) => {
      connection.removeListener("error", ignore);
      connection.on("error", ignore);
    });
  }

  async claim(request: ReplyClaimRequest): Promise<ReplyClaim> {
    const start = systemClock.now();
    const transaction = await Transaction.open(this.#pool);
    const remainingMs = request.remainingMs - (systemClock.now() - start);
    return transaction.run(async (connection) => {
      const table = (this.#table ??= await tableOf(connection));
      if (this.#claims++ % pruneEvery === 0) await prune(connection, table);
      return this.#claim({ ...request, remainingMs }, table, transaction, connection);
    });
  }

  async #claim(
    { caller, method, key, requestDigest, valueDigest, remainingMs }: ReplyClaimRequest,
    table: string,
    transaction: Transaction,
    connection: PostgresConnection,
  ): Promise<ReplyClaim> {
    const name = [caller, method, key];
    const id = sha256Hex(JSON.stringify(name));
    const call = JSON.stringify(valueDigest === undefined ? name : [...name, valueDigest]);
    const keepMs = Math.max(this.#ttlMs, Number.isFinite(remainingMs) ? remainingMs + marginMs : 0);
    const lockMs = Math.ceil(Math.min(Math.max(remainingMs, 1), maxWaitMs));
    // A hung server must not hold its claim forever.
    const idleMs = Math.ceil(Math.min(Math.max(remainingMs, 0) + marginMs, maxIdleMs));
    await connection.query(
      `BEGIN; SET LOCAL lock_timeout = ${lockMs}; SET LOCAL idle_in_transaction_session_timeout = ${idleMs}`,
    );
    // If the same call is running elsewhere, this blocks until that call has committed or rolled back.
    const isNew = await connection
      .query(
        `INSERT INTO ${table} (id, call, digest, expires) VALUES ($1, $2, $3, now() + $4 * interval '1 ms')
         ON CONFLICT DO NOTHING`,
        [id, call, requestDigest, Math.min(keepMs, maxTtlMs)],
      )
      .then(({ rowCount }) => rowCount === 1, unlessConflict);
    if (isNew) {
      await connection.query("SET LOCAL lock_timeout = DEFAULT; SAVEPOINT pipit_handler");
      const release = (): Promise<void> =>
        transaction.run(() => connection.query("ROLLBACK")).then(() => transaction.end());
      return {
        type: "claimed",
        transaction: connection,
        async commit(reply, thrown) {
          if (isConflict(thrown)) {
            await release();
            throw unavailable("The call's transaction was rolled back after a deadlock or serialization failure");
          }
          await transaction.run(() => commit(connection, table, id, reply));
          transaction.end();
        },
        release,
      };
    }
    await connection.query("ROLLBACK");
    const { rows } = await connection.query(`SELECT call, digest, error, body FROM ${table} WHERE id = $1`, [id]);
    transaction.end();
    const row = rows[0] as Row | undefined;
    if (row === undefined) throw unavailable("An earlier attempt with this idempotency key ended without a reply");
    const stored = { requestDigest: row.digest, valueDigest: (JSON.parse(row.call) as string[])[3] };
    if (!isSameRequest(stored, { requestDigest, valueDigest })) return { type: "mismatch" };
    const reply = replyOf(row);
    // A handler had committed the transaction itself, and its server then crashed.
    return reply === undefined ? { type: "lost" } : { type: "replied", reply };
  }
}

/** Returns the reply table's qualified name, creating the table if needed. Only that needs the CREATE privilege. */
async function tableOf(connection: PostgresConnection): Promise<string> {
  const find = async (): Promise<string | undefined> =>
    ((await connection.query(findTable)).rows[0] as { readonly name: string } | undefined)?.name;
  const found = await find();
  if (found !== undefined) return found;
  await connection.query(createTable);
  return (await find()) as string;
}

/** Deletes expired replies, skipping rows that another server is deleting. */
async function prune(connection: PostgresConnection, table: string): Promise<void> {
  await connection.query(
    `DELETE FROM ${table} WHERE id IN
      (SELECT id FROM ${table} WHERE expires < now() LIMIT ${10 * pruneEvery} FOR UPDATE SKIP LOCKED)`,
  );
}

/** A pooled PostgreSQL connection, held for the transaction of one `once` call. */
class Transaction {
  readonly #connection: PostgresConnection;
  #ended = false;

  private constructor(connection: PostgresConnection) {
    this.#connection = connection;
  }

  static async open(pool: PostgresPool): Promise<Transaction> {
    try {
      return new Transaction(await pool.connect());
    } catch (error) {
      throw explained(error);
    }
  }

  /** Runs queries. On failure, destroys the connection, which rolls back the transaction, so the caller may retry. */
  async run<T>(queries: (connection: PostgresConnection) => Promise<T>): Promise<T> {
    try {
      return await queries(this.#connection);
    } catch (error) {
      this.end(true);
      throw explained(error);
    }
  }

  end(destroy = false): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#connection.release(destroy);
  }
}

async function commit(connection: PostgresConnection, table: string, id: string, reply: StoredReply): Promise<void> {
  let error: StoredError | undefined;
  if (reply.type === "error") {
    error = { code: reply.code, message: reply.message, error: reply.error };
    await connection.query("ROLLBACK TO SAVEPOINT pipit_handler");
  }
  const body = reply.type === "error" ? reply.data : reply.bytes;
  const { rowCount } = await connection.query(`UPDATE ${table} SET error = $2, body = $3 WHERE id = $1`, [
    id,
    error === undefined ? null : JSON.stringify(error),
    body ?? null,
  ]);
  if (rowCount !== 1) throw new TypeError("A handler rolled back context.transaction, which only the server may end");
  await connection.query("COMMIT");
}

function replyOf({ error, body }: Row): StoredReply | undefined {
  if (error !== null) return { type: "error", ...(JSON.parse(error) as StoredError), data: body ?? undefined };
  return body === null ? undefined : { type: "reply", bytes: body };
}

/** SQLSTATEs of a serialization failure and a deadlock, after which the transaction should be retried. */
const conflict = /^40(001|P01)$/;

/** Whether `thrown` is or wraps a transaction conflict. An `RpcError` is the handler's own answer, and never is. */
function isConflict(thrown: unknown): boolean {
  if (isRpcError(thrown)) return false;
  const { code, cause } = (thrown ?? {}) as { readonly code?: unknown; readonly cause?: { readonly code?: unknown } };
  return conflict.test(String(code)) || conflict.test(String(cause?.code));
}

/** Returns false if `error` is a transaction conflict, as concurrent attempts of a call can cause; else throws it. */
function unlessConflict(error: unknown): false {
  if (isConflict(error)) return false;
  throw error;
}

/**
 * Transient SQLSTATEs: lost connections, transaction conflicts, resource limits, lock timeouts, shutdowns, transaction
 * timeouts, and a standby that is not promoted yet.
 */
const transient = /^(08|40|53|55|57|25006|25P0[34])/;

/** Maps transient database errors to `unavailable`. Permanent errors, such as a missing privilege, are only logged. */
function explained(error: unknown): unknown {
  if (isRpcError(error) || error instanceof TypeError) return error;
  const { severity, code = "" } = error as { readonly severity?: string; readonly code?: string };
  if (code === "55P03") return unavailable("A call with the same idempotency key is still running elsewhere");
  if (severity !== undefined && !transient.test(code)) return error;
  return unavailable("The database of the reply store does not answer", error);
}

/** Creates an `unavailable` error that says the handler may have run, in an earlier attempt or a doubtful commit. */
function unavailable(message: string, cause?: unknown): RpcError {
  return new RpcError("unavailable", message, { cause, handled: "maybe" });
}

function ignore(): void {}
