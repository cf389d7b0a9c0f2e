import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { after, test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Pool, type PoolClient, type PoolConfig } from "pg";
import { createClient, createServer, isRpcError, RpcError, type Server } from "pipit";
import { postgresReplyStore, transactionGuard } from "pipit/server/postgres";
import { until } from "../../../tooling/until.ts";
import { deferred } from "../../../packages/conformance/test/support/outcome.ts";
import { startDatabase } from "./database.ts";
import { Shop } from "./shop.ts";

/* Servers that keep the replies of `once` calls in one real PostgreSQL, and handlers that do what handlers do. */

const database = await startDatabase();
const owner = new Pool({ ...database.connection, max: 2 });
const manual = readFileSync(new URL("../../../docs/reply-stores.md", import.meta.url), "utf8");
const [, createTable] = /```sql\n-- PostgreSQL\n(.*?)```/s.exec(manual) ?? [];
await owner.query(`${createTable}; CREATE TABLE paid (item text); CREATE TABLE stock (left_over int); INSERT INTO stock VALUES (9);
  CREATE ROLE seller LOGIN; GRANT SELECT, INSERT, UPDATE, DELETE ON pipit_reply, paid, stock TO seller`);

let runs = 0;
/** What the handler does after it has written. */
let then = async (_database: PoolClient, _signal: AbortSignal): Promise<unknown> => undefined;
/** What the servers' logs have. */
const logged: string[] = [];
const pools: Pool[] = [];

function openShop(id: string, options: PoolConfig = {}): Server {
  const pool = new Pool({ ...database.connection, user: "seller", ...options });
  pools.push(pool);
  const onError = (error: unknown) => void logged.push(String(error));
  return createServer({ id, replyStore: postgresReplyStore(pool), callerKey: () => "", onError }).handle(Shop, {
    async buy(item, context) {
      runs++;
      const inCall = context.transaction as PoolClient;
      await inCall.query("INSERT INTO paid VALUES ($1)", [item]);
      await then(inCall, context.signal);
      if (item === "cup") throw context.error("soldOut", { item });
      return `${item} from ${id}`;
    },
  });
}

const strict = { options: "-c default_transaction_isolation=serializable" };
const servers = [openShop("a", { max: 2 }), openShop("b"), openShop("c", strict), openShop("d", strict)];
const clients = await Promise.all(
  servers.map(async (server) => {
    const { host, port } = await server.listen();
    return createClient({ target: `${host}:${port}`, retry: { sharedReplyStore: true } });
  }),
);
const [atA, atB, atC, atD] = clients.map((client) => client.service(Shop));
assert.ok(atA && atB && atC && atD);
after(async () => {
  for (const client of clients) await client.close();
  for (const server of servers) await server.close();
  for (const pool of [...pools, owner]) await pool.end();
  await database.stop();
});

/** The reply, or the error's name or code and whether the handler ran. */
async function outcome(call: PromiseLike<string>): Promise<string> {
  try {
    return await call;
  } catch (error) {
    if (!isRpcError(error)) throw error;
    return error.error ?? `${error.code}, handled ${error.handled}`;
  }
}

async function paidFor(item: string): Promise<number> {
  return (await owner.query("SELECT FROM paid WHERE item = $1", [item])).rowCount ?? 0;
}

/** Lets handlers do this, and counts their runs from now on. */
function letThem(act: typeof then): void {
  then = act;
  runs = 0;
  logged.length = 0;
}

test("a call that reaches two servers runs at one of them, and both have its reply", async () => {
  const pairs = { tea: [atA, atB], "tea in serializable transactions": [atC, atD] } as const;
  for (const [item, shops] of Object.entries(pairs)) {
    letThem(() => sleep(100));
    const options = { idempotencyKey: item };
    const [first, second] = await Promise.all(shops.map((shop) => shop.buy(item, options)));
    assert.deepEqual([second, runs, await paidFor(item)], [first, 1, 1]);
    assert.equal(await outcome(shops[0].buy("pot", options)), "invalid_argument, handled maybe", "another request");
  }
});

test("an error is the reply of all sendings, and nothing that its handler wrote stays", async () => {
  letThem(async () => {});
  for (const shop of [atA, atB]) assert.equal(await outcome(shop.buy("cup", { idempotencyKey: "cup" })), "soldOut");
  assert.deepEqual([runs, await paidFor("cup")], [1, 0]);
});

