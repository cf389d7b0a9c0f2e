// What a gateway's caller learns when the gateway's client cannot get its own token.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  type Code,
  createClient,
  createServer,
  forward,
  Metadata,
  RpcError,
  type Server,
  serverStream,
  service,
  string,
  unary,
} from "pipit";
import { collect, failure } from "../../../packages/conformance/test/support/outcome.ts";

const errors = { refused: string };
const Shop = service("test.Shop", {
  price: unary(string, string, { errors }),
  watch: serverStream(string, string, { subscription: true }),
});
const Tokens = service("test.Tokens", { issue: unary(string, string, { errors }) });

async function connect(t: TestContext, server: Pick<Server, "listen" | "close">, token?: () => Promise<string>) {
  const credentials = token && { metadata: async () => ({ authorization: await token() }) };
  const client = createClient({ target: `127.0.0.1:${(await server.listen()).port}`, credentials });
  t.after(() => Promise.all([client.close({ graceMs: 0 }), server.close({ graceMs: 0 })]));
  return client;
}

/** Starts a backend whose client asks a token service, which fails with `refusal`. */
async function backendBehind(t: TestContext, refusal: RpcError, convert = (error: unknown) => error) {
  const tokens = await connect(t, createServer().handle(Tokens, { issue: () => Promise.reject(refusal) }));
  const token = () =>
    tokens
      .service(Tokens)
      .issue("")
      .catch((error) => Promise.reject(convert(error)));
  return connect(t, createServer().handle(Shop, { price: () => "450", watch: () => [] }), token);
}

for (const [code, declared] of [["unauthenticated"], ["not_found"], ["failed_precondition", "refused"]] as [
  Code,
  string?,
][]) {
  test(`a token service's ${declared ?? code} is a fault of the gateway`, async (t) => {
    const backend = await backendBehind(
      t,
      new RpcError(code, "gw-7", declared ? { error: declared, data: "gw-7" } : {}),
    );
    const forwarded = forward(backend, Shop);
    const price = (item: string) =>
      backend
        .service(Shop)
        .price(item)
        .catch((error) => Promise.reject(RpcError.forward(error)));
    for (const handlers of [forwarded, { ...forwarded, price }]) {
      const logged: unknown[] = [];
      const gateway = createServer({ onError: (error) => logged.push(error) }).handle(Shop, handlers);
      const shop = (await connect(t, gateway)).service(Shop);
      const error = await failure(shop.price("tea"));
      assert.deepEqual([error.code, error.data], ["internal", undefined]);
      assert.doesNotMatch(error.message, /gw-7/);
      assert.match(String(logged), /gw-7/);
      assert.equal((await collect(shop.watch(""))).error?.code, "unavailable");
    }
    const direct = await failure(backend.service(Shop).price("tea"));
    assert.deepEqual([direct.code, direct.error, direct.data], ["unauthenticated", undefined, undefined]);
    assert.deepEqual([(direct.cause as RpcError).code, (direct.cause as RpcError).error], [code, declared]);
  });
}

test("a token service's outage keeps its code and its delay, but not its declared error or trailers", async (t) => {
  const options = { error: "refused", data: "gw-7", retryAfterMs: 1, metadata: new Metadata({ "x-realm": "tokens" }) };
  for (const code of ["unavailable", "resource_exhausted", "internal"] as const) {
    const backend = await backendBehind(t, new RpcError(code, "gw-7", options));
    const error = await failure(backend.service(Shop).price("tea"));
    assert.deepEqual(
      [error.code, error.retryAfterMs, error.handled, error.error, error.metadata],
      [code, 1, "no", undefined, undefined],
    );
  }
});

test("the error of a token service that a client interceptor has called is a fault too", async (t) => {
  const issue = (name: string) => Promise.reject(new RpcError(name as Code, "gw-7"));
  const tokens = (await connect(t, createServer().handle(Tokens, { issue }))).service(Tokens);
  const price = () => Promise.reject(new RpcError("not_found", "No tea"));
  const backend = await connect(t, createServer().handle(Shop, { price, watch: () => [] }));
  backend.use(async (request, next) => {
    const item = request.streaming ? undefined : request.message;
    if (item === "exchange") await tokens.issue("unauthenticated").catch((e) => Promise.reject(RpcError.forward(e)));
    else if (item !== "tea") await tokens.issue(String(item));
    return next(request);
  });
  const logged: unknown[] = [];
  const gateway = createServer({ onError: (error) => logged.push(error) }).handle(Shop, forward(backend, Shop));
  const shop = (await connect(t, gateway)).service(Shop);

  await assert.rejects(shop.price("unauthenticated"), { code: "internal", serverMessage: /^The handler failed/ });
  for (const code of ["unauthenticated", "unavailable"])
    assert.equal((await collect(shop.watch(code))).error?.code, "unavailable");
  assert.equal(String(logged).match(/gw-7/g)?.length, 3);
  await assert.rejects(shop.price("tea"), { code: "not_found", serverMessage: "No tea" });
  await assert.rejects(shop.price("exchange"), { code: "unauthenticated", serverMessage: "gw-7" });
});

test("a token exchange passes its refusal on with RpcError.forward", async (t) => {
  const backend = await backendBehind(t, new RpcError("unauthenticated", "Log in again"), (error) =>
    RpcError.forward(error),
  );
  const gateway = await connect(t, createServer().handle(Shop, forward(backend, Shop)));
  await assert.rejects(gateway.service(Shop).price("tea"), { code: "unauthenticated", serverMessage: "Log in again" });
});
