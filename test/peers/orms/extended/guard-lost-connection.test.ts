// PostgreSQL closes a connection of a guarded pool, under plain `pg` and its cursors. ../guard-suite.ts has the ORMs.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type * as pg from "pg";
import { transactionGuard } from "pipit/server/postgres";
import { captureWarnings } from "../../../../tooling/warnings.ts";
import { openDatabase } from "../databases.ts";
import { gate } from "../deployment.ts";

interface Cursor extends pg.Submittable {
  read(rowCount: number): Promise<unknown[]>;
  close(): Promise<void>;
}

const load = createRequire(join(process.env["PG_CURSOR"] as string, "index.js"));
const { Pool } = load("pg") as typeof pg;
const PgCursor = load("pg-cursor") as new (query: string | pg.QueryConfig) => Cursor;

const database = await openDatabase("PostgreSQL");
after(() => database.stop());

const manyRows = "SELECT generate_series(1, 1000)";

/** Makes a guarded pool with a single slot, and the ordinary transaction call of `pg`'s manual. */
function setUp(t: TestContext) {
  const pool = new Pool({ connectionString: database.url, max: 1, connectionTimeoutMillis: 30_000 });
  // `end` waits for ever if a slot has leaked.
  t.after(() => void pool.end());
  const guard = transactionGuard(pool, { refuseLateQueries: true });
  async function unguarded(work: (connection: pg.PoolClient) => Promise<unknown>): Promise<void> {
    const connection = await pool.connect();
    try {
      await connection.query("BEGIN");
      await work(connection);
      await connection.query("COMMIT");
    } catch (error) {
      await connection.query("ROLLBACK");
      throw error;
    } finally {
      connection.release();
    }
  }
  const guarded: typeof unguarded = (work) => guard(() => unguarded(work));
  return { pool, guarded, unguarded };
}

/** Makes PostgreSQL close the connection, and waits until `pg` has noticed that. */
async function lose(connection: pg.PoolClient): Promise<void> {
  const ended = new Promise((resolve) => connection.once("end", () => resolve(undefined)));
  await Promise.all([database.cutConnections(), ended]);
}

test("a connection that is lost under a cursor frees its slot for the next transaction", async (t) => {
  const { pool, guarded } = setUp(t);
  const lost = gate();
  // This transaction never ends, because `close` waits for an answer.
  void guarded(async (connection) => {
    const cursor = connection.query(new PgCursor(manyRows));
    await cursor.read(10);
    await lose(connection);
    lost.open();
    await cursor.close();
  }).catch(lost.open);
  await lost.opened;
  assert.equal(pool.totalCount, 0);
  await guarded((connection) => connection.query("INSERT INTO orders (item) VALUES ('tea')"));
  assert.deepEqual(await database.query("SELECT item FROM orders"), [{ item: "tea" }]);
});

test("a cursor that starts on a lost connection fails, and its timeout does not end the process", async (t) => {
  const { guarded } = setUp(t);
  const timeoutMs = 20;
  const reading = guarded(async (connection) => {
    await lose(connection);
    const cursor = Object.assign(new PgCursor(manyRows), { query_timeout: timeoutMs });
    await connection.query(cursor).read(10);
  });
  await assert.rejects(reading);
  // Timers fire in order, so an uncaught exception in the timer of `pg` would fail this test.
  await sleep(2 * timeoutMs);
});

test("a lost connection causes no warning, and a transaction that is left open still does", async (t) => {
  const { pool, unguarded } = setUp(t);
  await using warnings = await captureWarnings();
  await assert.rejects(unguarded(lose), /not queryable/);
  const connection = await pool.connect();
  assert.deepEqual(await warnings.messages(), []);

  await connection.query("BEGIN");
  const closed = new Promise((resolve) => connection.once("end", () => resolve(undefined)));
  connection.release();
  await closed;
  assert.match((await warnings.messages()).join(), /within a transaction/);
});
