// The manual's pg-boss block, as printed, on PostgreSQL. No caller retries. The payment service runs in this process.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import { Client } from "pg";
import { createClient, createServer, memoryReplyStore, RpcError } from "pipit";
import { until } from "../../../../tooling/until.ts";
import { Orders, Payments } from "../../../../examples/checkout/contract.ts";
import { Shell } from "../../../../tooling/shell.ts";
import { deferred } from "../../../../packages/conformance/test/support/outcome.ts";
import { startDatabase } from "../../postgres/database.ts";
import { buildOrderService, prices, tables, teaInStock } from "./order-service.ts";

/** Longer than a killed worker's job waits with the manual's settings, and shorter than with pg-boss's defaults. */
const patienceMs = 480_000;
const polling = { timeoutMs: patienceMs, intervalMs: 200 };
const cardLimitCents = 100_000;
const endOf: Record<string, string> = { tea: "paid", cake: "refunded", yacht: "declined" };

const folder = mkdtempSync(join(tmpdir(), "pipit-pg-boss-"));
const program = await buildOrderService(folder);
const postgres = await startDatabase();
const database = new Client(postgres.connection);
await database.connect();
await database.query(tables);

const charges: { paymentId: number; user: string; cents: number }[] = [];
const refunds: number[] = [];
/** A test sets this to delay or fail a call at a step such as "before charge ada" or "after refund bob". */
let atStep: (step: string) => Promise<void> | void = () => {};

const payments = createServer({ replyStore: memoryReplyStore() }).handle(Payments, {
  async charge({ user, cents }, context) {
    if (cents > cardLimitCents) throw context.error("declined", { reason: "over the card's limit" });
    const paymentId = charges.length + 1;
    charges.push({ paymentId, user, cents });
    await atStep(`after charge ${user}`);
    return { paymentId };
  },
  async refund({ paymentId }) {
    refunds.push(paymentId);
    await atStep(`after refund ${charges[paymentId - 1]?.user}`);
    return {};
  },
});
payments.use(async (request, next) => {
  if (!request.streaming) await atStep(`before ${request.method.name} ${(request.message as { user?: string }).user}`);
  return next(request);
});
const paymentsPort = (await payments.listen({ host: "127.0.0.1" })).port;

after(async () => {
  await Promise.all([payments.close(), database.end()]);
  await postgres.stop();
  rmSync(folder, { recursive: true, force: true });
});

test("orders end as paid, declined or refunded; a second click adds no job, and another user's key does", async (t) => {
  const { place } = await startOrders(t);
  const [first, second, other] = await Promise.all([place("ada", "tea"), place("ada", "tea"), place("bob", "tea")]);
  assert.equal(first.orderId, second.orderId);
  assert.notEqual(first.orderId, other.orderId);
  await Promise.all([place("ada", "cake"), place("bob", "yacht")]);
  await assertEnded(4);
});

test("a call whose commit fails leaves no job", async (t) => {
  const { place } = await startOrders(t);
  await database.query(`
    CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE EXCEPTION ''refused''; END';
    CREATE CONSTRAINT TRIGGER refuse AFTER INSERT ON orders INITIALLY DEFERRED
      FOR EACH ROW WHEN (NEW.owner = 'eve') EXECUTE FUNCTION refuse()`);
  await assert.rejects(place("eve", "tea"), RpcError);
  await assertEnded(0);
});

test("an order ends although its caller has cancelled before the commit", async (t) => {
  const { place } = await startOrders(t);
  await database.query("BEGIN; LOCK TABLE orders");
  const caller = new AbortController();
  const cancelled = assert.rejects(place("ada", "tea", caller.signal), { code: "cancelled" });
  await until(async () => (await rowsOf("SELECT 1 FROM pg_locks WHERE NOT granted")).length > 0, polling);
  caller.abort();
  await cancelled;
  await database.query("COMMIT");
  await assertEnded(1);
});

test("a job outlasts more failures than pg-boss allows by default", async (t) => {
  const { place } = await startOrders(t);
  let failuresLeft = 3;
  atStep = (step) => {
    if (step === "before charge ada" && failuresLeft-- > 0) throw new RpcError("permission_denied", "Expired token");
  };
  await place("ada", "tea");
  await assertEnded(1);
  assert.equal(failuresLeft, -1);
});

test("orders end if the worker is killed before a charge, after a charge and after a refund", async (t) => {
  const { place, kill } = await startOrders(t);
  const awaited = new Set(["before charge ada", "after charge bob", "after refund cy"]);
  const killed = deferred();
  atStep = async (step) => {
    if (!awaited.delete(step)) return;
    await killed.promise;
    if (step.startsWith("before")) throw new RpcError("unavailable", "The request was lost");
  };
  await Promise.all([place("ada", "tea"), place("bob", "tea"), place("cy", "cake")]);
  await until(() => awaited.size === 0, polling);
  await kill();
  killed.resolve();
  const states = await rowsOf("SELECT state FROM orders ORDER BY owner");
  assert.deepEqual(states, [{ state: "charging" }, { state: "charging" }, { state: "refunding" }]);

  await startProcess(t);
  await assertEnded(3);
});

