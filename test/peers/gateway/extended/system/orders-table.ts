import { Client } from "pg";
import { codeBlock } from "../../../../../tooling/manual.ts";
import type { Database } from "../../../postgres/database.ts";
import type { Order } from "./programs/contract.ts";

/** An advisory lock that the manual's code does not use. */
const commitLock = 2;

/** No constraint rejects a second order of a cart. The trigger lets the test hold a transaction within its COMMIT. */
const schema = `
  ${codeBlock("docs/subscriptions.md", "CREATE TRIGGER")}
  CREATE FUNCTION wait_for_test() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN PERFORM pg_advisory_xact_lock(${commitLock}); RETURN NULL; END $$;
  CREATE CONSTRAINT TRIGGER wait_for_test AFTER INSERT ON orders
    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION wait_for_test();`;

/** While it lasts, the first order waits within its COMMIT, and later ones wait for the manual's lock. */
export interface CommitHold {
  /** Returns the names of the gateway and the backend of the waiting COMMIT, once another order waits behind it. */
  route(): Promise<string[] | undefined>;
  release(): Promise<void>;
}

/** The test's own access to the backends' database. */
export class OrdersTable {
  readonly #database: Database;

  constructor(database: Database) {
    this.#database = database;
  }

  async create(): Promise<void> {
    await this.#query(codeBlock("docs/reply-stores.md", "-- PostgreSQL\nCREATE TABLE pipit_reply") + schema);
  }

  rowsOf(user: string): Promise<Order[]> {
    return this.#query('SELECT id, user_id AS "user", item FROM orders WHERE user_id = $1 ORDER BY id', [user]);
  }

  async holdCommits(): Promise<CommitHold> {
    const client = await this.#connect();
    await client.query(`SELECT pg_advisory_lock(${commitLock})`);
    return {
      async route() {
        const { rows } = await client.query<{ objid: number; application_name: string }>(
          `SELECT objid, application_name FROM pg_locks JOIN pg_stat_activity USING (pid)
           WHERE locktype = 'advisory' AND NOT granted`,
        );
        if (rows.length < 2) return undefined;
        return rows.find(({ objid }) => objid === commitLock)?.application_name.split(" ");
      },
      release: () => client.end(),
    };
  }

  async #query(sql: string, values?: string[]): Promise<Order[]> {
    const client = await this.#connect();
    try {
      return (await client.query<Order>(sql, values)).rows;
    } finally {
      await client.end();
    }
  }

  async #connect(): Promise<Client> {
    const client = new Client(this.#database.connection);
    // The test crashes the database while it holds a connection.
    client.on("error", () => {});
    await client.connect();
    return client;
  }
}
