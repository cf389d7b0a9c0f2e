import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { createServer, memoryReplyStore, RpcError, service, string, struct, unary } from "pipit";
import { createQueries } from "pipit/client/query";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { importCode } from "../../../tooling/import-code.ts";
import { codeBlock } from "../../../tooling/manual.ts";
import { deferred } from "../../../packages/conformance/test/support/outcome.ts";

const require = createRequire(join(process.env["TANSTACK"] as string, "package.json"));
const newest = require("@tanstack/react-query");
const firstWithContext = require("query-core-5.89");
const lastWithoutContext = require("query-core-5.87");

const Shop = service("test.Shop", { buy: unary(struct({ cartId: string }), string, { idempotency: "once" }) });
const cart = { cartId: randomUUID() };

/** Replaces the response of a call that the server has completed. */
type Fault = () => Response;
const lostReply: Fault = () => {
  throw new TypeError("fetch failed");
};
const gatewayError: Fault = () =>
  Response.json({ code: "aborted", message: "Try again" }, { status: 409, headers: { "pipit-handled": "yes" } });

/** Starts a shop whose handler first fails `outages` times. `orders` lists the user of each order. */
async function serve(t: TestContext, outages = 0) {
  const orders: string[] = [];
  const server = createServer({
    replyStore: memoryReplyStore(),
    identify: ({ metadata }) => metadata.text("user"),
  }).handle(Shop, {
    buy(_, { user }) {
      if (outages-- > 0) throw new RpcError("unavailable", "The database is down");
      return `order ${orders.push(user)}`;
    },
  });
  const url = `http://127.0.0.1:${(await server.listen({ host: "127.0.0.1", transport: http() })).port}`;
  t.after(() => server.close());
  function queriesOf(user: string, ...faults: Fault[]) {
    const faulty: typeof fetch = async (...request) => {
      const response = await fetch(...request);
      if (faults.length > 0) await response.arrayBuffer();
      return faults.shift()?.() ?? response;
    };
    return createQueries(Shop, createFetchClient(Shop, { url, headers: { user }, fetch: faulty }));
  }
  return { orders, queriesOf };
}

/** The options that the manual passes to `useMutation`. */
async function printedOptions(queries: object): Promise<object> {
  const given = { queries, useMutation: (options: object) => options };
  const code = codeBlock("docs/react-query.md", "idempotencyKey: (");
  return (await importCode<{ buy: object }>(code, { given, exports: ["buy"] })).buy;
}

for (const [version, tanstack] of Object.entries({ newest, "5.89": firstWithContext, "5.87": lastWithoutContext })) {
  const newCache = (defaults: object = {}) =>
    new tanstack.QueryClient({ defaultOptions: { mutations: { retryDelay: 0, ...defaults } } });
  const observe = (options: object, cache = newCache()) => new tanstack.MutationObserver(cache, options);

  test(`the manual's key makes one order per user, despite faults and a double click [${version}]`, async (t) => {
    const { orders, queriesOf } = await serve(t);
    for (const [user, order] of Object.entries({ ada: "order 1", bo: "order 2" })) {
      const buy = observe(await printedOptions(queriesOf(user, lostReply, gatewayError, lostReply)));
      assert.deepEqual(await Promise.all([buy.mutate(cart), buy.mutate({ ...cart })]), [order, order]);
    }
    assert.deepEqual(orders, ["ada", "bo"]);
  });

  test(`the manual's key survives the reload of a persisted mutation [${version}]`, async (t) => {
    const { orders, queriesOf } = await serve(t);
    t.after(() => tanstack.onlineManager.setOnline(true));
    const goOffline: Fault = () => (tanstack.onlineManager.setOnline(false), lostReply());
    const [cache, paused] = [newCache(), deferred()];
    const buy = observe(await printedOptions(queriesOf("ada", goOffline)), cache);
    buy.subscribe(({ isPaused }: { isPaused: boolean }) => isPaused && paused.resolve());
    void buy.mutate(cart);
    await paused.promise;

    const reloaded = newCache(await printedOptions(queriesOf("ada")));
    tanstack.hydrate(reloaded, JSON.parse(JSON.stringify(tanstack.dehydrate(cache))));
    tanstack.onlineManager.setOnline(true);
    assert.deepEqual([await reloaded.resumePausedMutations(), orders], [["order 1"], ["ada"]]);
  });

  test(`the automatic key survives a lost reply and a render, since 5.89 [${version}]`, async (t) => {
    const queries = (await serve(t)).queriesOf("ada", () => (render(), lostReply()));
    const buy = observe(queries.buy.mutationOptions(), newCache({ retry: 1 }));
    function render(): void {
      buy.setOptions(queries.buy.mutationOptions());
    }
    const expected = tanstack === lastWithoutContext ? ["order 2", "order 3"] : ["order 1", "order 2"];
    assert.deepEqual([await buy.mutate(cart), await buy.mutate(cart)], expected);
  });

  test(`the automatic key survives the error of a gateway, since 5.89 [${version}]`, async (t) => {
    const queries = (await serve(t)).queriesOf("ada", lostReply, gatewayError);
    const reply = await observe({ ...queries.buy.mutationOptions(), retry: 2 }).mutate(cart);
    assert.equal(reply, tanstack === lastWithoutContext ? "order 3" : "order 1");
  });

  test(`a retry gets the stored error since 5.89, and the next mutation runs again [${version}]`, async (t) => {
    const queries = (await serve(t, 1)).queriesOf("ada");
    const buy = observe({ ...queries.buy.mutationOptions(), retry: 1 });
    if (tanstack !== lastWithoutContext) await assert.rejects(buy.mutate(cart), /The database is down/);
    assert.equal(await buy.mutate(cart), "order 1");
  });
}
