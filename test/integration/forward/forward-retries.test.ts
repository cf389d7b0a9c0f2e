// Which calls with one idempotency key a backend takes for the same call, behind a gateway whose schema computes a default.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { createHash, randomUUID } from "node:crypto";
import { type TestContext, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import {
  type Context,
  createClient,
  createServer,
  currentContext,
  forward,
  type Interceptor,
  memoryReplyStore,
  type RpcError,
  type Server,
  service,
  tcp,
  type Transport,
  unary,
} from "pipit";
import { http, httpHandler } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import type { ReplyStore } from "pipit/server";
import * as z from "zod";

const Order = z.object({
  id: z.uuid().default(() => randomUUID()),
  item: z.string(),
  count: z.int().optional(),
  account: z.object({ tenant: z.string().default("none") }).prefault({}),
});
type Order = z.infer<typeof Order>;
const Shop = service("test.Shop", { buy: unary(Order, z.string(), { idempotency: "once" }) });

type Served = Pick<Server, "listen" | "close">;

async function listen(t: TestContext, server: Served, transport: Transport): Promise<string> {
  t.after(() => server.close({ graceMs: 0 }));
  return `127.0.0.1:${(await server.listen({ transport })).port}`;
}

async function connect(t: TestContext, server: Served, transport: Transport = tcp()) {
  const target = await listen(t, server, transport);
  const client = createClient({ target, transport, retry: { sharedReplyStore: true } });
  t.after(() => client.close({ graceMs: 0 }));
  return client;
}
type Client = Awaited<ReturnType<typeof connect>>;

function backend(replyStore: ReplyStore = memoryReplyStore()) {
  return createServer({ replyStore }).handle(Shop, { buy: ({ id, account }) => `${account.tenant} ${id}` });
}

function gateway(toBackend: Parameters<typeof forward>[0]) {
  return createServer({ identify: () => "ada" }).handle(Shop, forward(toBackend, Shop));
}

/** A gateway whose own handler calls `before`, and then that of `forward`. */
function wrappingGateway(toBackend: Client, before: (order: Order, context: Context) => Order) {
  const { buy } = forward(toBackend, Shop);
  return createServer({ identify: () => "ada", replyStore: memoryReplyStore() }).handle(Shop, {
    buy: (order, context) => buy(before(order, context), context),
  });
}

/** Returns the reply, or the error's code. */
function buy(client: Client, order: z.input<typeof Order>, metadata: Record<string, string> = {}): Promise<string> {
  return client
    .service(Shop)
    .buy(order, { idempotencyKey: "cart-1", metadata })
    .catch(({ code }: RpcError) => code);
}

/** Reads the current call, as a logger does. */
const pass: Interceptor = (request, next) => (assert.ok(currentContext()), next({ ...request }));

for (const [name, start] of Object.entries<(t: TestContext) => Promise<Served>>({
  "a gateway": async (t) => gateway(await connect(t, backend())),
  "a gateway to HTTP": async (t) => gateway(await connect(t, backend(), http())),
  "a gateway with a fetch client": async (t) => {
    const url = `http://${await listen(t, backend(), http())}`;
    return gateway(createFetchClient(Shop, { url, retry: { sharedReplyStore: true } }));
  },
  "two gateways": async (t) => gateway(await connect(t, gateway(await connect(t, backend())))),
  "interceptors that change nothing": async (t) => gateway((await connect(t, backend())).use(pass)).use(pass),
  "a handler that copies the request": async (t) =>
    wrappingGateway(await connect(t, backend()), (order) => ({ ...order })),
})) {
  test(`a retry gets its stored reply, and another request is refused [${name}]`, async (t) => {
    const client = await connect(t, await start(t));
    const first = await buy(client, { item: "tea", count: 1 });
    assert.match(first, /^none /);
    assert.equal(await buy(client, { item: "tea", count: 1 }), first);
    assert.equal(await buy(client, { count: 1, item: "tea" }), first);
    assert.equal(await buy(client, { item: "tea", count: 2 }), "invalid_argument");
  });
}

const tenantOfCall = (): string => (currentContext() as Context).metadata.text("x-tenant") ?? assert.fail();
const setTenant = (order: Order): Order => ((order.account.tenant = tenantOfCall()), order);
const changeInPlace: Interceptor = (request, next) => {
  if (!request.streaming) setTenant(request.message as Order);
  return next(request);
};
const changeCopy: Interceptor = (request, next) =>
  next(request.streaming ? request : { ...request, message: setTenant(structuredClone(request.message) as Order) });

for (const [name, start] of Object.entries<(toBackend: Client, t: TestContext) => Served | Promise<Served>>({
  "an interceptor, in place": (toBackend) => gateway(toBackend).use(changeInPlace),
  "an interceptor, in a copy": (toBackend) => gateway(toBackend).use(changeCopy),
  "a handler": (toBackend) => wrappingGateway(toBackend, setTenant),
  "a client's interceptor, in place": (toBackend) => gateway(toBackend.use(changeInPlace)),
  "a client's interceptor, in a copy": (toBackend) => gateway(toBackend.use(pass).use(changeCopy)),
  "the first of two gateways": async (toBackend, t) => gateway(await connect(t, gateway(toBackend))).use(changeCopy),
  "the second of two gateways, which passes all metadata": async (toBackend, t) => {
    const options = { metadata: ({ metadata }: Pick<Context, "metadata">) => metadata };
    const second = createServer({ callerKey: () => "" }).handle(Shop, forward(toBackend, Shop, options));
    const toSecond = await connect(t, second.use(changeCopy));
    return createServer({ identify: () => "ada" }).handle(Shop, forward(toSecond, Shop, options));
  },
})) {
  test(`a second tenant does not get the first one's reply, if the tenant is set by ${name}`, async (t) => {
    const client = await connect(t, await start(await connect(t, backend()), t));
    const order = { id: randomUUID(), item: "tea" };
    assert.equal(await buy(client, order, { "x-tenant": "acme" }), `acme ${order.id}`);
    assert.equal(await buy(client, order, { "x-tenant": "globex" }), "invalid_argument");
    assert.equal(await buy(client, order, { "x-tenant": "acme" }), `acme ${order.id}`);
  });
}

const Account = z.object({ tenant: z.string().default("none") }).prefault({});
for (const [name, account] of Object.entries({
  "a default": z.object({ tenant: z.string().default(tenantOfCall) }).prefault({}),
  "a transform": Account.transform(() => ({ tenant: tenantOfCall() })),
  "an async transform": Account.transform(async () => (await setImmediate(), { tenant: tenantOfCall() })),
})) {
  test(`a second tenant does not get the first one's reply, if the tenant is set by ${name} of the schema`, async (t) => {
    const Exposed = service(Shop.name, { buy: unary(Order.extend({ account }), z.string(), { idempotency: "once" }) });
    const forwarders = forward(await connect(t, backend()), Exposed);
    const client = await connect(t, createServer({ identify: () => "ada" }).handle(Exposed, forwarders));
    const order = { id: randomUUID(), item: "tea" };
    assert.equal(await buy(client, order, { "x-tenant": "acme" }), `acme ${order.id}`);
    assert.equal(await buy(client, order, { "x-tenant": "globex" }), "invalid_argument");
    assert.equal(await buy(client, order, { "x-tenant": "acme" }), `acme ${order.id}`);
  });
}

test("a second tenant does not get the first one's reply, if a mounted schema reads the application's store", async (t) => {
  const tenants = new AsyncLocalStorage<string>();
  const account = z.object({ tenant: z.string().default(() => tenants.getStore() ?? assert.fail()) }).prefault({});
  const Exposed = service(Shop.name, { buy: unary(Order.extend({ account }), z.string(), { idempotency: "once" }) });
  const forwarders = forward(await connect(t, backend()), Exposed);
  await using server = createServer({ identify: () => "ada" }).handle(Exposed, forwarders);
  const rpc = httpHandler(server);
  const order = { id: randomUUID(), item: "tea" };
  function buyFor(tenant: string): Promise<string> {
    const shop = createFetchClient(Shop, {
      url: "http://localhost",
      fetch: (url, init) => tenants.run(tenant, () => rpc.fetch(new Request(url, init))),
    });
    return shop.buy(order, { idempotencyKey: "cart-1" }).catch(({ code }: RpcError) => code);
  }
  assert.equal(await buyFor("acme"), `acme ${order.id}`);
  assert.equal(await buyFor("globex"), "invalid_argument");
  assert.equal(await buyFor("acme"), `acme ${order.id}`);
});

test("a caller's own digest does not match a call that came without one", async (t) => {
  const store = memoryReplyStore();
  const stored: (string | undefined)[] = [];
  const client = await connect(
    t,
    backend({ claim: (request) => (stored.push(request.requestDigest, request.valueDigest), store.claim(request)) }),
  );
  await buy(client, { item: "tea" });
  const tag = createHash("sha256").update("cart-1").digest("hex").slice(0, 16);
  for (const digest of stored.splice(0))
    assert.equal(await buy(client, { item: "rum" }, { "origin-digest": tag + digest }), "invalid_argument");
});

test("a digest that a handler copies to a call with another key has no effect", async (t) => {
  const inner = await connect(t, backend());
  const relay = createServer({ replyStore: memoryReplyStore() }).handle(Shop, {
    async buy(_, { metadata }) {
      const copied = { "origin-digest": metadata.text("origin-digest") ?? assert.fail() };
      await buy(inner, { item: "tea" }, copied);
      return buy(inner, { item: "rum" }, copied);
    },
  });
  assert.equal(await buy(await connect(t, gateway(await connect(t, relay))), { item: "tea" }), "invalid_argument");
});

test("a retry finds its reply if only one of the attempts came with a digest", async (t) => {
  for (const dropped of [
    [true, false],
    [false, true],
  ]) {
    const toBackend = (await connect(t, backend())).use((request, next) => {
      if (dropped.shift() === true) request.metadata.delete("origin-digest");
      return next(request);
    });
    const client = await connect(t, gateway(toBackend));
    const order = { id: randomUUID(), item: "tea" };
    assert.deepEqual([await buy(client, order), await buy(client, order)], [`none ${order.id}`, `none ${order.id}`]);
  }
});
