// The subscription of docs/subscriptions.md that misses no event, as printed, with its own timers.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { type AddressInfo, connect as dial, createServer as createRelay, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "pg";
import { createServer, resumeStream, type RpcError, serverStream, service, string, struct, u32 } from "pipit";
import { importCode } from "../../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../../tooling/manual.ts";
import { root } from "../../../tooling/repository.ts";
import { until } from "../../../tooling/until.ts";
import { connect, listen, type Untyped } from "../../recipes/support.ts";
import { startDatabase } from "./database.ts";

const Shop = service("test.Shop", {
  watch: serverStream(struct({ after: u32 }), struct({ id: u32, item: string }), { subscription: true }),
});
const schema = codeBlock("docs/subscriptions.md", "CREATE TRIGGER");
const database = await startDatabase();
after(() => database.stop());
const librariesFolder = mkdtempSync(join(tmpdir(), "pipit-feed-"));
symlinkSync(join(root, "node_modules"), join(librariesFolder, "node_modules"));
after(() => rmSync(librariesFolder, { recursive: true }));

async function query(sql: string): Promise<Untyped[]> {
  const client = new Client(database.connection);
  await client.connect();
  try {
    return (await client.query(sql)).rows;
  } finally {
    await client.end();
  }
}

function insert(user: string, count = 1, item = "tea"): string {
  return `INSERT INTO orders (user_id, item) SELECT '${user}', '${item}' FROM generate_series(1, ${count})`;
}

async function createTable(sql = schema): Promise<void> {
  await query(`DROP SCHEMA public CASCADE; CREATE SCHEMA public; ${sql}`);
}

/** Relays a server's connections to the database, so that a test can count its queries and break its `LISTEN`. */
async function startRelay() {
  const seen = { queries: 0, listeners: [] as { cut(): void; silence(): void }[] };
  const sockets: Socket[] = [];
  const relay = createRelay((down) => {
    const up = dial(join(database.connection.host, ".s.PGSQL.5432"));
    const cut = (): void => [down, up].forEach((socket) => socket.destroy());
    for (const socket of [down, up]) sockets.push(socket.on("error", cut).on("close", cut));
    down.pipe(up).pipe(down);
    down.on("data", (bytes: Buffer) => {
      if (bytes.includes("FROM orders")) seen.queries++;
      if (bytes.includes("LISTEN")) up.once("data", () => seen.listeners.push({ cut, silence: () => up.unpipe(down) }));
    });
  });
  await once(relay.listen(0, "127.0.0.1"), "listening");
  const url = `postgres://shop@127.0.0.1:${(relay.address() as AddressInfo).port}/postgres`;
  return { seen, url, sockets, relay };
}

async function startShop(t: TestContext, port?: number) {
  const { seen, url, sockets, relay } = await startRelay();
  const errors: Error[] = [];
  const report = (error: unknown): void => void errors.push(error as Error);
  const { watch, listenForOrders, news } = await importCode<Untyped>(codeBlock("docs/subscriptions.md", "// feed.ts"), {
    given: { process: { env: { DATABASE_URL: url } }, console: { error: report } },
    exports: ["news"],
    libraries: librariesFolder,
  });
  const server = createServer({ identify: ({ metadata }) => ({ id: metadata.text("user") ?? "" }), onError: report });
  const target = await listen(t, server.handle(Shop, { watch }), port);
  const controller = new AbortController();
  const listening = listenForOrders(controller.signal);
  async function stop(): Promise<void> {
    await server.close({ graceMs: 3_600_000 });
    controller.abort();
    await listening;
    relay.close();
    await until(() => sockets.every(({ destroyed }) => destroyed));
  }
  t.after(stop);
  await until(() => seen.listeners.length === 1);
  return { seen, errors, news, server, target, stop };
}

/** Reads a user's feed in the background. */
function subscribe(t: TestContext, target: string, user: string) {
  const controller = new AbortController();
  const feed = { ids: [] as number[], restarts: [] as RpcError[], cancel: () => controller.abort() };
  const orders = resumeStream(connect(t, target).service(Shop).watch, (last) => ({ after: last?.id ?? 0 }), {
    metadata: { user },
    signal: controller.signal,
    backoff: { baseMs: 200 },
    onRestart: (error) => void feed.restarts.push(error),
  });
  t.after(feed.cancel);
  async function read(): Promise<void> {
    for await (const { id } of orders) feed.ids.push(id);
  }
  // The loop throws when the test ends. An earlier error shows as missing rows.
  read().catch(() => {});
  return feed;
}

/** Waits until a feed has as many rows as its user has in the table, and compares them. */
async function assertComplete(feed: { ids: number[] }, user: string): Promise<void> {
  const rows = await query(`SELECT id FROM orders WHERE user_id = '${user}' ORDER BY id`);
  await until(() => feed.ids.length >= rows.length, { timeoutMs: 60_000 });
  assert.deepEqual(
    feed.ids,
    rows.map(({ id }) => id),
  );
}