test("a replay passes through interceptors, as stored and outside any transaction", async () => {
  letThem(async () => {});
  const seen: unknown[] = [];
  await using server = openShop("e");
  const pool = pools.at(-1) as Pool;
  server.use(async (request, next) => {
    const key = request.metadata.text("x-key");
    // The store's first call prunes in the background.
    await until(() => pool.totalCount - pool.idleCount < 2);
    seen.push([request.replay, pool.totalCount - pool.idleCount]);
    if (key === undefined) throw new RpcError("permission_denied", "No key");
    const reply = await next(request);
    if (key === "revoked") throw new RpcError("permission_denied", "Revoked");
    return reply.streaming ? reply : { ...reply, message: `${String(reply.message)}!` };
  });
  await using client = createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
  const buy = (item: string, key?: string): Promise<string> =>
    outcome(
      client.service(Shop).buy(item, { idempotencyKey: item, metadata: key === undefined ? {} : { "x-key": key } }),
    );
  const denied = "permission_denied, handled yes";
  const replies = [await buy("jam"), await buy("jam", "right"), await buy("jam"), await buy("jam", "right")];
  assert.deepEqual(replies, ["permission_denied, handled no", "jam from e!", denied, "jam from e!"]);
  assert.deepEqual(seen, [
    [undefined, 1],
    [undefined, 1],
    [true, 0],
    [true, 0],
  ]);
  assert.deepEqual([runs, await paidFor("jam")], [1, 1]);
  // After the handler has started, a rejection is stored, and the handler's writes are rolled back.
  assert.deepEqual([await buy("quince", "revoked"), await buy("quince", "right")], [denied, denied]);
  assert.deepEqual([runs, await paidFor("quince")], [2, 0]);
});

test("a call that loses its connection to the database has not happened, and is sent again", async () => {
  letThem(async (inCall) => {
    if (runs > 1) return;
    const { rows } = await inCall.query<{ pid: number }>("SELECT pg_backend_pid() AS pid");
    await owner.query("SELECT pg_terminate_backend($1)", [rows[0]?.pid]);
    await sleep(50);
  });
  assert.equal(await atA.buy("milk"), "milk from a");
  assert.deepEqual([runs, await paidFor("milk"), logged.length], [2, 1, 1]);
});

test("a call whose commit was done, but not answered, does not run again", async (t) => {
  const { shop, pool } = await openShopWith(t, { max: 1 });
  let losesAnswer = false;
  pool.on("connect", (connection) => {
    const query = connection.query.bind(connection) as (...query: unknown[]) => Promise<unknown>;
    const unanswered = async (...sent: unknown[]) => {
      const result = await query(...sent);
      if (sent[0] !== "COMMIT" || !losesAnswer) return result;
      losesAnswer = false;
      throw new Error("Connection terminated unexpectedly");
    };
    Object.assign(connection, { query: unanswered });
  });
  letThem(async () => (losesAnswer = true));
  assert.equal(await shop.buy("rice"), "rice from small");
  assert.deepEqual([runs, await paidFor("rice")], [1, 1]);
  assert.match(logged.join(), /terminated unexpectedly/);
});

test("an outage in a handler frees the key, and its writes are rolled back", async () => {
  letThem(async () => runs === 1 && Promise.reject(new RpcError("deadline_exceeded", "The price list is slow")));
  const buy = () => outcome(atA.buy("oat", { idempotencyKey: "oat" }));
  assert.match(await buy(), /^deadline_exceeded/);
  assert.deepEqual([await buy(), runs, await paidFor("oat")], ["oat from a", 2, 1]);
});

test("a handler has its session's lock_timeout and statement_timeout, and leaves no setting behind", async (t) => {
  const { shop, pool } = await openShopWith(t, { max: 1 });
  const settings = `SELECT current_setting('lock_timeout') AS lock, current_setting('statement_timeout') AS statement,
    (SELECT count(*)::int FROM pg_cursors WHERE is_holdable) AS cursors`;
  await pool.query("SET lock_timeout = '7s'; SET statement_timeout = '50s'");
  let seen: unknown;
  letThem(async (inCall) => (seen = (await inCall.query(settings)).rows));
  await shop.buy("clock");
  assert.deepEqual(seen, [{ lock: "7s", statement: "50s", cursors: 1 }]);
  assert.deepEqual((await pool.query(settings)).rows, [{ lock: "7s", statement: "50s", cursors: 0 }]);
});

