/* Which attempts share an idempotency key. guarantees/5-once.ts tests the plain retry over every protocol. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import {
  callLog,
  type ClientOptions,
  createClient,
  type Interceptor,
  service,
  string,
  struct,
  u32,
  unary,
} from "pipit";
import { createQueries } from "pipit/client/query";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { outcome } from "../../../packages/conformance/test/support/outcome.ts";

const Shop = service("test.Shop", {
  buy: unary(string, string, { idempotency: "once" }),
  restock: unary(struct({ count: u32 }), string, { idempotency: "once" }),
});

const answers = {
  answered: { status: 409, code: "aborted", handled: "yes" },
  failed: { status: 503, code: "unavailable", handled: "yes" },
  "failed at a gateway": { status: 503, code: "unavailable", handled: "maybe" },
  refused: { status: 429, code: "resource_exhausted", handled: "no" },
};

/** A client whose attempts fail as `fates` says, and are answered after that. */
async function failingShop(
  t: TestContext,
  fates: readonly ("lost" | keyof typeof answers)[],
  interceptor?: Interceptor,
  options?: Partial<ClientOptions>,
) {
  const keys: unknown[] = [];
  const server = createServer((request, response) => {
    const fate = fates[keys.push(request.headers["pipit-key"]) - 1] ?? "answered";
    if (fate === "lost") return void request.socket.destroy();
    const { status, code, handled } = answers[fate];
    response
      .writeHead(status, { "content-type": "application/json", "pipit-handled": handled })
      .end(JSON.stringify({ code, message: "busy" }));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const target = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = createClient({
    target,
    transport: http(),
    retries: false,
    retry: { sharedReplyStore: true },
    ...options,
  });
  t.after(() => client.close().then(() => server.close()));
  /** For each attempt, the index of the first attempt that had its key. */
  const firstUses = (): number[] => keys.map((key) => keys.indexOf(key));
  const shop = (interceptor === undefined ? client : client.use(interceptor)).service(Shop);
  return { shop, fetchShop: createFetchClient(Shop, { url: target }), keys, firstUses };
}

const retryOnce: Interceptor = async (request, next) => {
  await outcome(next(request));
  return next(request);
};

for (const fate of ["lost", "answered", "failed", "failed at a gateway", "refused"] as const) {
  test(`an interceptor's retry keeps the key of an attempt that was ${fate}`, async (t) => {
    const { shop, firstUses } = await failingShop(t, [fate], retryOnce);
    for (const item of ["a", "a"]) await assert.rejects(shop.buy(item), { code: "aborted" });
    assert.deepEqual(firstUses(), [0, 0, 2, 2]);
  });
}

test("an interceptor's retry keeps the key if the request or the metadata has changed", async (t) => {
  const { shop, firstUses } = await failingShop(t, ["lost"], async (request, next) => {
    await outcome(next({ ...request, streaming: false, message: "b" }));
    request.metadata.set("region", "eu");
    return next(request);
  });
  await assert.rejects(shop.buy("a"), { code: "aborted" });
  assert.deepEqual(firstUses(), [0, 0]);
});

test("a mutation keeps a key that was lost between a handler's error and a refusal", async (t) => {
  const options = { retries: true, retry: { sharedReplyStore: true, maxAttempts: 3, baseMs: 1 } };
  const { shop, firstUses } = await failingShop(t, ["failed", "lost", "refused"], retryOnce, options);
  const { mutationFn } = createQueries(Shop, shop).buy.mutationOptions();
  await outcome(Reflect.apply(mutationFn, undefined, ["a", { client: {} }]) as Promise<string>);
  assert.deepEqual(firstUses(), [0, 0, 0, 0]);
});

test("an interceptor's retry keeps a lost key if the client's own retry had no credentials", async (t) => {
  let attempts = 0;
  const metadata = (): Record<string, string> => {
    if (++attempts === 2) throw new Error("The token service is down");
    return {};
  };
  const options = { retries: true, retry: { sharedReplyStore: true, baseMs: 1 }, credentials: { metadata } };
  const { shop, firstUses } = await failingShop(t, ["lost"], retryOnce, options);
  await assert.rejects(shop.buy("a"), { code: "aborted" });
  assert.deepEqual(firstUses(), [0, 0]);
});

test("an interceptor's retry keeps the caller's own key after an answer", async (t) => {
  const { shop, keys } = await failingShop(t, [], retryOnce);
  await assert.rejects(shop.buy("a", { idempotencyKey: "own" }), { code: "aborted" });
  assert.deepEqual(keys, ["own", "own"]);
});

test("behind an interceptor, an invalid key rejects the call and does not throw", async (t) => {
  const { shop } = await failingShop(t, [], retryOnce);
  await assert.rejects(shop.buy("a", { idempotencyKey: {} as string }), /Option idempotencyKey/);
});

test("a mutation keeps the key that its options inherit", async (t) => {
  const { shop, keys } = await failingShop(t, []);
  const options = Object.create({ idempotencyKey: "order-1" }) as object;
  const mutate: (request: string, context: object) => unknown = createQueries(Shop, shop).buy.mutationOptions(
    options,
  ).mutationFn;
  await outcome(Promise.resolve(mutate("a", { client: {} })));
  assert.deepEqual(keys, ["order-1"]);
});

test("a mutation's retry keeps its key through callLog and the program's own wrapper", async (t) => {
  t.mock.method(console, "log", () => undefined);
  const { shop, firstUses } = await failingShop(t, ["lost", "lost", "lost", "lost"]);
  const wrapper: typeof shop = { ...shop, buy: (item, options) => shop.buy(item, options) };
  for (const client of [callLog().wrap(shop), wrapper]) {
    const { mutationFn } = createQueries(Shop, client).buy.mutationOptions();
    const context = { client: {} };
    for (let i = 0; i < 2; i++) await outcome(Reflect.apply(mutationFn, undefined, ["a", context]) as Promise<string>);
  }
  assert.deepEqual(firstUses(), [0, 0, 2, 2]);
});

test("a mutation's retry keeps its key if an interceptor changes its request", async (t) => {
  const stamps = ["a", "b", "b", undefined, "b", undefined, "c"];
  const { shop, firstUses } = await failingShop(t, Array(5).fill("lost"), async (request, next) => {
    const message = stamps.shift();
    if (message === undefined) throw new Error("No token");
    request.metadata.set("x-request-id", `${stamps.length}`);
    return next({ ...request, streaming: false, message });
  });
  const { mutationFn } = createQueries(Shop, shop).buy.mutationOptions();
  const context = { client: {} };
  while (stamps.length > 0)
    await assert.rejects(Reflect.apply(mutationFn, undefined, ["", context]) as Promise<string>);
  assert.deepEqual(firstUses(), [0, 0, 0, 0, 0]);
});

for (const client of ["shop", "fetchShop"] as const) {
  test(`a mutation's retry keeps its key if its request was changed in place [${client}]`, async (t) => {
    const failing = await failingShop(t, Array(4).fill("lost"));
    const { mutationFn } = createQueries(Shop, failing[client]).restock.mutationOptions();
    const [request, context] = [{ count: 0 }, { client: {} }];
    for (request.count of [1, 1, 2, 2])
      await outcome(Reflect.apply(mutationFn, undefined, [request, context]) as Promise<string>);
    assert.deepEqual(failing.firstUses(), [0, 0, 0, 0]);
  });
}
