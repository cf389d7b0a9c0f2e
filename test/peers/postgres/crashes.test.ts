import assert from "node:assert/strict";
import { type ChildProcess, fork } from "node:child_process";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Pool } from "pg";
import { createClient, isRpcError } from "pipit";
import { startDatabase } from "./database.ts";
import { openShop, Shop } from "./shop.ts";

const database = await startDatabase();
const pool = new Pool(database.connection);
pool.on("error", () => {});
await pool.query("CREATE TABLE paid (item text)");

const shops = new Set<ChildProcess>();
after(async () => {
  for (const shop of shops) shop.kill("SIGKILL");
  await pool.end();
  await database.stop();
});

/** Opens a shop in a process of its own. */
async function forkShop(): Promise<{ readonly shop: ChildProcess; readonly address: string }> {
  const shop = fork(new URL("shop.ts", import.meta.url), [database.connection.host], { execArgv: process.execArgv });
  shops.add(shop);
  return {
    shop,
    address: await new Promise((resolve) => shop.once("message", (address) => resolve(address as string))),
  };
}

test("each order is written once, though servers are killed and stand still, and the database restarts", async () => {
  const [killed, frozen, well] = await Promise.all([forkShop(), forkShop(), openShop(database.connection.host)]);
  const target = [killed.address, frozen.address, well.address];
  const client = createClient({ target, retry: { sharedReplyStore: true } });
  const codes = new Set<string>();
  const evening = new AbortController();
  let orders = 0;

  /** Orders with one key until there is a reply. Then the same order must have the same reply. */
  async function order(item: string): Promise<void> {
    const replies: string[] = [];
    while (replies.length < 2) {
      try {
        replies.push(await client.service(Shop).buy(item, { idempotencyKey: item, timeoutMs: 1000 }));
      } catch (error) {
        if (!isRpcError(error)) throw error;
        codes.add(`${error.code}, handled ${error.handled}`);
        await sleep(20);
      }
    }
    assert.equal(replies[0], replies[1]);
  }
  const customers = Array.from({ length: 8 }, async () => {
    while (!evening.signal.aborted) await order(`order ${++orders}`);
  });

  await sleep(200);
  killed.shop.kill("SIGKILL");
  await sleep(200);
  frozen.shop.kill("SIGSTOP");
  await sleep(1200);
  frozen.shop.kill("SIGCONT");
  await sleep(200);
  await database.restart();
  for (let time = 1; time <= 3; time++) {
    await sleep(50);
    await pool.query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid()");
  }
  evening.abort();
  await Promise.all(customers);
  await client.close();
  await well.close();

  const { rows } = await pool.query("SELECT count(*)::int AS written, count(DISTINCT item)::int AS items FROM paid");
  assert.deepEqual(rows, [{ written: orders, items: orders }]);
  for (const code of codes) assert.match(code, /^(unavailable|deadline_exceeded), handled (no|maybe)$/);
  assert.equal(frozen.shop.exitCode, null, "a lost connection ends no server");
});
