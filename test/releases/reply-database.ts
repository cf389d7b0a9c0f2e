import { Client } from "pg";
import { type Database, startDatabase } from "../peers/postgres/database.ts";

/** The table that users create for `databaseReplyStore`. */
export const createTable = `CREATE TABLE pipit_reply (id text PRIMARY KEY, call text NOT NULL, digest text NOT NULL,
  expires timestamptz NOT NULL, error text, body bytea)`;

/** The table `pipit_reply`, with its contents. */
export interface ReplyTable {
  /** The statements that create it and its indexes. */
  readonly definition: string;
  /** The rows as JSON. `expires` is the number of minutes that a row had left, so that a restored row is as young. */
  readonly rows: readonly object[];
}

/** A PostgreSQL server with the table `placed`, which has the key of each order whose handler ran and succeeded. */
export class ReplyDatabase implements AsyncDisposable {
  readonly #server: Database;
  readonly #sql: Client;

  static async start(): Promise<ReplyDatabase> {
    const database = new ReplyDatabase(await startDatabase());
    await database.#sql.connect();
    await database.run("CREATE TABLE placed (key text)");
    return database;
  }

  private constructor(server: Database) {
    this.#server = server;
    this.#sql = new Client(server.connection);
  }

  get connection(): Database["connection"] {
    return this.#server.connection;
  }

  async run(statements: string): Promise<void> {
    await this.#sql.query(statements);
  }

  /** Deletes the orders and the reply table, and then runs `definition`. */
  reset(definition = ""): Promise<void> {
    return this.run(`DROP TABLE IF EXISTS pipit_reply; TRUNCATE placed; ${definition}`);
  }

  async placedKeys(): Promise<string[]> {
    return (await this.#column<string>("SELECT key FROM placed")).sort();
  }

  /** The distinct lengths of the arrays in the column `call`. The fifth element has the schemas. */
  callLengths(): Promise<number[]> {
    return this.#column("SELECT DISTINCT json_array_length(call::json) AS length FROM pipit_reply ORDER BY length");
  }

  async dump(): Promise<ReplyTable> {
    const table = "'pipit_reply'::regclass";
    const columns = await this.#column<string>(`
      SELECT concat_ws(' ', attname, format_type(atttypid, atttypmod), CASE WHEN attnotnull THEN 'NOT NULL' END,
        'DEFAULT ' || pg_get_expr(adbin, adrelid))
      FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
      WHERE attrelid = ${table} AND attnum > 0 ORDER BY attnum`);
    const constraints = await this.#column<string>(
      `SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = ${table} AND contype <> 'n'`,
    );
    const indexes = await this.#column<string>(
      `SELECT pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid = ${table} AND NOT indisprimary`,
    );
    const rows = await this.#column<object>(`
      SELECT to_jsonb(reply) || jsonb_build_object('expires', round(extract(epoch FROM expires - now()) / 60))
      FROM pipit_reply reply ORDER BY id COLLATE "C"`);
    const definition = [`CREATE TABLE pipit_reply (${[...columns, ...constraints].join(", ")})`, ...indexes].join("; ");
    return { definition, rows };
  }

  /** Replaces the reply table, and deletes the orders. */
  async restore({ definition, rows }: ReplyTable): Promise<void> {
    await this.reset(definition);
    await this.#sql.query(
      `INSERT INTO pipit_reply SELECT reply.* FROM jsonb_array_elements($1) saved, jsonb_populate_record(NULL::pipit_reply,
        saved || jsonb_build_object('expires', now() + (saved->>'expires')::int * interval '1 minute')) reply`,
      [JSON.stringify(rows)],
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#sql.end();
    await this.#server.stop();
  }

  async #column<Value>(text: string): Promise<Value[]> {
    return (await this.#sql.query<[Value]>({ text, rowMode: "array" })).rows.map(([value]) => value);
  }
}
