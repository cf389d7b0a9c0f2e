import assert from "node:assert/strict";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { RpcError } from "pipit";
import { until } from "../../../tooling/until.ts";
import { largeReply, reply, throughDb } from "./contract.ts";
import { openDatabase } from "./databases.ts";
import { Deployment, gate, polling, type Server } from "./deployment.ts";
import { testGuard, testNetworkFaults, testWithoutGuard } from "./guard-suite.ts";
import type { Library } from "./libraries.ts";
import { behindPgBouncer } from "./pgbouncer.ts";
import { Project, transactionsOf, withPoolsOfTwo } from "./project.ts";

/** Gives duplicates time to arrive while a handler runs. The results must be the same if they arrive later. */
const overlapMs = 150;

const increment = (id: number): string => `UPDATE counters SET n = n + 1 WHERE id = ${id}`;

/** Defines the tests of the manual's store for one library, on two server processes. */
export async function testLibrary(library: Library, { pgBouncer = false } = {}): Promise<void> {
  const isSqlite = library.database === "SQLite";
  const needsServer = { skip: isSqlite && "SQLite has neither row locks nor connections" };
  const project = await Project.create(library);
  const direct = await openDatabase(library.database);
  const database = pgBouncer ? await behindPgBouncer(direct) : direct;
  if (library.setUp !== undefined) await database.query(library.setUp);
  const shops = new Deployment(database);
  const cleanUp = async (): Promise<void> => {
    await shops.stop();
    await database.stop();
    project.remove();
  };
  const startServers = async () => {
    const program = await project.buildShop(patient);
    // SQLite's adapter has a single connection.
    const small = isSqlite ? program : await project.buildShop((store) => withPoolsOfTwo(patient(store)));
    return [program, ...(await Promise.all([shops.start(program), shops.start(small)]))] as const;
  };
  const [program, first, poolOfTwo] = await startServers().catch(async (error: unknown) => {
    await cleanUp();
    throw error;
  });
  after(cleanUp);

  const clickTenTimes = (item: string): Promise<string[]> =>
    Promise.all(Array.from({ length: 10 }, (_, i) => (i % 2 === 0 ? first : poolOfTwo).insist(item)));
  const countsOf = async (item: string) => ({ runs: shops.runsOf(item), orders: await shops.ordersOf(item) });

  test("ten clicks on two servers place one order, and all get its reply", async () => {
    shops.script("tea", () => sleep(overlapMs, "reply"));
    const results = await clickTenTimes("tea");
    assert.match(results[0] as string, reply);
    assert.equal(new Set(results).size, 1);
    assert.deepEqual(await countsOf("tea"), { runs: 1, orders: 1 });
  });

  if (isSqlite) {
    test("a reader in another process does not make a commit fail", async () => {
      await database.whileReading?.(async () => assert.match(await first.insist("cocoa"), reply));
      assert.deepEqual(await countsOf("cocoa"), { runs: 1, orders: 1 });
    });
  }

  test("a key belongs to one user and one request", async () => {
    const key = "cart 7 🛒";
    const ada = await first.insist("cake", { key });
    const bob = await poolOfTwo.insist("cake", { key, user: "bob" });
    assert.notEqual(ada, bob);
    assert.equal(await poolOfTwo.buy("cake", { key }), ada);
    assert.equal(await first.buy("cake", { key, user: "bob" }), bob);
    assert.equal(await first.buy("pie", { key }), "invalid_argument");
    assert.deepEqual([await shops.ordersOf("cake"), await shops.ordersOf("pie")], [2, 0]);
  });

  test("an empty reply and a large one are replayed", async () => {
    shops.script("crate", () => "large reply");
    for (const server of [first, poolOfTwo]) {
      assert.deepEqual(await server.reserve("seat"), {});
      assert.ok((await server.buy("crate")) === largeReply);
    }
    assert.deepEqual([await shops.ordersOf("seat"), await shops.ordersOf("crate")], [1, 1]);
  });

  test("a killed server leaves no order, and the duplicate that waited for it places one", async () => {
    const doomed = await shops.start(program);
    let waiting: Promise<string> | undefined;
    shops.script("jam", async ({ run }) => {
      if (run > 1) return "reply";
      waiting = first.insist("jam");
      await sleep(overlapMs);
      await doomed.kill();
      return "reply";
    });
    assert.equal(await doomed.buy("jam"), "unavailable");
    assert.match((await waiting) ?? "", reply);
    assert.equal(await poolOfTwo.buy("jam"), await waiting);
    assert.deepEqual(await countsOf("jam"), { runs: 2, orders: 1 });
  });

  for (const [ending, error] of [
    ["declared error", /^soldOut \{"by":"run \d+/],
    ["not found", /^not_found .*run \d+/],
  ] as const) {
    test(`${ending}: no order remains, and ten clicks and a later one get the same error`, async () => {
      shops.script(ending, () => sleep(overlapMs, ending));
      const results = await clickTenTimes(ending);
      const runs = shops.runsOf(ending);
      results.push(await first.buy(ending), await poolOfTwo.buy(ending));
      assert.match(results[0] as string, error);
      assert.equal(new Set(results).size, 1);
      assert.deepEqual(await countsOf(ending), { runs, orders: 0 });
    });
  }

  test("an error in one branch of Promise.all leaves no order of the other branch", async () => {
    shops.script("nuts", () => "error while writing");
    assert.match(await first.insist("nuts"), /^soldOut/);
    assert.match(await first.insist("the call after nuts"), reply);
    assert.equal(await shops.ordersOf("nuts"), 0);
  });

  test("a bug leaves no order, and the same key works once it is fixed", async () => {
    shops.script("milk", ({ run }) => (run === 1 ? "bug" : "reply"));
    assert.equal(await first.buy("milk"), "internal");
    assert.match(await first.takeErrors(), /A bug in the handler/);
    assert.equal(await shops.ordersOf("milk"), 0);
    assert.match(await poolOfTwo.buy("milk"), reply);
    assert.deepEqual(await countsOf("milk"), { runs: 2, orders: 1 });
  });

  test("the error of a nested call frees the key, whatever its code", async () => {
    const codes = ["deadline_exceeded", "permission_denied"] as const;
    shops.script("salt", ({ run }) => {
      const code = codes[run - 1];
      return code === undefined ? "reply" : Promise.reject(new RpcError(code, "The payment service has failed"));
    });
    // Only the code of an outage is passed on.
    for (const code of ["deadline_exceeded", "internal"]) assert.equal(await first.buy("salt"), code);
    assert.match(await first.buy("salt"), reply);
    assert.deepEqual(await countsOf("salt"), { runs: 3, orders: 1 });
  });

  test("a call that passes its deadline is rolled back, and its retry runs", async () => {
    const retried = gate();
    shops.script("rice", () => retried.opened.then(() => "reply"));
    // On a slow machine, the deadline may pass before the handler starts.
    await until(async () => {
      assert.match(await first.buy("rice", { timeoutMs: 500 }), /^(deadline_exceeded|unavailable)$/);
      return shops.runsOf("rice") > 0;
    }, polling);
    shops.script("rice", () => "reply");
    assert.match(await first.insist("rice"), reply);
    retried.open();
    assert.equal(await shops.ordersOf("rice"), 1);
  });

  test("the client retries the loser of a deadlock, and each order is placed once", needsServer, async () => {
    await database.query("UPDATE counters SET n = 0");
    const locked = [gate(), gate()] as const;
    for (const [item, own, other] of [
      ["fork", 0, 1],
      ["knife", 1, 0],
    ] as const) {
      shops.script(item, async ({ step }) => {
        if (step === 0) return increment(own + 1);
        locked[own].open();
        await locked[other].opened;
        return step === 1 ? increment(other + 1) : "reply";
      });
    }
    await Promise.all(["fork", "knife"].map((item) => shops.buyWithRetries([first, poolOfTwo], item)));
    assert.ok(shops.runsOf("fork") + shops.runsOf("knife") > 2);
    assert.deepEqual([await shops.ordersOf("fork"), await shops.ordersOf("knife")], [1, 1]);
    assert.deepEqual(await database.query("SELECT n FROM counters"), [{ n: 2 }, { n: 2 }]);
  });

  for (const [item, next] of [
    ["replies", "reply"],
    ["writes again", "INSERT INTO orders (item) VALUES ('writes again')"],
  ] as const) {
    test(
      `a handler that ${item} after its connection was cut leaves no order, and is retried`,
      needsServer,
      async () => {
        shops.script(item, ({ run, step }) => (run + step > 1 ? "reply" : database.cutConnections().then(() => next)));
        await until(async () => {
          assert.equal(await first.buy(item), "unavailable");
          return shops.runsOf(item) > 0;
        }, polling);
        assert.equal(await shops.ordersOf(item), 0);
        assert.match(await first.insist(item), reply);
        assert.deepEqual(await countsOf(item), { runs: 2, orders: 1 });
      },
    );
  }

  for (const [pool, shop] of [
    ["two", poolOfTwo],
    ["the printed size", first],
  ] as const) {
    // Each of these calls runs the store's self-test, which must not disturb the others.
    test(`a pool of ${pool} serves a burst of first calls, each sent twice`, async () => {
      await shop.insist(`a working connection of ${pool}`);
      const server = await shop.open("correct");
      // Only MariaDB may need a retry: the gap locks of `prune` can deadlock with inserts.
      const buy = (item: string) => (library.database === "MariaDB" ? server.insist(item) : server.buy(item));
      const items = Array.from({ length: 12 }, (_, i) => `${pool} cups ${i}`);
      const [sold, soldOut] = [items.slice(0, 9), items.slice(9)];
      for (const item of soldOut) shops.script(item, () => "declared error");
      await Promise.all(
        items.map(async (item) => {
          const [result, duplicate] = await Promise.all([buy(item), buy(item)]);
          assert.match(result, sold.includes(item) ? reply : /^soldOut/);
          assert.equal(duplicate, result);
        }),
      );
      const orders = await database.query(`SELECT item FROM orders WHERE item LIKE '${pool} cups %' ORDER BY item`);
      assert.deepEqual(
        orders.map(({ item }) => item),
        sold,
      );
    });
  }

  test("a burst of calls whose handlers also read through db does not deadlock", needsServer, async () => {
    const size = transactionsOf(library);
    const items = Array.from({ length: 2 * size + 5 }, (_, i) => `spoon ${i}`);
    const isFull = gate();
    let started = 0;
    for (const item of items) {
      shops.script(item, async ({ step }) => {
        if (step > 0) return "reply";
        if (++started === size) isFull.open();
        await isFull.opened;
        return `${throughDb}SELECT n FROM counters`;
      });
    }
    for (const result of await Promise.all(items.map((item) => first.insist(item)))) assert.match(result, reply);
    for (const item of items) assert.equal(shops.runsOf(item), 1);
  });

  test("duplicates of a running call leave the pool's other connection to other calls", needsServer, async () => {
    const other = gate();
    shops.script("slow", () => other.opened.then(() => "reply"));
    const clicks = Promise.all(Array.from({ length: 10 }, () => poolOfTwo.buy("slow")));
    await until(() => shops.runsOf("slow") === 1, polling);
    assert.match(await poolOfTwo.buy("quick").finally(other.open), reply);
    assert.equal(new Set(await clicks).size, 1);
    assert.deepEqual(await countsOf("slow"), { runs: 1, orders: 1 });
  });

  const mistakes = [
    ["an upsert", /Option insert must .* no upsert/],
    ["no transaction", /Option transaction must roll back/],
    ["an insert outside the transaction", /option insert must use that transaction/],
    ["a find outside the transaction", /Option find must use its transaction/],
  ] as const;
  for (const [mistake, message] of library.kind === "postgres" ? [] : mistakes) {
    const skip = isSqlite && mistake.includes("outside") && "The query waits for the only connection";
    test(`with ${mistake}, no handler runs, and onError names the option`, { skip }, async () => {
      const server = await first.open(mistake);
      for (let click = 0; click < 2; click++) assert.equal(await server.insist(mistake), "internal");
      assert.match(await server.takeErrors(), message);
      assert.deepEqual(await countsOf(mistake), { runs: 0, orders: 0 });
    });
  }

  test("expired replies are deleted, and the others are kept", async () => {
    const [old, fresh] = [await first.insist("old bread"), await first.insist("fresh bread")];
    const isOld = "pipit_reply.call LIKE '%old bread%'";
    await database.query(`UPDATE pipit_reply SET expires = '2001-01-01 00:00:00' WHERE ${isOld}`);
    await (await first.open("correct")).insist("the first call of a store");
    await until(async () => (await database.query(`SELECT id FROM pipit_reply WHERE ${isOld}`)).length === 0, polling);
    assert.equal(await first.insist("fresh bread"), fresh);
    assert.notEqual(await first.insist("old bread"), old);
  });

  for (const [direction, days] of [
    ["ahead", 2],
    ["behind", -2],
  ] as const) {
    test(`a server whose clock is two days ${direction} deletes no reply early`, {
      skip: isSqlite && "SQLite has the server's clock",
    }, async (t) => {
      const clock = `const trueNow = Date.now; Date.now = () => trueNow() + ${days} * 86_400_000;`;
      const skewed = await shops.start(await project.buildShop((store) => `${clock}\n${patient(store)}`));
      t.after(() => skewed.kill());
      // If the database's clock is the wrong one, all servers are behind it.
      const writer = days > 0 ? first : skewed;
      const stored = await writer.insist(`cheese ${direction}`);
      assert.match(stored, reply);
      const old = `'old ${direction}'`;
      await database.query(`INSERT INTO pipit_reply VALUES (${old}, '', '', '2001-01-01 00:00:00', NULL, NULL)`);
      assert.match(await (await skewed.open("correct")).insist(`the first call ${direction}`), reply);
      await until(
        async () => (await database.query(`SELECT id FROM pipit_reply WHERE id = ${old}`)).length === 0,
        polling,
      );
      assert.equal(await writer.insist(`cheese ${direction}`), stored);
    });
  }

  test("one prune deletes at most 10,000 replies, and the next one goes on", async () => {
    const rows = Array.from({ length: 10_007 }, (_, id) => `('${id}', '', 'stale', '2001-01-01 00:00:00', NULL, NULL)`);
    await database.query(`INSERT INTO pipit_reply VALUES ${rows.join()}`);
    const countStale = async (): Promise<number> =>
      (await database.query("SELECT id FROM pipit_reply WHERE digest = 'stale'")).length;
    for (const left of [7, 0]) {
      const before = await countStale();
      await (await first.open("correct")).insist(`the call that leaves ${left}`);
      await until(async () => (await countStale()) < before, polling);
      assert.equal(await countStale(), left);
    }
  });

  test("calls fail while the database is down, and every store recovers with it", {
    skip: pgBouncer && "PgBouncer holds queries back until the database returns",
  }, async () => {
    const stored = await first.insist("oil");
    const servers = [first, poolOfTwo, await poolOfTwo.open("correct")];
    await first.takeErrors();
    await database.whileDown(async () => {
      // More calls than the small pool has connections, in case a failure loses one.
      for (const server of servers) for (let i = 0; i < 3; i++) assert.equal(await server.buy("flour"), "unavailable");
    });
    assert.notEqual(await first.takeErrors(), "");
    assert.equal(shops.runsOf("flour"), 0);
    for (const server of servers) {
      assert.match(await server.insist("flour"), reply);
      assert.equal(await server.insist("oil"), stored);
    }
    assert.deepEqual(await countsOf("flour"), { runs: 1, orders: 1 });
  });

  if (library.database !== "PostgreSQL") return;

  const setting = { project, library, database, shops, first, pgBouncer };
  if (library.kind === "unguarded") testWithoutGuard(setting);
  else testGuard(setting);
  testNetworkFaults(setting);

  test("the table is shared with postgresReplyStore of the peer release", async (t) => {
    const earlier = await shops.start(await project.buildPostgresShop(process.env["PEER_RELEASE"] as string));
    // The other tests use the manual's table. This one uses the table that the peer release creates.
    await database.query("DROP TABLE pipit_reply");
    await earlier.insist("creates the table");
    const pairs: readonly (readonly [string, Server, Server])[] = [
      ["upgrade", earlier, first],
      ["rollback", first, earlier],
    ];
    for (const [direction, writer, reader] of pairs) {
      await t.test(`${direction}: each result is replayed, also to a duplicate that waits for it`, async () => {
        for (const ending of ["reply", "large reply", "declared error", "not found"] as const) {
          const item = `${direction} ${ending}`;
          const stored = (shops.script(item, () => ending), await writer.insist(item));
          assert.ok((await reader.insist(item)) === stored, item);
          assert.equal(await reader.buy("another request", { key: item }), "invalid_argument");
          assert.deepEqual(await countsOf(item), { runs: 1, orders: ending.endsWith("reply") ? 1 : 0 });
        }
        let waiting: Promise<string> | undefined;
        shops.script(direction, () => ((waiting ??= reader.buy(direction)), sleep(overlapMs, "reply")));
        assert.equal(await writer.buy(direction), await waiting);
        assert.deepEqual(await countsOf(direction), { runs: 1, orders: 1 });
      });
    }
  });
}

/** On a slow machine, a burst waits longer for a connection or a lock than the manual's stores allow. */
export function patient(store: string): string {
  return store.replace(/\b(connectionTimeoutMillis|timeout): 5_000/, "$1: 60_000");
}
