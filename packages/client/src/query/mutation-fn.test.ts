import assert from "node:assert/strict";
import { test } from "node:test";
import { type CallOptions, RpcError, service, unary } from "@pipit/core";
import { automaticKeyOf } from "@pipit/core/internal";
import { scriptedClient } from "../../test/support/scripted-client.ts";
import { createQueries } from "./create-queries.ts";

const Shop = service("test.Shop", { buy: unary<string, string>({ idempotency: "once" }) });

/** Runs one attempt of a mutation, as TanStack Query does. */
function attempt(options: { mutationFn(item: string): Promise<string> }, context: object): Promise<string> {
  return Reflect.apply(options.mutationFn, undefined, ["tea", context]) as Promise<string>;
}

test("all attempts of a mutation send one key, whatever their errors, and the next mutation another", async () => {
  const errors = [
    new RpcError("unavailable", "lost", { handled: "maybe" }),
    new RpcError("resource_exhausted", "rate limit", { handled: "yes", serverMessage: "rate limit" }),
    new RpcError("unavailable", "offline", { handled: "no" }),
    new Error("An interceptor's own"),
    new Error("The last"),
  ];
  const keys: unknown[] = [];
  async function buy(_item: string, options?: CallOptions): Promise<string> {
    keys.push(automaticKeyOf(options));
    throw errors[(keys.length - 1) % errors.length] as Error;
  }
  for (const context of [{ client: {} }, { client: {} }]) {
    for (const [index] of errors.entries()) {
      // Each render creates the options again.
      const options = createQueries(Shop, { buy }).buy.mutationOptions({ metadata: { render: `${index}` } });
      await assert.rejects(attempt(options, context));
    }
  }
  for (const key of keys) assert.match(String(key), /^[0-9a-f]{32}$/);
  assert.deepEqual(
    keys.map((key) => keys.indexOf(key)),
    [0, 0, 0, 0, 0, 5, 5, 5, 5, 5],
  );
});

test("a program's own key precedes the automatic one, also if it is inherited or a default", async () => {
  const { client, clock, transport } = scriptedClient();
  const replies = [
    createQueries(Shop, client.service(Shop)).buy.mutationOptions(Object.create({ idempotencyKey: "a" }) as object),
    createQueries(Shop, client.service(Shop, { idempotencyKey: "b" })).buy.mutationOptions(),
    createQueries(Shop, client.service(Shop, { idempotencyKey: "b" })).buy.mutationOptions({ idempotencyKey: "c" }),
  ].map((options) => attempt(options, { client: {} }));
  await clock.advance(1);
  assert.deepEqual(
    transport.last.calls.map(({ idempotencyKey }) => idempotencyKey),
    ["a", "b", "c"],
  );
  for (const _ of replies) transport.last.answer("paid");
  await Promise.all(replies);
});

test("a wrapper's own key precedes the automatic one, which it may pass to any method", async () => {
  const Audit = service("test.Audit", { log: unary<string, string>() });
  const { client, clock, transport } = scriptedClient();
  const [shop, keyed] = [client.service(Shop), client.service(Shop, { idempotencyKey: "c" })];
  const wrappers: ((item: string, options?: CallOptions) => Promise<string>)[] = [
    (item, options) => shop.buy(item, { idempotencyKey: "a", ...options }),
    (item, options) => shop.buy(item, { ...options, idempotencyKey: options?.idempotencyKey ?? "b" }),
    (item, options) => keyed.buy(item, { ...options }),
    (item, options) => client.service(Audit).log(item, options),
  ];
  const replies = wrappers.map((buy) => attempt(createQueries(Shop, { buy }).buy.mutationOptions(), { client: {} }));
  await clock.advance(1);
  assert.deepEqual(
    transport.last.calls.map(({ idempotencyKey }) => idempotencyKey),
    ["a", "b", "c", undefined],
  );
  for (const _ of replies) transport.last.answer("paid");
  await Promise.all(replies);
});

test("the automatic key passes through wrappers, defaults and interceptors", async () => {
  const defaults = { metadata: { tenant: "a" } };
  const { client, clock, transport, failAttempts } = scriptedClient({ defaults, retries: false });
  const shop = client.use((request, next) => next(request)).service(Shop);
  const buy = (item: string, options?: CallOptions) => shop.buy(item, { timeoutMs: 1000, ...options });
  const context = { client: {} };
  const keys: unknown[] = [];
  for (const each of [shop, { buy }]) {
    const failed = assert.rejects(attempt(createQueries(Shop, each).buy.mutationOptions(), context));
    await clock.advance(1);
    keys.push(transport.last.calls.at(-1)?.idempotencyKey);
    failAttempts();
    await failed;
  }
  assert.match(String(keys[0]), /^[0-9a-f]{32}$/);
  assert.equal(keys[1], keys[0]);
});

test("a wrapper that gives one context to two writes is refused, unless it has its own keys", async () => {
  const bought: unknown[] = [];
  const { buy } = createQueries(Shop, { buy: async (item: string) => String(bought.push(item)) });
  const context = { client: {} };
  const first = attempt(buy.mutationOptions(), context);
  await assert.rejects(attempt(buy.mutationOptions(), context), /passed its context to a second call/);
  await first;
  await assert.rejects(attempt(buy.mutationOptions(), context), /passed its context to a second call/);
  assert.deepEqual(bought, ["tea"]);
  await attempt(buy.mutationOptions({ idempotencyKey: () => "cart-2" }), context);
  assert.deepEqual(bought, ["tea", "tea"]);
});

test("a method that is not once gets no key", async () => {
  const Notes = service("test.Notes", { add: unary<string, string>() });
  const { add } = createQueries(Notes, { add: async (_: string, options?: CallOptions) => typeof options });
  assert.equal(await attempt(add.mutationOptions(), { client: {} }), "undefined");
});

test("a key can come from the request, and must be a non-empty string", async () => {
  const { buy } = createQueries(Shop, {
    buy: async (_: string, options?: CallOptions) => `${options?.idempotencyKey}`,
  });
  assert.equal(await buy.mutationOptions({ idempotencyKey: (item) => item.toUpperCase() }).mutationFn("tea"), "TEA");
  await assert.rejects(buy.mutationOptions({ idempotencyKey: () => "" }).mutationFn("tea"), TypeError);
  // @ts-expect-error The function must return a string.
  await assert.rejects(buy.mutationOptions({ idempotencyKey: () => undefined }).mutationFn("tea"), TypeError);
});

test("a replacement of mutationOptions may take only call options", async () => {
  const shop = { buy: async (item: string, _options?: CallOptions) => item };
  const { buy } = createQueries(Shop, shop);
  const replace = (options: Parameters<typeof buy.mutationOptions>[0]) => (item: string) => shop.buy(item, options);
  const replacements: (typeof buy)[] = [
    { ...buy, mutationOptions: (options?: CallOptions) => buy.mutationOptions(options) },
    { ...buy, mutationOptions: (options) => buy.mutationOptions({ timeoutMs: 1000, ...options }) },
    { ...buy, mutationOptions: (options) => ({ mutationKey: [], mutationFn: (item) => shop.buy(item, options) }) },
    { ...buy, mutationOptions: (options = {}) => ({ mutationKey: [], mutationFn: replace(options) }) },
  ];
  for (const replaced of replacements) assert.equal(await replaced.mutationOptions().mutationFn("tea"), "tea");
});
