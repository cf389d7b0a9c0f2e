// The manual's `stepKey` handler and `checkOut`, as printed, and its advice on audit records, on tables like Prisma's.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test, type TestContext } from "node:test";
import { compileFunction } from "node:vm";
import { transformSync } from "esbuild";
import { createTransport } from "@pipit/protocol";
import { memoryTransport } from "@pipit/simulation";
import {
  createClient,
  createServer,
  databaseReplyStore,
  isRpcError,
  memoryReplyStore,
  type Metadata,
  type Server,
  type ServerOptions,
  type Service,
  service,
  stepKey,
  string,
  struct,
  u32,
  unary,
} from "pipit";
import { codeBlock } from "../../../tooling/manual.ts";
import { memoryDatabase } from "../../../packages/conformance/test/support/memory-database.ts";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";

const errors = { unsupported: struct({ reason: string }) };
const Country = struct({ country: string });
const Billing = service("shop.Billing", {
  createCustomer: unary(Country, struct({ customerId: u32 }), { idempotency: "once", errors }),
});
const Accounts = service("shop.Accounts", {
  open: unary(Country, struct({ accountId: u32, customerId: u32 }), { idempotency: "once", errors }),
});
const Shop = service("shop.Shop", { buy: unary(string, u32, { idempotency: "once" }) });

interface Table {
  create(row: { data: object }): Promise<{ id: number }>;
}

/** A database that outlasts its servers. */
class Database {
  readonly tables = { account: [] as object[], order: [] as object[], audit: [] as object[] };
  /** Fails the next commit of a transaction in which a handler has written. */
  losesNextCommit = false;
  readonly #replies = memoryDatabase();
  #lastId = 0;

  newStore() {
    return databaseReplyStore({
      ...this.#replies,
      transaction: async (run, timeoutMs) => {
        const inserts: (() => unknown)[] = [];
        const result = await this.#replies.transaction(async (tx) => {
          for (const [name, rows] of Object.entries(this.tables)) {
            const create = async ({ data }: { data: object }) => {
              const row = { id: ++this.#lastId, ...data };
              inserts.push(() => rows.push(row));
              return row;
            };
            Object.assign(tx as object, { [name]: { create } });
          }
          // The recipe for `stepKey` inserts its account with `pg`.
          const query = async (_sql: string, [user, customerId]: unknown[]) => ({
            rows: [await (tx as { account: Table }).account.create({ data: { user, customerId } })],
          });
          Object.assign(tx as object, { query });
          const ran = await run(tx);
          if (inserts.length === 0 || !this.losesNextCommit) return ran;
          this.losesNextCommit = false;
          throw new Error("Connection lost");
        }, timeoutMs);
        for (const insert of inserts) insert();
        return result;
      },
    });
  }
}

/** Runs a block with `names` in its scope and as the exports of every module. Returns the server that it creates. */
function run(block: string, names: object): Server {
  const servers: Server[] = [];
  function createQuietServer(options: ServerOptions): Server {
    servers.push(createServer({ ...options, onError() {} }));
    return servers[0]!;
  }
  const exported = { ...names, isRpcError, stepKey, createServer: createQuietServer };
  const { code } = transformSync(block, { loader: "ts", format: "cjs" });
  compileFunction(code, ["require", ...Object.keys(names)])(() => exported, ...Object.values(names));
  return servers[0]!;
}

async function connect<S extends Service>(t: TestContext, server: Server, contract: S) {
  const transport = createTransport(memoryTransport());
  const { host, port } = await server.listen({ transport });
  const client = createClient({ target: `${host}:${port}`, transport, retry: { maxAttempts: 1 } });
  t.after(() => Promise.all([client.close(), server.close()]));
  return client.service(contract);
}

async function setUpAccounts(t: TestContext) {
  const database = new Database();
  const state = { customers: 0, calls: 0, beforeReply: async (_signal: AbortSignal): Promise<unknown> => undefined };
  const billingServer = createServer({ replyStore: memoryReplyStore() }).handle(Billing, {
    async createCustomer({ country }, context) {
      if (country === "Atlantis") throw context.error("unsupported", { reason: "sunk" });
      const customerId = ++state.customers;
      await state.beforeReply(context.signal);
      return { customerId };
    },
  });
  billingServer.use((request, next) => {
    state.calls++;
    return next(request);
  });
  const billing = await connect(t, billingServer, Billing);
  const identify = ({ metadata }: { metadata: Metadata }) => metadata.text("user");

  /** Starts another server on the same database, as after a restart. */
  async function start() {
    const names = { store: database.newStore(), identify, billing, Accounts, Billing };
    const server = run(codeBlock("docs/once-across-services.md", "stepKey(context"), names);
    const accounts = await connect(t, server, Accounts);
    return (user: string, country = "Wales", signal?: AbortSignal) =>
      accounts.open({ country }, { idempotencyKey: "form-1", metadata: { user }, signal });
  }
  return { database, state, start };
}

test("stepKey: two users with one key get a customer each, and a second click gets none", async (t) => {
  const { database, state, start } = await setUpAccounts(t);
  const open = await start();
  const [ada, bob] = [await open("ada"), await open("bob")];
  assert.deepEqual([await open("ada"), state.customers], [ada, 2]);
  assert.deepEqual(database.tables.account, [
    { id: ada.accountId, user: "ada", customerId: 1 },
    { id: bob.accountId, user: "bob", customerId: 2 },
  ]);
});

