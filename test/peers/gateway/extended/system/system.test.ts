// A whole system: two users in Chromium, Vite's proxy, two gateways with `forward`, and two backends on PostgreSQL.
//
// The users order without pause, with equal keys, and each reads a feed. Each process is killed at the worst moment:
// one user's order has come through it and is within its COMMIT, so that it is stored but its reply is lost, and the
// other user's transaction has begun.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeProcess } from "@pipit/nodes";
import { killBrowser } from "@pipit/nodes/browser";
import { until } from "../../../../../tooling/until.ts";
import { type CommitHold, OrdersTable } from "./orders-table.ts";
import { startProcesses } from "./processes.ts";
import { User } from "./user.ts";

/** Vite's proxy does not pass on that a gateway was killed, so a feed waits 45 s for its heartbeat. */
const polling = { timeoutMs: 180_000, intervalMs: 200 };
const maxHolds = 100;

const users = [new User("ada"), new User("bob")];

test("orders are stored once, and feeds have no gap, whichever process is killed", async (t) => {
  const { database, backends, gateways, vite, origin } = await startProcesses(t);
  const table = new OrdersTable(database);
  await table.create();
  for (const user of users) await user.open(t, origin);
  await assertProgress(table);

  for (const [tier, nodes] of Object.entries({ backend: backends, gateway: gateways })) {
    await step(t, `each ${tier} is killed`, async () => {
      for (const node of nodes) await replace(table, node, () => node.kill());
    });
    await step(t, `each ${tier} shuts down gracefully`, async () => {
      for (const node of nodes) await replace(table, node, () => node.drain());
    });
  }

  await step(t, "Vite is killed", async () => {
    const hold = await holdOrders(table);
    vite.kill();
    await hold.release();
    await vite.revive();
    await assertProgress(table);
  });

  // A waiting feed makes no query, so the crash need not break it.
  await t.test("PostgreSQL crashes", async () => {
    const hold = await holdOrders(table);
    await database.restart();
    await hold.release();
    await assertProgress(table);
  });

  await t.test("Chromium is killed", async () => {
    const hold = await holdOrders(table);
    for (const user of users) await user.save();
    await killBrowser();
    await hold.release();
    for (const user of users) await user.open(t, origin);
    await assertProgress(table);
  });

  await t.test("in the end, the table, the replies and the feeds are equal", async () => {
    // Holding the orders keeps the pages from passing the last cart before they know it.
    const hold = await holdOrders(table);
    const lastCart = Math.max(...(await orderCounts())) + 3;
    for (const user of users) await user.stopAfter(lastCart);
    await hold.release();
    for (const user of users) {
      await untilSeen(user, lastCart);
      const { replies, feed } = await user.seen();
      const rows = await table.rowsOf(user.name);
      assert.equal(rows.length, lastCart);
      assert.deepEqual({ replies, feed }, { replies: rows, feed: rows });
    }
    await assertConsistent(table);
    t.diagnostic(`Each user has ordered ${lastCart} carts`);
  });
});

/** Runs a subtest whose faults must break the feed of each user. */
async function step(t: TestContext, name: string, run: () => Promise<void>): Promise<void> {
  await t.test(name, async () => {
    const before = await feedRestarts();
    await run();
    await untilFeedsRestart(before);
  });
}

/** Ends a gateway or a backend while it has an order, lets the other one serve alone, and starts it again. */
async function replace(table: OrdersTable, node: NodeProcess, end: () => void): Promise<void> {
  const hold = await holdOrders(table, node.id);
  end();
  await hold.release();
  await until(() => node.pid === 0, { ...polling, what: `${node.id} has ended` });
  await assertProgress(table);
  await node.revive();
  // An order through the new process shows that it is back in use, before the next process ends.
  await (await holdOrders(table, node.id)).release();
}

/** Holds an order within its COMMIT, and another before its insert. The first has come through `name`, if given. */
async function holdOrders(table: OrdersTable, name?: string): Promise<CommitHold> {
  for (let attempt = 0; attempt < maxHolds; attempt++) {
    const hold = await table.holdCommits();
    await until(async () => (await hold.route()) !== undefined, { ...polling, what: "two orders wait" });
    if (name === undefined || (await hold.route())?.includes(name)) return hold;
    await hold.release();
    await sleep(200);
  }
  assert.fail(`No order has come through ${name}`);
}

/** Waits until each user has the reply and the feed's item of an order that has not begun yet, and checks all orders. */
async function assertProgress(table: OrdersTable): Promise<void> {
  const counts = await orderCounts();
  for (const [i, user] of users.entries()) await untilSeen(user, (counts[i] as number) + 2);
  await assertConsistent(table);
}

/** Each cart has one row, and each user's replies and feed are the first of that user's rows. */
async function assertConsistent(table: OrdersTable): Promise<void> {
  for (const user of users) {
    const { replies, feed } = await user.seen();
    const rows = await table.rowsOf(user.name);
    assert.deepEqual(
      rows.map(({ item }) => item),
      rows.map((_, i) => `item ${i + 1}`),
    );
    assert.deepEqual(replies, rows.slice(0, replies.length));
    assert.deepEqual(feed, rows.slice(0, feed.length));
  }
}

function untilSeen(user: User, count: number): Promise<void> {
  return until(
    async () => {
      const { replies, feed } = await user.seen();
      return replies.length >= count && feed.length >= count;
    },
    { ...polling, what: `${user.name} has ${count} replies, and as many items in the feed` },
  );
}

function untilFeedsRestart(before: readonly number[]): Promise<void> {
  return until(async () => (await feedRestarts()).every((count, i) => count > (before[i] as number)), {
    ...polling,
    what: "each feed has restarted",
  });
}

function orderCounts(): Promise<number[]> {
  return Promise.all(users.map(async (user) => (await user.seen()).replies.length));
}

function feedRestarts(): Promise<number[]> {
  return Promise.all(users.map(async (user) => (await user.seen()).feedRestarts));
}