test("calls that the database undoes for one another run again", async () => {
  letThem(async (inCall) => {
    const { rows } = await inCall.query<{ left_over: number }>("SELECT left_over FROM stock");
    await sleep(20);
    await inCall.query("UPDATE stock SET left_over = $1", [(rows[0]?.left_over ?? 0) - 1]);
  });
  assert.deepEqual(await Promise.all([atC.buy("egg"), atD.buy("egg")]), ["egg from c", "egg from d"]);
  assert.equal(runs, 3);
  assert.deepEqual((await owner.query("SELECT * FROM stock")).rows, [{ left_over: 7 }]);
});

test("a handler that goes on after an error of the database has written nothing, and says so", async () => {
  letThem(async (inCall) => {
    if (runs === 1) await inCall.query("SELECT 1 / 0").catch(() => {});
  });
  const buy = () => outcome(atA.buy("nut", { idempotencyKey: "nut" }));
  assert.deepEqual([await buy(), await paidFor("nut")], ["internal, handled yes", 0]);
  assert.match(logged.join(), /division by zero.*ON CONFLICT or a nested transaction/);
  assert.deepEqual([await buy(), await buy(), runs, await paidFor("nut")], ["nut from a", "nut from a", 2, 1]);
});

test("a handler may catch a unique violation behind a savepoint", async () => {
  await owner.query(
    "CREATE TABLE taken (id int PRIMARY KEY); INSERT INTO taken VALUES (1); GRANT INSERT ON taken TO seller",
  );
  letThem(async (inCall) => {
    await inCall.query("SAVEPOINT attempt");
    await inCall.query("INSERT INTO taken VALUES (1)").catch(() => inCall.query("ROLLBACK TO attempt"));
  });
  assert.deepEqual([await atA.buy("kale"), await paidFor("kale")], ["kale from a", 1]);
});

test("a handler may switch to a role with row-level security, which also applies to its deferred triggers", async () => {
  await owner.query(`CREATE ROLE tenant; GRANT tenant TO seller;
    CREATE TABLE note (author text); GRANT SELECT, INSERT ON note TO tenant; INSERT INTO note VALUES ('other');
    ALTER TABLE note ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON note USING (author = current_user);
    CREATE FUNCTION as_tenant() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ASSERT current_user = 'tenant'; RETURN NULL; END $$;
    CREATE CONSTRAINT TRIGGER late AFTER INSERT ON note INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION as_tenant()`);
  let visible: unknown;
  letThem(async (inCall) => {
    await inCall.query("SET LOCAL ROLE tenant; INSERT INTO note VALUES ('tenant')");
    visible = (await inCall.query("SELECT author FROM note")).rows;
  });
  for (const shop of [atA, atB]) assert.equal(await shop.buy("ink", { idempotencyKey: "ink" }), "ink from a");
  assert.deepEqual([visible, runs, await paidFor("ink")], [[{ author: "tenant" }], 1, 1]);
  assert.equal(await outcome(atA.buy("cup")), "soldOut");
});

test("a handler may name only the isolation level of the pool", async () => {
  letThem((inCall) => inCall.query("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE"));
  assert.equal(await atC.buy("pen"), "pen from c");
  assert.equal(await outcome(atA.buy("pen")), "internal, handled yes");
  assert.match(logged.join(), /SET TRANSACTION ISOLATION LEVEL must be called before any query/);
});

test("a call on a connection that no longer answers is logged, and runs on a new connection", async (t) => {
  const pool = new Pool({ ...database.connection, max: 1 });
  pools.push(pool);
  const replyStore = postgresReplyStore(pool, { timeoutMs: 1_000 });
  const server = createServer({ replyStore, onError: (error) => void logged.push(String(error)) });
  const { port } = await server.handle(Shop, { buy: (item) => item }).listen();
  const client = createClient({ target: `127.0.0.1:${port}`, retry: { sharedReplyStore: true } });
  // A stopped backend keeps its socket open and answers nothing, like a primary that has vanished.
  const [{ pid }] = (await pool.query("SELECT pg_backend_pid() AS pid")).rows as [{ pid: number }];
  process.kill(pid, "SIGSTOP");
  t.after(() => process.kill(pid, "SIGCONT") && client.close().then(() => server.close()));
  letThem(async () => {});
  assert.equal(await client.service(Shop).buy("jam", { timeoutMs: 20_000 }), "jam");
  assert.match(logged.join(), /No answer from PostgreSQL within 1000 ms/);
});

