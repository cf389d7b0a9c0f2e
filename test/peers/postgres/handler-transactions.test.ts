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
  [["a"], a, "SET TRANSACTION READ ONLY"],
] as [string[], ...string[]][]) {
  test(`a handler may run: ${statements.join(" | ")}`, async () => {
    assert.deepEqual(await clickTwice(running(...statements)), succeeded(...rows));
  });
}

for (const statement of [
  "BEGIN",
  "begin work;",
  " START TRANSACTION ",
  "BEGIN ISOLATION LEVEL READ COMMITTED, READ WRITE",
  "COMMIT",
  "END;",
  "ROLLBACK",
  "ABORT",
]) {
  test(`a call fails and commits nothing, although its handler catches the error of ${statement.trim()}`, async () => {
    const { results, rows, logged } = await clickTwice(running(a, statement, b));
    assert.deepEqual([results, rows], [["internal", "internal"], []]);
    assert.match(logged, /A handler sent BEGIN, COMMIT or ROLLBACK/);
  });
}

test("a query that outlives its handler commits with the reply, unless it fails or ends the transaction", async () => {
  const leaving = (...late: string[]) => clickTwice(async (connection) => void running(a, ...late)(connection));
  assert.deepEqual(await leaving(), succeeded("a"));
  for (const [cause, ...late] of [
    [/A handler sent BEGIN, COMMIT or ROLLBACK/, "COMMIT"],
    [/A handler sent BEGIN, COMMIT or ROLLBACK/, b, "ROLLBACK"],
    [/Await every query/, b, "SELECT 1 / 0"],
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

test("other SQL that ends the transaction is named", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => {});
  await clickTwice(running("SAVEPOINT s", a, "RELEASE s"));
  await clickTwice(running("SET LOCAL TIME ZONE 'Asia/Tokyo'", "SET LOCAL DateStyle = German", a));
  assert.equal(warn.mock.callCount(), 0);
  await clickTwice(running(a, "COMMIT AND CHAIN"));
  assert.equal(warn.mock.callCount(), 1);
  await clickTwice(running(`${a}; COMMIT`));
  assert.match(String(warn.mock.calls[0]?.arguments[0]), /Shop\/buy: A handler ended context.transaction/);
  const failed = await clickTwice((connection, soldOut) =>
    connection.query("COMMIT AND CHAIN").then(() => Promise.reject(soldOut)),
  );
  assert.match(failed.logged, /A handler ended context.transaction/);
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
  assert.deepEqual([seen.includes(b), seen.at(-1)], [true, "COMMIT"]);
});

test("state can be kept per connection, and the leftover work of a refused transaction reaches no other call", async (t) => {
  const pool = new Pool({ ...database.connection, max: 1 });
  t.after(() => pool.end());
  const connections: PoolClient[] = [];
  pool.on("connect", (connection) => connections.push(connection));
  await using server = createServer({ replyStore: postgresReplyStore(pool), onError() {} }).handle(Shop, {
    async buy(item, context) {
      const index = connections.indexOf(context.transaction as PoolClient);
      if (item === "begin") await connections[index]?.query({ text: "BEGIN" });
      if (item === "conflict") throw Object.assign(new Error("Conflict"), { code: "40001" });
      if (item === "none") throw context.error("soldOut", { item });
      return `connection ${index}`;
    },
  });
  await using client = createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
  const buy = (item: string) => client.service(Shop).buy(item, { timeoutMs: 60_000 });
  await assert.rejects(buy("none"), { error: "soldOut" });
  await assert.rejects(buy("conflict"), { code: "unavailable" });
  assert.deepEqual([await buy("a"), await buy("b")], ["connection 0", "connection 0"]);
  await assert.rejects(buy("begin"), { code: "internal" });
  await assert.rejects(async () => connections[0]?.query(a), /not queryable/);
  assert.equal(await buy("c"), "connection 1");
});
