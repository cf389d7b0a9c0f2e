import assert from "node:assert/strict";
import { before, describe, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { replaced } from "../../../tooling/manual.ts";
import { until } from "../../../tooling/until.ts";
import { afterCommit, beforeCommit, ignoringErrors, reply } from "./contract.ts";
import type { Database } from "./databases.ts";
import { type Deployment, gate, polling, type Server } from "./deployment.ts";
import type { Library } from "./libraries.ts";
import { type Project, withPoolsOfTwo } from "./project.ts";
import { Relay } from "./relay.ts";

/** What `suite.ts` has started. */
export interface Setting {
  readonly project: Project;
  readonly library: Library;
  readonly database: Database;
  /** Whether the shops reach the database through PgBouncer. */
  readonly pgBouncer: boolean;
  readonly shops: Deployment;
  /** A server with the manual's store. */
  readonly first: Server;
}

/** Prisma 8 tests a connection that has been idle for a second, and discards the older ones if that fails. */
const idleMs = 1100;

const duplicateKey = "INSERT INTO counters VALUES (1, 0)";
const silentSteps = {
  BEGIN: /BEGIN|START TRANSACTION/i,
  "the claim": /INSERT INTO public\.pipit_reply/,
  "the reply": /UPDATE public\.pipit_reply/,
  COMMIT: /\bCOMMIT\0|\bcommit\0/,
};
/** An insert that can be repeated after a timeout. */
const addOrder = (item: string): string =>
  `INSERT INTO orders (item) SELECT '${item}' WHERE NOT EXISTS (SELECT FROM orders WHERE item = '${item}')`;

/**
 * Lets a server's calls fail on a read-only database. Its open connections then stay read-only, like those to a former
 * primary, while new ones can write.
 */
export async function failOver(database: Database, server: Server, item: string): Promise<void> {
  const setReadOnly = (value: boolean): Promise<unknown> =>
    database.query(`BEGIN READ WRITE; ALTER DATABASE postgres SET default_transaction_read_only = ${value}; COMMIT`);
  await setReadOnly(true);
  try {
    await database.cutConnections();
    // More calls than the pool has connections, in case each call meets one that was cut.
    for (let call = 0; call < 25; call++) assert.equal(await server.buy(item), "unavailable");
  } finally {
    await setReadOnly(false);
  }
}

/** Defines the tests of a failed query in a store that has no guard. */
export function testWithoutGuard({ shops, first }: Setting): void {
  test("without the guard, a violated constraint is retried, which wins a race to create a row", async () => {
    shops.script("race", ({ run }) => (run === 1 ? duplicateKey : "reply"));
    assert.match(await shops.buyWithRetries([first], "race"), reply);
    assert.deepEqual([shops.runsOf("race"), await shops.ordersOf("race")], [2, 1]);
  });
}

/** Defines the tests of what `transactionGuard` adds to a store, while the network is healthy. */
export function testGuard({ library, database, pgBouncer, shops, first }: Setting): void {
  const isBuiltIn = library.kind === "postgres";
  const needsOwnQueries = { skip: isBuiltIn && "It adds a query to the functions of a databaseReplyStore" };
  const needsHook = library.queries.includes("onCommit") ? {} : needsOwnQueries;

  for (const sql of isBuiltIn ? ["BEGIN", "COMMIT", "COMMIT AND CHAIN", "ROLLBACK", "ROLLBACK AND CHAIN"] : []) {
    test(`a handler's ${sql} commits nothing, gives internal, and frees the key`, async () => {
      shops.script(sql, ({ run, step }) => (run === 1 && step === 0 ? ignoringErrors + sql : "reply"));
      assert.equal(await first.insist(sql), "internal");
      assert.deepEqual([shops.runsOf(sql), await shops.ordersOf(sql)], [1, 0]);
      assert.match(await first.insist(sql), reply);
      assert.equal(await shops.ordersOf(sql), 1);
    });
  }

  for (const [fault, sql] of [
    ["a unique violation", duplicateKey],
    ["a CHECK violation", "UPDATE counters SET n = -1"],
    ["a caught violation", ignoringErrors + duplicateKey],
    ["a violation that is found at the COMMIT", "INSERT INTO receipts VALUES (-1)"],
  ] as const) {
    test(`${fault} runs the handler once, gives internal, and frees the key`, async () => {
      await database.query(`CREATE TABLE IF NOT EXISTS receipts (id integer REFERENCES orders INITIALLY DEFERRED)`);
      shops.script(fault, ({ run, step }) => (run === 1 && step === 0 ? sql : "reply"));
      assert.equal(await first.insist(fault), "internal");
      assert.deepEqual([shops.runsOf(fault), await shops.ordersOf(fault)], [1, 0]);
      assert.match(await first.insist(fault), reply);
      assert.equal(await shops.ordersOf(fault), 1);
    });
  }

  test("calls resume after the database was read-only", {
    skip: pgBouncer && "Only PgBouncer can close its connections to the database",
  }, async () => {
    await failOver(database, first, "pears");
    assert.match(await first.insist("pears"), reply);
    assert.deepEqual([shops.runsOf("pears"), await shops.ordersOf("pears")], [1, 1]);
  });

  test("a call is retried if its connection is lost before a savepoint undoes a violation", async () => {
    const aborted = "SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE state LIKE '%(aborted)'";
    const steps = ["SAVEPOINT attempt", ignoringErrors + duplicateKey, "ROLLBACK TO attempt"];
    shops.script("dates", async ({ run, step }) => {
      if (run === 1 && step === 2) await until(async () => (await database.query(aborted)).length > 0, polling);
      return steps[step] ?? "reply";
    });
    assert.match(await shops.buyWithRetries([first], "dates"), reply);
    assert.deepEqual([shops.runsOf("dates"), await shops.ordersOf("dates")], [2, 1]);
  });

  test(
    "a call whose COMMIT is answered with ROLLBACK gets no reply, and its retry places the order",
    needsOwnQueries,
    async () => {
      const cancelled = "DO $$ BEGIN RAISE query_canceled; END $$";
      shops.script("figs", ({ run, step }) => (run === 1 && step === 0 ? beforeCommit + cancelled : "reply"));
      assert.match(await first.insist("figs"), reply);
      assert.deepEqual([shops.runsOf("figs"), await shops.ordersOf("figs")], [2, 1]);
    },
  );

  test("a call that has committed gets its reply, although a hook then violates a constraint", needsHook, async () => {
    await first.takeErrors();
    shops.script("plums", ({ step }) => (step === 0 ? afterCommit + duplicateKey : "reply"));
    assert.match(await shops.buyWithRetries([first], "plums"), reply);
    assert.notEqual(await first.takeErrors(), "", "onError gets the hook's error");
    assert.deepEqual([shops.runsOf("plums"), await shops.ordersOf("plums")], [1, 1]);
  });

  test("a query of an ended transaction runs neither by itself nor in the next call's transaction", async () => {
    for (const ending of ["reply", "declared error"]) {
      const [earlier, next] = [`earlier ${ending}`, `the call after ${ending}`];
      const results: string[] = [];
      const writeLate = async () => results.push(await first.execute(earlier, addOrder("late")));
      shops.script(earlier, () => ending);
      shops.script(next, () => writeLate().then(() => "reply"));
      await first.insist(earlier);
      await writeLate();
      assert.match(await first.insist(next), reply);
      assert.deepEqual([results, await shops.ordersOf("late")], [["failed", "failed"], 0]);
    }
  });
}

/** Defines the tests in which the network fails. Most wait for a timeout, so they run together, each with its own shop. */
export function testNetworkFaults({ project, library, database, shops, first }: Setting): void {
  let program = "";
  /** For `postgresReplyStore`: a shop whose pool has no `query_timeout`. */
  let withOwnTimeouts = "";

  async function startBehindRelay(t: TestContext, file = program): Promise<{ relay: Relay; shop: Server }> {
    const relay = await Relay.start(database.url);
    t.after(() => relay.stop());
    const shop = await shops.start(file, relay.url);
    t.after(() => shop.kill());
    return { relay, shop };
  }

  async function assertBuys(shop: Server, item: string): Promise<void> {
    assert.match(await shop.insist(item), reply);
    assert.equal(await shops.ordersOf(item), 1);
  }

  void describe("faults of the network", { concurrency: true }, () => {
    before(async () => {
      if (library.kind === "postgres") {
        program = await project.buildShop((store) =>
          withPoolsOfTwo(replaced(store, "connectionTimeoutMillis", "query_timeout: 2_000, $&")),
        );
        withOwnTimeouts = await project.buildShop((store) =>
          replaced(store, /(postgresReplyStore\(\w+)(?:, \{ (.*) \})?\)/, "$1, { timeoutMs: 2_000, $2 })"),
        );
        return;
      }
      program = await project.buildShop((store) => {
        const small = withPoolsOfTwo(replaced(store, "35_000", "2_000"));
        // As in earlier manuals, the pool has other users, whose connections the store then gets.
        return library.kind === "guarded"
          ? replaced(small, /(const \{ db.* = )(await )?connect\(\)/, "$1forStore")
          : small;
      });
    });

    // The database does not answer within `query_timeout`, as when the network stalls, so `pg` never sends the ROLLBACK.
    test("a rollback that times out leaves no transaction open for the next call to commit", async (t) => {
      const { shop } = await startBehindRelay(t);
      const lock = "UPDATE counters SET n = n + 1 WHERE id = 1";
      const failed = gate();
      const locked = gate();
      shops.script("lock", ({ step }) => (step === 0 ? lock : (locked.open(), failed.opened.then(() => "reply"))));
      shops.script("blocked", ({ step }) => (step === 0 ? lock : "reply"));
      const holder = first.insist("lock");
      await locked.opened;
      await until(async () => {
        assert.equal(await shop.buy("blocked"), "unavailable");
        return shops.runsOf("blocked") > 0;
      }, polling).finally(failed.open);
      await holder;
      await assertBuys(shop, "the next call");
      assert.equal(await shops.ordersOf("blocked"), 0);
      await assertBuys(shop, "blocked");
    });

    if (library.kind === "unguarded") return;

    for (const [step, query] of library.kind === "postgres" ? Object.entries(silentSteps) : []) {
      test(`the store closes a connection that goes silent at ${step}, and the order is placed once`, async (t) => {
        const { relay, shop } = await startBehindRelay(t, withOwnTimeouts);
        // The relay also sees the item in queries, so it must not end with a statement.
        const item = `silent at ${step} step`;
        await assertBuys(shop, `before ${item}`);
        relay.stallAt(query);
        await until(async () => (await shop.buy(item, { timeoutMs: 3_000 }), relay.hasStalled), polling);
        // The connection never answers again, and holds the key until the store closes it.
        await assertBuys(shop, item);
      });
    }

    test("after an unguarded transaction's ROLLBACK has timed out, a plain write commits, and only that", async (t) => {
      const { relay, shop } = await startBehindRelay(t);
      relay.stallAt(/pg_backend_pid/);
      await until(async () => {
        const statements = [addOrder("abandoned"), "DO $$ BEGIN PERFORM pg_backend_pid(); END $$"];
        assert.equal(await shop.execute("an unguarded transaction", ...statements), "failed");
        return relay.hasStalled;
      }, polling);
      relay.resume();
      await until(async () => (await shop.execute("the pool", addOrder("plain write"))) === "done", polling);
      assert.equal(await shops.ordersOf("plain write"), 1);
      await assertBuys(shop, "the call after a plain write");
      assert.equal(await shops.ordersOf("abandoned"), 0);
    });

    test("a pool of two", async (t) => {
      const { relay, shop } = await startBehindRelay(t);

      await t.test("survives a connection that is lost as it opens", async () => {
        // TypeORM has connected already.
        relay.forgetConnections();
        relay.shutDownNextConnection();
        await assertBuys(shop, "the first call");
        assert.ok(relay.hasShutDownConnection);
      });

      await t.test("keeps its connections through duplicates and errors", async () => {
        const opened = relay.opened;
        const rounds = 6;
        for (let i = 0; i < rounds; i++) {
          shops.script(`declined ${i}`, () => "declared error");
          assert.match(await shop.insist(`declined ${i}`), /^soldOut/);
          assert.match(await shop.insist("the first call"), reply);
        }
        // On a slow machine, a query may time out.
        assert.ok(relay.opened - opened < rounds, `${relay.opened - opened} new connections`);
      });

      await t.test("replaces a connection that is reset after an idle second, and stays guarded", async () => {
        await sleep(idleMs);
        const opened = relay.opened;
        relay.forgetConnections();
        for (const item of ["after the reset", "after that"]) await assertBuys(shop, item);
        assert.ok(relay.opened > opened);
        shops.script("twin", () => duplicateKey);
        assert.equal(await shop.insist("twin"), "internal");
      });

      await t.test("gets back a connection whose BEGIN has timed out", async () => {
        relay.stallAt(/BEGIN|START TRANSACTION/i);
        await until(async () => {
          assert.equal(await shop.buy("stalled"), "unavailable");
          return relay.hasStalled;
        }, polling);
        relay.resume();
        // This handler ends only if a second call gets the other connection.
        let inner = "";
        shops.script("stalled", async () => {
          inner = await shop.insist("beside the stalled call", { timeoutMs: 30_000 });
          return "reply";
        });
        await assertBuys(shop, "stalled");
        assert.match(inner, reply);
      });
    });
  });
}
