import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { type CallOptions, RpcError, service, unary } from "@pipit/core";
import { acceptingKeyOffers, callHasRun, takeKeyOffer } from "@pipit/core/internal";
import { createQueries } from "./create-queries.ts";

const Shop = service("test.Shop", { buy: unary<string, string>({ idempotency: "once" }) });
const lost = new RpcError("unavailable", "lost", { handled: "maybe" });
const unsent = new RpcError("unavailable", "offline", { handled: "no" });
const answered = new RpcError("unavailable", "busy", { handled: "yes", serverMessage: "busy" });

/** Runs one mutation, whose attempts fail with `errors`. Returns for each attempt the first one that had its key. */
async function keysAfter(...errors: Error[]): Promise<number[]> {
  const keys: unknown[] = [];
  const buy = acceptingKeyOffers(async (_item: string, options?: CallOptions): Promise<string> => {
    throw errors[keys.push(takeKeyOffer(options)?.key) - 1] ?? lost;
  });
  const context = { client: {} };
  for (let i = 0; i <= errors.length; i++) {
    const { mutationFn } = createQueries(Shop, { buy }).buy.mutationOptions();
    await assert.rejects(Reflect.apply(mutationFn, undefined, ["tea", context]) as Promise<string>);
  }
  for (const key of keys) assert.match(String(key), /^[0-9a-f]{32}$/);
  return keys.map((key) => keys.indexOf(key));
}

test("a retry keeps its key until the server has answered", async () => {
  assert.deepEqual(await keysAfter(lost, unsent, lost), [0, 0, 0, 0]);
  assert.deepEqual(await keysAfter(lost, answered, unsent), [0, 0, 2, 3]);
  assert.deepEqual(await keysAfter(new Error("An interceptor's own")), [0, 1]);
  const late = new RpcError("deadline_exceeded", "late", { handled: "yes", serverMessage: "late" });
  assert.deepEqual(await keysAfter(late, late), [0, 0, 2]);
});

test("a retry keeps its key if only the reply is unreadable or gone", async () => {
  const unreadable = new RpcError("internal", "not JSON", { handled: "yes" });
  const gone = new RpcError("data_loss", "gone", { handled: "yes", serverMessage: `${callHasRun}, but…` });
  assert.deepEqual(await keysAfter(gone), [0, 0]);
  assert.deepEqual(await keysAfter(unreadable, gone), [0, 0, 0]);
});

test("another request or other metadata gets a new key, and only one call gets it", async () => {
  const keys: unknown[] = [];
  const { buy } = createQueries(Shop, {
    buy: acceptingKeyOffers(async (_: string, options?: CallOptions): Promise<string> => {
      keys.push(takeKeyOffer(options)?.key);
      assert.equal(takeKeyOffer(options), undefined);
      throw lost;
    }),
  });
  const context = { client: {} };
  for (const [item, region] of [
    ["tea", "eu"],
    ["tea", "eu"],
    ["tea", "us"],
    ["jam", "us"],
  ] as const) {
    const { mutationFn } = buy.mutationOptions({ metadata: { region } });
    await assert.rejects(Reflect.apply(mutationFn, undefined, [item, context]) as Promise<string>, lost);
  }
  assert.deepEqual(
    keys.map((key) => keys.indexOf(key)),
    [0, 0, 2, 3],
  );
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

test("a mock, a spy or a wrapper of the client gets exactly the options of the mutation", async () => {
  const own = acceptingKeyOffers(async (item: string, _options?: CallOptions) => item);
  for (const options of [undefined, { timeoutMs: 1000 }]) {
    for (const buy of [mock.fn(own), mock.fn((item: string, given?: CallOptions) => own(item, given))]) {
      const { mutationFn } = createQueries(Shop, { buy }).buy.mutationOptions(options);
      await Reflect.apply(mutationFn, undefined, ["tea", { client: {} }]);
      assert.deepEqual(buy.mock.calls[0]?.arguments, ["tea", options]);
    }
  }
});

test("a handler's own data_loss is an answer, unless an earlier attempt may have run", async () => {
  const corrupt = new RpcError("data_loss", "corrupt", { handled: "yes", serverMessage: "corrupt" });
  assert.deepEqual(await keysAfter(corrupt), [0, 1]);
  assert.deepEqual(await keysAfter(lost, corrupt), [0, 0, 0]);
});