test("a handler may change the search path, and go on after its caller has left", async () => {
  const caller = new AbortController();
  letThem(async (inCall, signal) => {
    await inCall.query("SET LOCAL search_path = pg_catalog");
    const left = new Promise((resolve) => signal.addEventListener("abort", resolve));
    caller.abort();
    await left;
  });
  const idempotencyKey = "fig";
  assert.match(await outcome(atA.buy("fig", { idempotencyKey, signal: caller.signal })), /^cancelled/);
  assert.deepEqual([await atB.buy("fig", { idempotencyKey }), runs, await paidFor("fig")], ["fig from a", 1, 1]);
});

test("a handler that stops because its caller has left, or its server closes, has not happened", async () => {
  const closing = openShop("closing");
  const { port } = await closing.listen();
  const client = createClient({ target: `127.0.0.1:${port}`, retry: { sharedReplyStore: true } });
  for (const item of ["pea", "yam"]) {
    const caller = new AbortController();
    letThem(async (_inCall, signal) => {
      if (runs > 1) return;
      const left = new Promise((_resolve, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
      if (item === "pea") caller.abort();
      else void closing.close({ graceMs: 10 });
      await left;
    });
    await outcome(client.service(Shop).buy(item, { idempotencyKey: item, signal: caller.signal }));
    assert.equal(await atB.buy(item, { idempotencyKey: item }), `${item} from b`);
    assert.deepEqual([runs, await paidFor(item)], [2, 1]);
  }
  await client.close();
});

test("calls wait for connections, and give them back", async () => {
  letThem(async () => {});
  const items = Array.from({ length: 30 }, (_, index) => `bean ${index}`);
  assert.deepEqual(
    await Promise.all(items.map((item) => atA.buy(item))),
    items.map((item) => `${item} from a`),
  );
  for (const pool of pools) assert.deepEqual([pool.totalCount - pool.idleCount, pool.waitingCount], [0, 0]);
});

test("the table is made by the first of several servers, and takes any text and time", async () => {
  await owner.query("CREATE SCHEMA fresh");
  const pool = new Pool({ ...database.connection, options: "-c search_path=fresh" });
  pools.push(pool);
  const caller = Array.from({ length: 4000 }, (_, index) => (index * 7919).toString(36)).join("\0");
  const request = { caller, owner: "", method: "Shop/buy", key: "\0", requestDigest: "", remainingMs: Infinity };
  const stores = Array.from({ length: 4 }, () => postgresReplyStore(pool, { ttlMs: Infinity }));
  await Promise.all(
    stores.map(async (store, index) => {
      const claim = await store.claim({ ...request, key: `\0${index}` });
      assert.ok(claim.type === "claimed");
      await claim.commit({ type: "error", code: "not_found", message: "No \0" }, new RpcError("not_found", "No"));
      const reply = { type: "error", code: "not_found", message: "No \0", data: undefined };
      assert.deepEqual(await store.claim({ ...request, key: `\0${index}` }), { type: "replied", reply });
    }),
  );
});

test("a request matches by either digest, and the columns id and digest are what older servers expect", async () => {
  const store = postgresReplyStore(owner);
  const names = { caller: "", owner: "", method: "Shop/buy", remainingMs: 1000 };
  const claim = (key: string, requestDigest: string, valueDigest?: string) =>
    store.claim({ ...names, key, requestDigest, valueDigest });
  for (const valueDigest of ["value", undefined]) {
    const key = `stored with ${valueDigest}`;
    const first = await claim(key, "bytes", valueDigest);
    assert.ok(first.type === "claimed");
    await first.commit({ type: "reply", bytes: Uint8Array.of(1) });
    const id = createHash("sha256").update(`["","Shop/buy","${key}"]`).digest("hex");
    assert.deepEqual((await owner.query("SELECT digest FROM pipit_reply WHERE id = $1", [id])).rows, [
      { digest: "bytes" },
    ]);
    assert.equal((await claim(key, "bytes")).type, "replied");
    assert.equal((await claim(key, "bytes", "other")).type, "replied");
    assert.equal((await claim(key, "reordered", "value")).type, valueDigest === undefined ? "mismatch" : "replied");
    assert.equal((await claim(key, "other", "other")).type, "mismatch");
    assert.equal((await claim(key, "other")).type, "mismatch");
  }
});

test("what has expired is deleted", async () => {
  const store = postgresReplyStore(owner);
  const request = { caller: "", owner: "", method: "Shop/buy", key: "", requestDigest: "", remainingMs: 1000 };
  await owner.query("UPDATE pipit_reply SET expires = now()");
  const claim = await store.claim(request);
  assert.ok(claim.type === "claimed");
  await claim.release?.();
  await until(async () => (await owner.query("SELECT FROM pipit_reply")).rowCount === 0);
});

test("expired replies are deleted without reading the whole table", async () => {
  const pool = new Pool({ ...database.connection, max: 1 });
  pools.push(pool);
  await pool.query(`CREATE TEMPORARY TABLE pipit_reply (LIKE pipit_reply INCLUDING ALL);
    INSERT INTO pipit_reply SELECT i, '', '', now() + (i * 7919 % 40000 - 20000) * interval '1 h'
      FROM generate_series(1, 40000) i;
    ANALYZE pipit_reply`);
  const plans: string[] = [];
  const connection = await pool.connect();
  connection.on("notice", ({ message = "" }) => plans.push(message));
  await connection.query("LOAD 'auto_explain'; SET auto_explain.log_min_duration = 0; SET client_min_messages = log");
  connection.release();
  const request = { caller: "", owner: "", method: "Shop/buy", key: "", requestDigest: "", remainingMs: 60_000 };
  const claim = await postgresReplyStore(pool).claim(request);
  assert.ok(claim.type === "claimed");
  await claim.release?.();
  assert.match(plans.join(), /Delete on pipit_reply/);
  assert.doesNotMatch(plans.join(), /Seq Scan on pipit_reply/);
});

/** Makes the first `count` handlers wait for each other, and then do `act`. */
function letThemTogether(count: number, act: typeof then): void {
  const { promise, resolve } = deferred();
  letThem(async (...args) => {
    if (runs > count) return;
    if (runs === count) resolve();
    await promise;
    await act(...args);
  });
}

async function openShopWith(t: TestContext, options: PoolConfig) {
  const server = openShop("small", options);
  const { host, port } = await server.listen();
  const client = createClient({
    target: `${host}:${port}`,
    retry: { sharedReplyStore: true },
    defaults: { timeoutMs: 60_000 },
  });
  t.after(() => client.close().then(() => server.close()));
  return { shop: client.service(Shop), pool: pools.at(-1) as Pool };
}

test("a burst of calls whose handlers read through the store's pool succeeds", async (t) => {
  const { shop, pool } = await openShopWith(t, { max: 3 });
  letThem(async () => {
    await until(() => runs >= 2);
    await pool.query("SELECT FROM stock");
  });
  await Promise.all(Array.from({ length: 20 }, () => shop.buy("spoon")));
  assert.deepEqual([runs, await paidFor("spoon")], [20, 20]);
});

test("a burst of calls whose handlers run a guarded transaction on the store's pool succeeds", async (t) => {
  const { shop, pool } = await openShopWith(t, { max: 3 });
  const guard = transactionGuard(pool);
  letThemTogether(2, () =>
    guard(async () => {
      const connection = await pool.connect();
      for (const sql of ["BEGIN", "INSERT INTO paid VALUES ('audit')", "COMMIT"]) await connection.query(sql);
      connection.release();
    }),
  );
  await Promise.all(Array.from({ length: 6 }, () => shop.buy("fork")));
  assert.deepEqual([await paidFor("fork"), await paidFor("audit")], [6, 2]);
});

test("nested calls share the connections that their callers leave", async (t) => {
  const { shop } = await openShopWith(t, { max: 4 });
  letThemTogether(2, async () => {
    for (let i = 0; i < 3; i++) await shop.buy("saucer");
  });
  await Promise.all([shop.buy("set"), shop.buy("set")]);
  assert.deepEqual([await paidFor("set"), await paidFor("saucer")], [2, 6]);
});
