// The reply store and the service binding of the manual: a Worker calls another, which has a Durable Object.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { codeBlock, exampleStore, replaced } from "../../../tooling/manual.ts";
import { type RunningWorker, startWorkers } from "./start-worker.ts";

const contract = `import { service, string, unary } from "pipit";
const Shop = service("example.Shop", {
  buy: unary(string, string, { idempotency: "once", timeoutMs: 120_000 }),
  repeat: unary(string, string, { idempotency: "once", timeoutMs: 120_000 }),
  note: unary(string, string, { timeoutMs: 120_000 }),
  late: unary(string, string, { timeoutMs: 120_000 }),
  sql: unary(string, string, { timeoutMs: 120_000 }),
  buyers: unary(string, string, { timeoutMs: 120_000 }),
});`;

const shop = `${contract}
${exampleStore("durable-store.ts")}
import { createServer, RpcError } from "pipit";
import { httpHandler } from "pipit/http";

export class ShopObject {
  constructor(ctx) {
    ctx.storage.sql.exec("CREATE TABLE IF NOT EXISTS orders (item, user)");
    const store = durableStore(ctx.storage);
    const insert = (tx, item, user) => tx.exec("INSERT INTO orders VALUES (?, ?)", item, user);
    // workerd delays new requests during a transaction, but not a call that waits for a promise.
    const [waiting, woken] = [Promise.withResolvers(), Promise.withResolvers()];
    const server = createServer({ replyStore: store, identify, onError() {} });
    async function identify({ metadata }) {
      if (metadata.text("user") === "waker") await waiting.promise;
      if (metadata.text("user") === "sleeper") await (waiting.resolve(), woken.promise);
      return metadata.text("user");
    }
    let kept;
    server.handle(Shop, {
      async buy(item, context) {
        kept = store.transactionOf(context);
        insert(kept, item, context.user);
        woken.resolve();
        await scheduler.wait(context.metadata.text("ending") === "cancel" ? 2000 : 20);
        if (item === "bug") throw new Error("A bug");
        if (item === "gone") throw new RpcError("not_found", crypto.randomUUID().slice(0, 8));
        if (context.metadata.text("ending") === "crash") ctx.abort();
        return crypto.randomUUID().slice(0, 8);
      },
      repeat: (encoded) => decodeURIComponent(encoded).repeat(40),
      note: (item, { user }) => store.transaction(async (tx) => (insert(tx, item, user), item)),
      late(item, { user }) {
        try {
          return (insert(kept, item, user), "written");
        } catch (error) {
          return error.message;
        }
      },
      sql: (statement) => store.transaction(async (tx) => [...tx.exec(statement).raw()].join()),
      buyers: (item) =>
        store.transaction(async (tx) => [...tx.exec("SELECT user FROM orders WHERE item = ? ORDER BY 1", item).raw()].join()),
    });
    this.rpc = httpHandler(server);
  }
  fetch(request) {
    return this.rpc.fetch(request);
  }
}
export default { fetch: (request, env) => env.OBJECTS.getByName("shop").fetch(request) };`;

const printedClient = codeBlock("docs/frameworks.md", "env.SHOP.fetch(url, init)");
const caller = (client: string): string => `${contract}
import { createFetchClient } from "pipit/http/client";

export default {
  async fetch(request, env) {
    ${client}
    const { method, item, user, ending } = await request.json();
    const metadata = { user, ending };
    const controller = new AbortController();
    const idempotencyKey = method === "buy" || method === "repeat" ? item : undefined;
    const call = shop[method](item, { metadata, idempotencyKey, signal: controller.signal });
    if (ending === "cancel") await scheduler.wait(100).then(() => controller.abort());
    return new Response(await call.catch((error) => error.code + ": " + (error.serverMessage ?? error.cause)));
  },
};`;

const storage = mkdtempSync(join(tmpdir(), "pipit-durable-"));
after(() => rmSync(storage, { recursive: true }));

function start(client = printedClient): Promise<RunningWorker> {
  const conditions = /=(.+)/.exec(codeBlock("docs/bundles.md", "WRANGLER_BUILD_CONDITIONS"))?.[1]?.split(",");
  const workers = [
    { name: "caller", source: caller(client), serviceBindings: { SHOP: "shop" } },
    { name: "shop", source: shop, durableObjects: { OBJECTS: { className: "ShopObject", useSQLite: true } } },
  ];
  return startWorkers(workers, conditions, storage);
}