test("two users get only their own rows, old and new, and only a user's new row causes a query", async (t) => {
  await createTable();
  await query(`${insert("ada", 250)}; ${insert("error")}`);
  const { seen, errors, target } = await startShop(t);
  // An EventEmitter throws for the event "error" if nobody listens to it.
  await query(insert("error"));
  const [ada, other] = [subscribe(t, target, "ada"), subscribe(t, target, "error")];
  await Promise.all([assertComplete(ada, "ada"), assertComplete(other, "error")]);
  await query(`BEGIN; ${insert("ada")}; ROLLBACK; ${insert("error")}`);
  await assertComplete(other, "error");
  const before = seen.queries;
  await sleep(6000); // longer than the recipe's only timer
  await query(insert("ada"));
  await assertComplete(ada, "ada");
  assert.deepEqual([seen.queries - before, errors], [1, []]);
});

test("a cancellation ends a waiting handler, and leaves no listener", async (t) => {
  await createTable();
  await query(insert("ada"));
  const { server, news, errors, target } = await startShop(t);
  const [first, second] = [subscribe(t, target, "ada"), subscribe(t, target, "ada")];
  await Promise.all([assertComplete(first, "ada"), assertComplete(second, "ada")]);
  first.cancel();
  await until(() => server.stats().inFlight === 1);
  await query(insert("ada"));
  await assertComplete(second, "ada");
  second.cancel();
  await until(() => server.stats().inFlight === 0 && news.eventNames().length === 0);
  assert.deepEqual(errors, []);
});

test("a reader that stops pauses its queries, and no other reader", async (t) => {
  await createTable();
  await query(insert("ada", 30_000, "x".repeat(1000)));
  const { seen, target } = await startShop(t);
  const { watch } = connect(t, target).service(Shop, { metadata: { user: "ada" } });
  const stopped = watch({ after: 0 })[Symbol.asyncIterator]();
  await stopped.next();
  for await (const { id } of watch({ after: 0 })) if (id === 5000) break;
  // The table has 300 pages. The second reader took 50, and flow control lets each stream run ahead a little.
  assert.ok(seen.queries < 200, `${seen.queries} queries`);
  await stopped.return?.();
});

for (const hasLock of [true, false]) {
  const name = hasLock ? "a later writer waits, so that no row is lost" : "a row that commits late is lost";
  test(`${hasLock ? "with" : "without"} the lock, ${name}`, async (t) => {
    await createTable(hasLock ? schema : replaced(schema, /PERFORM pg_advisory.*/, ""));
    const ada = subscribe(t, (await startShop(t)).target, "ada");
    const slow = new Client(database.connection);
    await slow.connect();
    t.after(() => slow.end());
    await slow.query(`BEGIN; ${insert("ada")}`);
    const fast = query(insert("ada"));
    await until(async () => ada.ids.length > 0 || (await query("SELECT FROM pg_locks WHERE NOT granted")).length > 0);
    await slow.query("COMMIT");
    await fast;
    await query(insert("ada"));
    await until(() => ada.ids.includes(3));
    assert.deepEqual(ada.ids, hasLock ? [1, 2, 3] : [2, 3]);
  });
}

for (const fault of ["cut", "silence"] as const) {
  test(`a row that is written while the LISTEN connection is lost arrives without a later one: ${fault}`, async (t) => {
    await createTable();
    await query(insert("ada"));
    const { seen, errors, target } = await startShop(t);
    const ada = subscribe(t, target, "ada");
    await assertComplete(ada, "ada");
    seen.listeners[0]?.[fault]();
    await query(insert("ada"));
    await assertComplete(ada, "ada");
    await query(insert("ada"));
    await assertComplete(ada, "ada");
    assert.deepEqual([seen.listeners.length, ada.restarts, errors.length > 0], [2, [], true]);
  });
}

test("a restart of the server loses and repeats no row", async (t) => {
  await createTable();
  await query(insert("ada", 150));
  const old = await startShop(t);
  const ada = subscribe(t, old.target, "ada");
  await assertComplete(ada, "ada");
  await old.stop();
  await query(insert("ada", 150));
  await startShop(t, Number(old.target.split(":")[1]));
  await assertComplete(ada, "ada");
  await query(insert("ada"));
  await assertComplete(ada, "ada");
  assert.deepEqual(old.errors, []);
});

test("a crash of the database loses and repeats no row, also for a subscriber whose first query fails", async (t) => {
  await createTable();
  await query(`${insert("ada")}; ${insert("bob")}`);
  const { target } = await startShop(t);
  const ada = subscribe(t, target, "ada");
  await assertComplete(ada, "ada");
  let bob = ada;
  await database.restart(async () => {
    bob = subscribe(t, target, "bob");
    await until(() => bob.restarts.length > 0);
  });
  await query(`${insert("ada")}; ${insert("bob")}`);
  await Promise.all([assertComplete(ada, "ada"), assertComplete(bob, "bob")]);
  assert.equal(bob.restarts[0]?.code, "internal");
  assert.match(bob.restarts[0]?.serverMessage ?? "", /^The handler failed, error id \w+$/);
});
