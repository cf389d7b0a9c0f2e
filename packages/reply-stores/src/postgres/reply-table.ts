import { Misuse } from "../database/outcome.ts";
import { minCallLength } from "../database/stored-schemas.ts";
import { narrowColumn } from "../database/self-test.ts";
import { Session } from "./session.ts";
import { type Database, type StoreConnection, timedTransaction } from "./timed-transaction.ts";

/**
 * Several servers may start at once, so all take the same arbitrary lock. `id` is a hash, as index keys
 * have a size limit. A row has no reply while its handler runs.
 */
const createTable = `SELECT pg_advisory_xact_lock(7263513);
  CREATE TABLE IF NOT EXISTS pipit_reply (id text PRIMARY KEY, call text NOT NULL, digest text NOT NULL,
    expires timestamptz NOT NULL, error text, body bytea);
  CREATE INDEX IF NOT EXISTS pipit_reply_expires ON pipit_reply (expires)`;

const findTable = `SELECT format('%I.%I', nspname, relname) AS name,
    EXISTS (SELECT FROM pg_attribute WHERE attrelid = pg_class.oid AND attname = 'call'
      AND atttypmod > 0 AND atttypmod - 4 < ${minCallLength}) AS "isNarrow"
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid = to_regclass('pipit_reply')`;

interface Table {
  /** Its schema-qualified name. */
  readonly name: string;
  /** Whether the column `call` is a `varchar(n)` that is too short for schemas. */
  readonly isNarrow: boolean;
}

/** The table `pipit_reply`, which is queried in plain SQL on the connection that a library has begun a transaction on. */
export class ReplyTable {
  readonly #database: Database;
  /** By the library's transaction object. */
  readonly #sessions = new WeakMap<object, Session>();
  #table: Table | undefined;

  constructor(database: Database) {
    this.#database = database;
  }

  /**
   * Finds the table, and creates it if needed. Only that needs the CREATE privilege. Until the table is known, each call
   * looks for it, so that none waits on another's dead connection.
   *
   * @throws TypeError if the table cannot hold a call that has schemas
   */
  async prepare(hasSchemas: boolean, limitMs: number): Promise<void> {
    const fits = (table: Table): boolean => !(hasSchemas && table.isNarrow);
    if (this.#table !== undefined && fits(this.#table)) return;
    const run = <T>(work: (connection: StoreConnection) => Promise<T>): Promise<T> =>
      timedTransaction(this.#database, limitMs, (_, connection) => work(connection));
    const find = async (): Promise<Table | undefined> =>
      (await run(({ query }) => query(findTable))).rows[0] as Table | undefined;
    // Each step is a transaction, whose snapshot has the table even if another server has just created it.
    this.#table = (await find()) ?? ((await run(({ query }) => query(createTable)).then(find)) as Table);
    if (!fits(this.#table)) throw new Misuse(narrowColumn);
  }

  /** Calls `run` with a transaction of the library, for which {@link sessionOf} works. Call {@link prepare} first. */
  transaction<T>(run: (transaction: object) => Promise<T>, limitMs: number): Promise<T> {
    const { name } = this.#table as Table;
    return timedTransaction(this.#database, limitMs, async (transaction, connection) => {
      const session = await Session.open(connection, name, limitMs);
      this.#sessions.set(transaction, session);
      const result = await run(transaction);
      await session.close();
      return result;
    });
  }

  sessionOf(transaction: object): Session {
    return this.#sessions.get(transaction) as Session;
  }
}