test("jobs that run for one order at once take one item", async (t) => {
  const { place } = await startOrders(t);
  const charging = deferred();
  let attempts = 0;
  atStep = (step) => {
    if (step !== "before charge ada") return;
    if (++attempts === 2) charging.resolve();
    return charging.promise;
  };
  await place("ada", "tea");
  await database.query("INSERT INTO pgboss.job (name, data) SELECT name, data FROM pgboss.job WHERE name = 'finish'");
  const completed = "SELECT 1 FROM pgboss.job WHERE name = 'finish' AND state = 'completed'";
  await until(async () => (await rowsOf(completed)).length === 2, polling);
  await database.query("DELETE FROM pgboss.job WHERE id = (SELECT id FROM pgboss.job WHERE name = 'finish' LIMIT 1)");
  await assertEnded(1);
});

test("on SIGTERM, a running job is finished, and the process exits", async (t) => {
  const { place, port, running } = await startOrders(t);
  const [charging, closed] = [deferred(), deferred()];
  atStep = (step) => {
    if (step !== "before charge ada") return;
    charging.resolve();
    return closed.promise;
  };
  await place("ada", "tea");
  await charging.promise;
  process.kill(Number(/Process (\d+)\n/.exec(running.output())?.[1]), "SIGTERM");
  await until(() => isRefused(Number(port)), polling);
  closed.resolve();
  assert.equal(await running.ended(), 0, running.output());
  await assertEnded(1);
});

async function isRefused(port: number): Promise<boolean> {
  const socket = connect(port, "127.0.0.1");
  try {
    await once(socket, "connect");
    return false;
  } catch {
    return true;
  } finally {
    socket.destroy();
  }
}

/** Starts the order service, without orders. A user's orders of one item have the same key within a test. */
async function startOrders(t: TestContext) {
  atStep = () => {};
  charges.length = 0;
  refunds.length = 0;
  await database.query(`DELETE FROM orders; DELETE FROM pipit_reply`);
  await database.query(`UPDATE products SET stock = ${teaInStock} WHERE name = 'tea'`);
  const { port, kill, running } = await startProcess(t);
  await database.query("DELETE FROM pgboss.job");
  const client = createClient({ target: `127.0.0.1:${port}`, retry: { maxAttempts: 1 } });
  t.after(() => client.close());
  function place(user: string, item: string, signal?: AbortSignal) {
    const options = { idempotencyKey: item, metadata: { user }, timeoutMs: patienceMs, signal };
    return client.service(Orders).place({ item }, options);
  }
  return { place, kill, port, running };
}

async function startProcess(t: TestContext) {
  const { host, user, database: name } = postgres.connection;
  const env = `DATABASE_URL="postgresql://${user}@localhost/${name}?host=${host}" PAYMENTS=127.0.0.1:${paymentsPort}`;
  const running = new Shell(t).start(`${env} "${process.execPath}" "${program}"`, folder);
  const listening = /Listening on port (\d+)\n/;
  await running.prints(listening);
  return { port: listening.exec(running.output())?.[1], kill: () => running.kill(), running };
}

/** Waits for `count` completed jobs. Asserts that there are their orders, payments, refunds and items, and no others. */
async function assertEnded(count: number): Promise<void> {
  const jobs = () => rowsOf<{ state: string }>("SELECT state FROM pgboss.job WHERE name = 'finish'");
  await until(async () => (await jobs()).filter(({ state }) => state === "completed").length >= count, polling);
  const orders = await rowsOf<{ user: string; item: string; state: string; paymentId: number }>(
    'SELECT owner AS user, item, state, payment_id AS "paymentId" FROM orders ORDER BY payment_id',
  );
  assert.deepEqual([(await jobs()).length, orders.length], [count, count]);
  for (const { item, state } of orders) assert.equal(state, endOf[item]);
  const withState = (...states: string[]) => orders.filter(({ state }) => states.includes(state));
  assert.deepEqual(
    charges,
    withState("paid", "refunded").map(({ paymentId, user, item }) => ({ paymentId, user, cents: prices[item] })),
  );
  assert.deepEqual(
    refunds,
    withState("refunded").map(({ paymentId }) => paymentId),
  );
  const stock = await rowsOf(`SELECT stock FROM products WHERE name = 'tea'`);
  assert.deepEqual(stock, [{ stock: teaInStock - withState("paid").length }]);
}

async function rowsOf<Row extends object>(sql: string): Promise<Row[]> {
  return (await database.query<Row>(sql)).rows;
}