/** Returns the reply, or the error's code and text. The item is also the idempotency key of a `once` method. */
async function call(
  { url }: RunningWorker,
  method: string,
  item: string,
  user = "ada",
  ending = "reply",
): Promise<string> {
  const body = JSON.stringify({ method, item, user, ending });
  return (await fetch(url, { method: "POST", headers: { connection: "close" }, body })).text();
}

test("each user's duplicates get one order, and replies and errors outlast a restart", async () => {
  const buy = (worker: RunningWorker) =>
    Promise.all([call(worker, "buy", "tea"), call(worker, "buy", "tea", "bob"), call(worker, "buy", "gone")]);
  let replies: string[];
  {
    await using worker = await start();
    const [first, duplicates] = await Promise.all([buy(worker), buy(worker)]);
    assert.match(first.join(), /^[\da-f]{8},[\da-f]{8},not_found/);
    assert.deepEqual(duplicates, first);
    replies = first;
  }
  await using worker = await start();
  assert.deepEqual(await buy(worker), replies);
  assert.equal(await call(worker, "buyers", "tea"), "ada,bob");
  assert.equal(await call(worker, "buyers", "gone"), "");
});

test("a rollback undoes only its own call's writes", async () => {
  await using worker = await start();
  const users = ["ada", "bob", "cy", "di", "ed"];
  await Promise.all(
    users.flatMap((user) => [
      call(worker, "buy", "bug", user),
      call(worker, "buy", "jam", user),
      call(worker, "note", "pot", user),
    ]),
  );
  const buyers = await Promise.all(["bug", "jam", "pot"].map((item) => call(worker, "buyers", item)));
  assert.deepEqual(buyers, ["", users.join(), users.join()]);
});

test("a write that begins during another call's transaction outlasts its rollback", async () => {
  await using worker = await start();
  await Promise.all([call(worker, "note", "lid", "sleeper"), call(worker, "buy", "bug", "waker")]);
  assert.equal(await call(worker, "buyers", "lid"), "sleeper");
});

test("a transaction that a handler has kept refuses queries after its commit or rollback", async () => {
  await using worker = await start();
  for (const item of ["salt", "bug"]) {
    await call(worker, "buy", item);
    assert.equal(await call(worker, "late", "pepper"), "The transaction has ended");
  }
  assert.equal(await call(worker, "buyers", "pepper"), "");
});

test("a retry after a cancellation, or after the object's crash, orders once", async () => {
  await using worker = await start();
  assert.equal(await call(worker, "buyers", "slow"), "");
  assert.match(await call(worker, "buy", "slow", "ada", "cancel"), /^cancelled/);
  assert.match(await call(worker, "buy", "slow"), /^[\da-f]{8}$/);
  assert.match(await call(worker, "buy", "cup", "ada", "crash"), /^unavailable/);
  assert.match(await call(worker, "buy", "cup"), /^[\da-f]{8}$/);
  for (const item of ["slow", "cup"]) assert.equal(await call(worker, "buyers", item), "ada");
});

test("an object's first call deletes at most 10,000 expired replies, and keeps the others", async () => {
  let stored: string;
  {
    await using worker = await start();
    stored = await call(worker, "buy", "bread");
    const numbers = "WITH n(i) AS (SELECT 1 UNION SELECT i+1 FROM n LIMIT 10007)";
    assert.equal(await call(worker, "sql", `${numbers} INSERT INTO reply (id, expires) SELECT i, 0 FROM n`), "");
  }
  for (const left of ["7", "0"]) {
    await using worker = await start();
    assert.equal(await call(worker, "buy", "bread"), stored);
    assert.equal(await call(worker, "sql", "SELECT count(*) FROM reply WHERE expires = 0"), left);
  }
});

test("a binding's fetch fails unless it is wrapped", async () => {
  await using worker = await start(replaced(printedClient, /fetch: .*/, "fetch: env.SHOP.fetch"));
  assert.match(await call(worker, "buyers", "tea"), /Illegal invocation/);
});

test("long and non-ASCII text is stored and replayed", async () => {
  await using worker = await start();
  for (const encoded of ["a", "é", "茶"].map(encodeURIComponent)) {
    const text = decodeURIComponent(encoded).repeat(40);
    assert.deepEqual([await call(worker, "repeat", encoded), await call(worker, "repeat", encoded)], [text, text]);
  }
});
