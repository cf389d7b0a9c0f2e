// The subscription of docs/subscriptions.md on a PostgreSQL table, with and without the manual's lock.
import assert from "node:assert/strict";
import { after, test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "pg";
import { createServer, serverStream, service, struct, u32 } from "pipit";
import { importCode } from "../../../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { connect, listen, type Untyped } from "../../../recipes/support.ts";
import { startDatabase } from "../../postgres/database.ts";

const Shop = service("test.Shop", { watch: serverStream(struct({ after: u32 }), struct({ id: u32 })) });
const transaction = codeBlock("docs/subscriptions.md", "pg_advisory_xact_lock");
const database = await startDatabase();
after(() => database.stop());

async function start(t: TestContext) {
  const [reader, slow, fast] = [1, 2, 3].map(() => new Client(database.connection)) as [Client, Client, Client];
  await Promise.all([reader.connect(), slow.connect(), fast.connect()]);
  await reader.query("DROP TABLE IF EXISTS orders; CREATE TABLE orders (id serial PRIMARY KEY, item text)");
  const page = "SELECT id FROM orders WHERE id > $1 ORDER BY id LIMIT 100";
  const given = {
    ordersAfter: async (id: number) => (await reader.query(page, [id])).rows,
    setTimeout: (_ms: number, value: undefined, options: object) => sleep(5, value, options),
  };
  const code = codeBlock("docs/subscriptions.md", "ordersAfter(");
  const { watch } = await importCode<Untyped>(code, { given, exports: ["watch"] });
  const shop = connect(t, await listen(t, createServer().handle(Shop, { watch }))).service(Shop);
  t.after(() => Promise.all([reader.end(), slow.end(), fast.end()]));
  const orders = shop.watch({ after: 0 })[Symbol.asyncIterator]();
  return { slow, fast, nextId: async () => (await orders.next()).value.id };
}

test("without the lock, a row that commits late is never sent", async (t) => {
  const { slow, fast, nextId } = await start(t);
  const unlocked = replaced(transaction, /^SELECT pg_advisory.*/m, "");
  await slow.query(replaced(unlocked, "COMMIT;", ""));
  await fast.query(unlocked);
  assert.equal(await nextId(), 2);
  await slow.query("COMMIT");
  await fast.query(unlocked);
  assert.equal(await nextId(), 3);
});

test("with the lock, the second writer waits, and every row is sent", async (t) => {
  const { slow, fast, nextId } = await start(t);
  await slow.query(replaced(transaction, "COMMIT;", ""));
  const [first, second] = [nextId(), fast.query(transaction)];
  const isWaiting = async () => (await slow.query("SELECT 1 FROM pg_locks WHERE NOT granted")).rowCount === 1;
  for (let attempt = 0; attempt < 6000 && !(await isWaiting()); attempt++) await sleep(5);
  assert.ok(await isWaiting());
  await slow.query("COMMIT");
  await second;
  assert.deepEqual([await first, await nextId()], [1, 2]);
});