test("stepKey: after a lost commit, a retry on a restarted server gets the first customer", async (t) => {
  const { database, state, start } = await setUpAccounts(t);
  database.losesNextCommit = true;
  const open = await start();
  assert.equal((await failure(open("ada"))).code, "unavailable");
  assert.deepEqual([database.tables.account, state.customers], [[], 1]);
  const openAfterRestart = await start();
  const { accountId } = await openAfterRestart("ada");
  assert.deepEqual([database.tables.account, state.customers], [[{ id: accountId, user: "ada", customerId: 1 }], 1]);
});

test("stepKey: a call that is cancelled during its step frees its key, and its retry gets the first customer", async (t) => {
  const { database, state, start } = await setUpAccounts(t);
  const open = await start();
  const caller = new AbortController();
  state.beforeReply = (signal) => {
    const cancelled = once(signal, "abort");
    caller.abort();
    return cancelled;
  };
  assert.equal((await failure(open("ada", "Wales", caller.signal))).code, "cancelled");
  const { accountId } = await open("ada");
  assert.deepEqual(database.tables.account, [{ id: accountId, user: "ada", customerId: 1 }]);
  assert.deepEqual([state.calls, state.customers], [2, 1]);
});

test("stepKey: the step's declared error is stored, so its duplicate does not reach the other service", async (t) => {
  const { database, state, start } = await setUpAccounts(t);
  for (const open of [await start(), await start()]) {
    await assert.rejects(open("ada", "Atlantis"), { error: "unsupported", data: { reason: "sunk" } });
  }
  assert.deepEqual([database.tables.account, state.calls], [[], 1]);
});

test("an order has one audit record after a lost commit, a retry and a duplicate, which an interceptor sees", async (t) => {
  const database = new Database();
  const logged: string[] = [];
  const store = database.newStore();
  const server = createServer({ replyStore: store, callerKey: () => "", onError() {} }).handle(Shop, {
    async buy(item, context) {
      const tx = store.transactionOf(context) as unknown as Record<"order" | "audit", Table>;
      const order = await tx.order.create({ data: { item } });
      await tx.audit.create({ data: { action: "buy", orderId: order.id } });
      return order.id;
    },
  });
  server.use((request, next) => {
    if (request.replay) logged.push(`duplicate: ${request.method.name}`);
    return next(request);
  });
  const shop = await connect(t, server, Shop);
  const buy = () => shop.buy("tea", { idempotencyKey: "cart-7" });

  database.losesNextCommit = true;
  assert.equal((await failure(buy())).code, "unavailable");
  const orderId = await buy();
  assert.deepEqual(logged, []);
  assert.equal(await buy(), orderId);
  assert.deepEqual(logged, ["duplicate: buy"]);
  assert.deepEqual(database.tables.order, [{ id: orderId, item: "tea" }]);
  assert.deepEqual(database.tables.audit, [{ id: orderId + 1, action: "buy", orderId }]);
});

const Checkout = service("shop.Checkout", {
  buy: unary(struct({ item: string }), u32, { idempotency: "once", errors: { soldOut: struct({}) } }),
});

/** Returns a function that runs the guide's `checkOut` for one cart, and the keys that it has saved. */
async function setUpCheckout(t: TestContext, options: ServerOptions, afterOrder = (): void => {}) {
  const inventory = { stock: 0, orders: 0 };
  const server = createServer({ replyStore: memoryReplyStore(), ...options, onError() {} }).handle(Checkout, {
    buy(_, context) {
      if (inventory.stock === 0) throw context.error("soldOut", {});
      inventory.orders++;
      afterOrder();
      return inventory.orders;
    },
  });
  const savedKeys: string[] = [];
  const cart = { item: "tea", key: "first" };
  const names = { shop: await connect(t, server, Checkout), saveCart: () => savedKeys.push(cart.key), isRpcError };
  const { code } = transformSync(codeBlock("docs/exactly-once.md", "function checkOut"), { loader: "ts" });
  const checkOut = compileFunction(`${code}; return checkOut`, Object.keys(names))(...Object.values(names)) as (
    cart: object,
  ) => Promise<number>;
  return { inventory, savedKeys, click: () => checkOut(cart) };
}

test("checkOut: a sold-out item is bought once when it is back, also with double clicks", async (t) => {
  for (const options of [{}, { replyStore: new Database().newStore() }]) {
    const { inventory, savedKeys, click } = await setUpCheckout(t, options);
    const errors = await Promise.all([failure(click()), failure(click())]);
    assert.deepEqual([...errors.map(({ error }) => error), savedKeys.length], ["soldOut", "soldOut", 1]);
    inventory.stock = 100;
    assert.deepEqual([...(await Promise.all([click(), click()])), await click(), inventory.orders], [1, 1, 1, 1]);
  }
});

test("checkOut: the key stays after a stored internal error, whose order exists", async (t) => {
  const { inventory, savedKeys, click } = await setUpCheckout(t, {}, () => assert.fail("A bug after the write"));
  inventory.stock = 100;
  for (let i = 0; i < 3; i++) assert.equal((await failure(click())).code, "internal");
  assert.deepEqual([savedKeys, inventory.orders], [[], 1]);
});
