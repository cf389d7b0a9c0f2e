// Real ORMs run their transactions on `context.transaction`, in real PostgreSQL. Every call is sent twice.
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
import { kyselyOn, type Orm, orms } from "./orms.ts";

const { database, clickTwice } = await startShop();
const declared: Clicks = { results: ["soldOut", "soldOut"], runs: 1, rows: [], logged: "" };
const writing = (item: string) => (tx: Orm) => tx.insert(item);
const failing =
  (item: string, error = new Error("Undo")) =>
  (tx: Orm) =>
    tx.insert(item).then(() => Promise.reject(error));

function assertRefused({ results, rows, logged }: Clicks, cause: RegExp): void {
  assert.deepEqual([results, rows], [["internal", "internal"], []]);
  assert.match(logged, cause);
}

for (const [name, open] of Object.entries(orms)) {
  const run = (work: (db: Orm, soldOut: Error) => Promise<unknown>, options = {}) =>
    clickTwice((connection, soldOut) => work(open(connection), soldOut), options);

  test(`${name}: a caught rollback undoes only its own transaction`, async () => {
    const clicks = await run(async (db) => {
      await db.insert("a");
      await db.transaction(writing("b"));
      await assert.rejects(db.transaction(failing("undone")), /Undo/);
      await assert.rejects(db.transaction(writing("a")), "a unique violation");
      await db.transaction(writing("c"));
    });
    assert.deepEqual(clicks, succeeded("a", "b", "c"));
  });

  test(`${name}: a declared error is stored, and also undoes committed transactions`, async () => {
    assert.deepEqual(await run((db, soldOut) => db.transaction(failing("a", soldOut))), declared);
    assert.deepEqual(
      await run((db, soldOut) => db.transaction(writing("a")).then(() => Promise.reject(soldOut))),
      declared,
    );
  });

  // Kysely nests with savepoints only, which has a test below.
  if (name !== "Kysely") {
    test(`${name}: transactions nest`, async () => {
      const clicks = await run((db) =>
        db.transaction(async (tx) => {
          await tx.transaction(writing("a"));
          await assert.rejects(tx.transaction(failing("undone")), /Undo/);
          await tx.insert("b");
        }),
      );
      assert.deepEqual(clicks, succeeded("a", "b"));
    });

    test(`${name}: overlapping nested transactions lose no row`, async () => {
      const overlapping = (...works: ((tx: Orm) => Promise<unknown>)[]) =>
        run((db) => db.transaction((tx) => Promise.allSettled(works.map((work) => tx.transaction(work)))));
      assert.deepEqual(await overlapping(writing("a"), writing("b")), succeeded("a", "b"));
      for (const clicks of [
        await overlapping(failing("a"), writing("b")),
        await overlapping(writing("b"), failing("a")),
      ]) {
        if (name === "Knex") assert.deepEqual(clicks, succeeded("b"));
        else assertRefused(clicks, /overlapped with another/);
      }
    });
  }

  if (name.startsWith("Drizzle")) {
    test(`${name}: nesting twice through the outer transaction is no overlap`, async () => {
      const clicks = await run((db) =>
        db.transaction((tx) =>
          tx.transaction(async (inner) => {
            await writing("a")(inner);
            await assert.rejects(tx.transaction(failing("b")));
          }),
        ),
      );
      assert.deepEqual(clicks, succeeded("a"));
    });
  }

  test(`${name}: overlapping transactions fail the call, even if the handler catches the error`, async () => {
    const both = (db: Orm) => [db.transaction(failing("a")), db.transaction(writing("b"))];
    assertRefused(await run((db) => Promise.all(both(db))), /cannot overlap/);
    assertRefused(await run((db) => Promise.allSettled(both(db))), /cannot overlap/);
    assertRefused(await run((db) => db.transaction(() => db.transaction(writing("a")))), /cannot overlap/);
  });

  test(`${name}: a transaction may be read-only, and name only the pool's isolation level`, async () => {
    const strict = (db: Orm) => db.transaction(writing("a"), { isolationLevel: "serializable" });
    assert.deepEqual(await run(strict, { isolation: "serializable" }), succeeded("a"));
    assertRefused(await run(strict), /cannot change the isolation level/);
    const clicks = await run(async (db) => {
      await assert.rejects(db.transaction(writing("a"), { accessMode: "read only" }));
      await db.transaction(async () => {}, { accessMode: "read only" });
      await db.insert("b");
    });
    assert.deepEqual(clicks, succeeded("b"));
  });

  test(`${name}: a serialization failure runs the call again`, async () => {
    const conflicts = ["DO $$ BEGIN RAISE serialization_failure; END $$"];
    const { results, rows, runs } = await clickTwice((connection) =>
      open(connection).transaction((tx) => tx.insert("a").then(() => connection.query(conflicts.pop() ?? "SELECT"))),
    );
    assert.deepEqual([results, rows, runs], [["ok", "ok"], ["a"], 2]);
  });

  test(`${name}: a transaction that outlives its failed handler commits nothing`, async () => {
    const abandon = (db: Orm) =>
      new Promise<void>((resolve) => {
        db.transaction(async (tx) => {
          await tx.insert("a");
          resolve();
          for (const item of "bcdef") await tx.insert(item);
        }).catch(() => {});
      });
    assert.deepEqual(await run((db, soldOut) => abandon(db).then(() => Promise.reject(soldOut))), declared);
  });

  test(`${name}: a crash after the ORM's commit leaves nothing, and another server runs the call`, async (t) => {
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
    assert.deepEqual(await run((db) => db.transaction(writing("a")), { key: name }), succeeded("a"));
  });
}

test("Kysely: a transaction that is left open commits with the reply", async () => {
  const clicks = await clickTwice(async (connection) => {
    const tx = await kyselyOn(connection).startTransaction().execute();
    await tx.insertInto("paid").values({ item: "a" }).execute();
  });
  assert.deepEqual(clicks, succeeded("a"));
});

test("Kysely: savepoints nest", async () => {
  const clicks = await clickTwice(async (connection) => {
    const tx = await kyselyOn(connection).startTransaction().execute();
    await tx.insertInto("paid").values({ item: "a" }).execute();
    const inner = await tx.savepoint("inner").execute();
    await inner.insertInto("paid").values({ item: "undone" }).execute();
    await inner.rollbackToSavepoint("inner").execute();
    await tx.commit().execute();
  });
  assert.deepEqual(clicks, succeeded("a"));
});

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
