// Handlers send BEGIN, COMMIT and ROLLBACK themselves. ../extended/orm-transactions.test.ts has the real ORMs.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Client, Pool, type PoolClient } from "pg";
import { createClient, createServer } from "pipit";
import { postgresReplyStore } from "pipit/server/postgres";
import { Shop } from "./shop.ts";
import { startShop, succeeded } from "./two-clicks.ts";

const { database, clickTwice } = await startShop();
const insert = (item: string): string => `INSERT INTO paid VALUES ('${item}')`;
const [a, b] = [insert("a"), insert("b")];

/** A handler that runs statements, and catches all their errors. */
const running =
  (...statements: string[]) =>
  async (connection: PoolClient): Promise<void> => {
    for (const statement of statements) await connection.query(statement).catch(() => {});
  };

for (const [rows, ...statements] of [
  [["b"], "SAVEPOINT s", a, "ROLLBACK TO s", b, "RELEASE s"],
  [["b"], "SAVEPOINT s", a, "SELECT 1 / 0", "rollback work to savepoint s;", b],
  [["a"], `DO $$ BEGIN ${a}; END $$`],
  [["COMMIT"], insert("COMMIT")],
  [["a"], "SET LOCAL TIME ZONE 'Asia/Tokyo'", "SET LOCAL DateStyle = German", a],
  [["a"], a, "DECLARE own CURSOR FOR SELECT * FROM paid", "FETCH 1 FROM own"],
] as [string[], ...string[]][]) {
  test(`a handler may run: ${statements.join(" | ")}`, async () => {
    assert.deepEqual(await clickTwice(running(...statements)), succeeded(...rows));
  });
}

const [begun, committed, rolledBack] = [/BEGIN within a transaction/, /must not commit/, /A handler rolled back/];

for (const [statement, cause] of [
  ["BEGIN", begun],
  [" START TRANSACTION ", begun],
  ["BEGIN ISOLATION LEVEL READ COMMITTED, READ WRITE", begun],
  ["/* a comment */ SELECT 1; begin work;", begun],
  ["COMMIT", committed],
  ["END;", committed],
  ["SELECT 1; COMMIT", committed],
  ["COMMIT AND CHAIN", committed],
  [`COMMIT; BEGIN; ${insert("c")}; COMMIT`, committed],
  ["ROLLBACK", rolledBack],
  ["SELECT 1; ABORT", rolledBack],
  ["ROLLBACK AND CHAIN", rolledBack],
  ["SET TRANSACTION READ ONLY", /made its call's transaction read-only/],
] as const) {
  test(`a call fails and commits nothing, although its handler catches any error of ${statement.trim()}`, async () => {
    const statements = statement.includes("READ ONLY") ? [a, statement] : [a, statement, b];
    const { results, rows, logged } = await clickTwice(running(...statements), { key: statement, waits: true });
    assert.deepEqual([results, rows], [["internal", "internal"], []]);
    assert.match(logged, cause);
    assert.deepEqual(await clickTwice(running(a), { key: statement }), succeeded("a"), "the key is free");
  });
}

test("a query that outlives its handler commits with the reply, unless it fails or ends the transaction", async () => {
  const leaving = (...late: string[]) =>
    clickTwice(async (connection) => void running(a, ...late)(connection), { waits: true });
  assert.deepEqual(await leaving(), succeeded("a"));
  for (const [cause, ...late] of [
    [committed, "COMMIT"],
    [rolledBack, b, "ROLLBACK"],
    [/division by zero/, b, "SELECT 1 / 0"],
  ] as [RegExp, ...string[]][]) {
    const { results, rows, logged } = await leaving(...late);
    assert.deepEqual([results, rows], [["internal", "internal"], []]);
    assert.match(logged, cause);
  }
});

test("work that goes on after its handler has failed commits nothing, and the error is still stored", async () => {
  const writes = Array.from({ length: 8 }, (_, index) => insert(String(index)));
  for (const statements of [writes, ["SAVEPOINT s", ...writes, "RELEASE s"]]) {
    const clicks = await clickTwice((connection, soldOut) =>
      Promise.all([Promise.reject(soldOut), running(...statements)(connection)]),
    );
    assert.deepEqual(clicks, { results: ["soldOut", "soldOut"], runs: 1, rows: [], logged: "" });
  }
});

test("a declared error after a refused COMMIT is stored, without the handler's writes", async () => {
  const clicks = await clickTwice((connection, soldOut) =>
    running(a, "COMMIT AND CHAIN", b)(connection).then(() => Promise.reject(soldOut)),
  );
  assert.deepEqual(clicks, { results: ["soldOut", "soldOut"], runs: 1, rows: [], logged: "" });
});

test("a refused BEGIN is reported and frees the key, also if the handler throws another error for it", async () => {
  for (const key of ["a failed ROLLBACK", "a declared error"]) {
    const work = (connection: PoolClient, soldOut: Error) =>
      connection
        .query("BEGIN")
        .catch(() => (key === "a declared error" ? Promise.reject(soldOut) : connection.query("ROLLBACK")));
    const { results, logged } = await clickTwice(work, { key, waits: true });
    assert.deepEqual(results, ["internal", "internal"]);
    assert.match(logged, begun);
    assert.deepEqual(await clickTwice(running(a), { key }), succeeded("a"), "the key is free");
  }
});

test("the connection is a Client whose query and release can be wrapped, and which is not released", async () => {
  const seen: unknown[] = [];
  const clicks = await clickTwice(async (connection) => {
    assert.ok(connection instanceof Client);
    const [query, release] = [connection.query.bind(connection), connection.release.bind(connection)];
    Object.assign(connection, {
      query: (text: string, values: unknown[]) => (seen.push(text), query(text, values)),
      release: () => release(true),
    });
    connection.release();
    await running("SAVEPOINT s", a, "ROLLBACK TO s", b)(connection);
  });
  assert.deepEqual(clicks, succeeded("b"));
  assert.equal(seen.at(-1), b);
});

test("a query that arrives after its connection is back in the pool runs neither alone nor in another call", async (t) => {
  const pool = new Pool({ ...database.connection, max: 1 });
  t.after(() => pool.end());
  const store = postgresReplyStore(pool);
  const earlier: PoolClient[] = [];
  const writeLate = async (): Promise<void> => {
    for (const connection of earlier) await assert.rejects(connection.query(a), /The transaction has ended/);
  };
  await using server = createServer({ replyStore: store, onError() {} }).handle(Shop, {
    async buy(item, context) {
      await writeLate();
      const connection = store.transactionOf(context);
      earlier.push(connection);
      if (item === "none") throw context.error("soldOut", { item });
      return String((await connection.query("SELECT pg_backend_pid() AS pid")).rows[0].pid);
    },
  });
  await using client = createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
  const buy = (item: string) => client.service(Shop).buy(item, { timeoutMs: 60_000 });
  const pid = await buy("a");
  await assert.rejects(buy("none"), { error: "soldOut" });
  assert.equal(await buy("b"), pid, "all calls have had the same connection");
  await writeLate();
  assert.equal((await pool.query("SELECT FROM paid")).rowCount, 0);
});
