// Real ORMs run their queries on `context.transaction`, in real PostgreSQL. Every call is sent twice.
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { Pool } from "pg";
import { createClient } from "pipit";
import { z } from "zod";
import { assertSent } from "../../../packages/conformance/test/support/sent-reply.ts";
import { Shop } from "../postgres/shop.ts";
import { type Clicks, startShop, succeeded } from "../postgres/two-clicks.ts";
import { load, type Untyped } from "../values/libraries.ts";
import { type Orm, orms } from "./orms.ts";

const { database, clickTwice } = await startShop();
const declared: Clicks = { results: ["soldOut", "soldOut"], runs: 1, rows: [], logged: "" };

for (const [name, open] of Object.entries(orms)) {
  const run = (work: (db: Orm, soldOut: Error) => Promise<unknown>, options = {}) =>
    clickTwice((connection, soldOut) => work(open(connection), soldOut), options);

  test(`${name}: writes commit with the reply, and a declared error undoes them`, async () => {
    assert.deepEqual(await run((db) => db.insert("a").then(() => db.insert("b"))), succeeded("a", "b"));
    assert.deepEqual(await run((db, soldOut) => db.insert("a").then(() => Promise.reject(soldOut))), declared);
  });

  test(`${name}: a transaction fails the call and commits nothing, even if the handler catches the error`, async () => {
    for (const modes of [{}, { isolationLevel: "serializable" }, { accessMode: "read only" }] as const) {
      const { results, rows, logged } = await run(
        async (db) => {
          await db.insert("a");
          await db.transaction((tx) => tx.insert("b"), modes).catch(() => {});
        },
        { waits: true },
      );
      assert.deepEqual([results, rows], [["internal", "internal"], []]);
      assert.match(logged, /BEGIN within a transaction|SET TRANSACTION ISOLATION LEVEL must be/);
    }
  });

  test(`${name}: a serialization failure runs the call again`, async () => {
    const conflicts = ["DO $$ BEGIN RAISE serialization_failure; END $$"];
    const { results, rows, runs } = await clickTwice(async (connection) => {
      await open(connection).insert("a");
      await connection.query(conflicts.pop() ?? "SELECT");
    });
    assert.deepEqual([results, rows, runs], [["ok", "ok"], ["a"], 2]);
  });

  test(`${name}: a crash after the ORM's write leaves nothing, and another server runs the call`, async (t) => {
    const { host: PGHOST, user: PGUSER, database: PGDATABASE } = database.connection;
    const shop = fork(new URL("programs/crashing-shop.ts", import.meta.url), {
      env: { ...process.env, PGHOST, PGUSER, PGDATABASE },
    });
    t.after(() => shop.kill());
    const exit = once(shop, "exit");
    const [port] = await once(shop, "message");
    await using client = createClient({ target: `127.0.0.1:${port}` });
    await assert.rejects(client.service(Shop).buy(name, { idempotencyKey: name }), { handled: "maybe" });
    assert.deepEqual(await exit, [null, "SIGKILL"]);
    assert.deepEqual(await run((db) => db.insert("a"), { key: name }), succeeded("a"));
  });
}

test("a cursor reads the call's own writes", async () => {
  const { default: Cursor } = await load("pg-cursor");
  const clicks = await clickTwice(async (connection: Untyped) => {
    await connection.query("INSERT INTO paid VALUES ('a')");
    assert.deepEqual(await connection.query(new Cursor("SELECT item FROM paid")).read(2), [{ item: "a" }]);
  });
  assert.deepEqual(clicks, succeeded("a"));
});

test("numeric, bigint and bytea columns arrive unchanged", async () => {
  const [{ drizzle }, { pgTable, bigint }] = await Promise.all([
    load("drizzle-orm/node-postgres"),
    load("drizzle-orm/pg-core"),
  ]);
  const pool = new Pool(database.connection).on("error", () => {});
  await pool.query("CREATE TABLE wide AS SELECT 9.90 AS price, 9007199254740993 AS id, '\\x07'::bytea AS photo");
  const [row] = (await pool.query("SELECT * FROM wide")).rows;
  const [mapped] = await drizzle({ client: pool })
    .select()
    .from(pgTable("wide", { id: bigint({ mode: "bigint" }) }));
  await pool.end();
  const Row = z.object({ price: z.string(), id: z.string(), photo: z.instanceof(Uint8Array) });
  await assertSent(Row, row, { price: "9.90", id: "9007199254740993", photo: Uint8Array.of(7) });
  await assertSent(z.object({ id: z.bigint() }), mapped, { id: 9_007_199_254_740_993n });
});
