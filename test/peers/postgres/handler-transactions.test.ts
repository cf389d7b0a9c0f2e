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
  [["b"], "begin work;", a, "ABORT", " START TRANSACTION ", b, "END;"],
  [["a"], "BEGIN ISOLATION LEVEL READ COMMITTED, READ WRITE", a],
  [["a"], a, "BEGIN READ ONLY"],
  [["b"], "BEGIN READ ONLY", a, "ROLLBACK", b],
  [["a", "b"], "BEGIN", a, "COMMIT", b, "ROLLBACK"],
  [["b"], "BEGIN", a, "SELECT 1 / 0", "COMMIT", b],
  [["b"], "BEGIN", "SAVEPOINT s", a, "ROLLBACK TO s", b, "COMMIT"],
] as [string[], ...string[]][]) {
  test(`a handler may run: ${statements.join(" | ")}`, async () => {
    assert.deepEqual(await clickTwice(running(...statements)), succeeded(...rows));
  });
}

for (const [cause, ...statements] of [
  [/cannot overlap/, "BEGIN", a, "BEGIN", b, "COMMIT", "COMMIT"],
  [/isolation level/, a, "BEGIN ISOLATION LEVEL SERIALIZABLE", "ROLLBACK", b],
  [/rolled back context.transaction/, a, "ROLLBACK", b],
] as [RegExp, ...string[]][]) {
  test(`a call fails and commits nothing, although its handler catches: ${statements.join(" | ")}`, async () => {
    const { results, rows, logged } = await clickTwice(running(...statements));
    assert.deepEqual([results, rows], [["internal", "internal"], []]);
    assert.match(logged, cause);
  });
}

test("a transaction that is open when the handler returns commits with the reply, unless it then fails", async () => {
  const leaving = (...late: string[]) =>
    clickTwice(async (connection) => {
      await connection.query({ text: "BEGIN" });
      void running(a, ...late)(connection);
    });
  assert.deepEqual(await leaving(), succeeded("a"));
  assert.deepEqual(await leaving("COMMIT", "ROLLBACK"), succeeded("a"));
  for (const late of [["ROLLBACK"], [b, "ROLLBACK"], [b, "SELECT 1 / 0"]]) {
    const { results, rows, logged } = await leaving(...late);
    assert.deepEqual([results, rows], [["internal", "internal"], []]);
    assert.match(logged, /Await every query/);
  }
});

test("a handler that has committed the call's transaction can run transactions of its own", async () => {
  for (const first of [[a, "COMMIT"], [`BEGIN; ${a}; COMMIT`]]) {
    const { results, runs, rows, logged } = await clickTwice(running(...first, "BEGIN", b, "ROLLBACK"));
    // The duplicate may find the committed claim before it has a reply, and then gets data_loss.
    assert.deepEqual([results.includes("ok"), runs, rows, logged], [true, 1, ["a"], ""]);
  }
});

test("other SQL that ends the transaction is named", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => {});
  await clickTwice(running("BEGIN", a, "COMMIT"));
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
    await running("BEGIN", a, "ROLLBACK", "BEGIN", b, "COMMIT")(connection);
  });
  assert.deepEqual(clicks, succeeded("b"));
  assert.deepEqual([seen.includes(b), seen.at(-1)], [true, "COMMIT"]);
});

test("state can be kept per connection, and a failed call's leftover work reaches no other call", async (t) => {
  const pool = new Pool({ ...database.connection, max: 1 });
  t.after(() => pool.end());
  const connections: PoolClient[] = [];
  pool.on("connect", (connection) => connections.push(connection));
  await using server = createServer({ replyStore: postgresReplyStore(pool), onError() {} }).handle(Shop, {
    async buy(item, context) {
      const index = connections.indexOf(context.transaction as PoolClient);
      await connections[index]?.query(item === "open in an ORM" ? { text: "BEGIN" } : "BEGIN");
      if (item.startsWith("open")) throw context.error("soldOut", { item });
      await connections[index]?.query("ROLLBACK");
      if (item === "conflict") throw Object.assign(new Error("Conflict"), { code: "40001" });
      if (item === "none") throw context.error("soldOut", { item });
      return `connection ${index}`;
    },
  });
  await using client = createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
  const buy = (item: string) => client.service(Shop).buy(item, { timeoutMs: 60_000 });
  await assert.rejects(buy("open"), { error: "soldOut" });
  await assert.rejects(buy("conflict"), { code: "unavailable" });
  assert.deepEqual([await buy("a"), await buy("b")], ["connection 0", "connection 0"]);
  await assert.rejects(buy("none"), { error: "soldOut" });
  await assert.rejects(async () => connections[0]?.query(a), /not queryable/);
  assert.equal(await buy("c"), "connection 1");
  await assert.rejects(buy("open in an ORM"), { error: "soldOut" });
  await assert.rejects(async () => connections[1]?.query(a), /not queryable/);
});
