// The manual's rate limit, and its recipe that passes the current user on, as printed.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import {
  afterCall,
  createServer,
  detached,
  forward,
  Health,
  RpcError,
  serverStream,
  service,
  string,
  unary,
} from "pipit";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../tooling/manual.ts";
import { until } from "../../tooling/until.ts";
import { collect, deferred, outcome } from "../../packages/conformance/test/support/outcome.ts";
import { bearer, connect, listen, type Untyped } from "./support.ts";

const Echo = service("test.Echo", { echo: unary(string, string) });

async function startLimited(t: TestContext, userOf: (name: string) => unknown) {
  const code = replaced(
    codeBlock("docs/middleware.md", "Rate limit exceeded"),
    /createServer\(\{[^]*?^\}\);/m,
    "createServer(options);",
  );
  const options = {
    identify: ({ metadata }: Untyped) => metadata.has("user") && userOf(metadata.text("user")),
    publicMethods: [Echo, Health],
    overloadProtection: false,
  };
  const timers: (() => void)[] = [];
  function setInterval(callback: () => void) {
    timers.push(callback);
    return { unref() {} };
  }
  const { server } = await importCode<Untyped>(code, { given: { options, setInterval }, exports: ["server"] });
  const client = connect(t, await listen(t, server.handle(Echo, { echo: (text: string) => text })));
  /** Makes 110 calls at once, and returns how many were served. */
  async function served(user?: string) {
    const call = () => outcome(client.service(Echo).echo("", user === undefined ? {} : { metadata: { user } }));
    const outcomes = await Promise.all(Array.from({ length: 110 }, call));
    const errors = outcomes.flatMap((each) => ("error" in each ? [each.error] : []));
    for (const error of errors) assert.equal(error.serverMessage, "Rate limit exceeded");
    return outcomes.length - errors.length;
  }
  return { client, served, endMinute: () => timers[0]?.() };
}

const userKinds = { "a new object for each call": (id: string) => ({ id, claims: {} }), "a string": String };
for (const [kind, userOf] of Object.entries(userKinds)) {
  test(`rate limit: each user gets 100 calls a minute, if the user is ${kind}`, async (t) => {
    const { served, endMinute } = await startLimited(t, userOf);
    assert.deepEqual(await Promise.all([served("ada"), served("bob")]), [100, 100]);
    endMinute();
    assert.equal(await served("ada"), 100);
  });
}

test("rate limit: anonymous callers share a quota, which affects neither users nor health checks", async (t) => {
  const { client, served } = await startLimited(t, (id) => ({ id }));
  assert.deepEqual([await served(), await served(), await served("ada")], [100, 0, 100]);
  await client.service(Health).check({});
});

const Rates = service("example.Rates", { load: unary(string, string, { idempotency: "safe" }) });
const Shop = service("test.Shop", { price: unary(string, string), prices: serverStream(string, string) });

/** Starts the recipe in front of a backend, whose handler gets the token that it received. */
async function startGateway(t: TestContext, load: (token: string) => string | Promise<string>) {
  const rateServer = createServer().handle(Rates, {
    load: (_, { metadata }) => load(metadata.text("authorization") ?? "no token"),
  });
  const code = codeBlock("docs/middleware.md", "currentContext()?.user");
  const withPublic = replaced(code, "createServer({", "$& publicMethods: [Shop],");
  const program = replaced(withPublic, "127.0.0.1:50051", await listen(t, rateServer));
  const { server, backend, users } = await importCode<Untyped>(program, { given: { Shop }, exports: ["users"] });
  users.set("Bearer bob", { id: "bob", token: "bob" });
  t.after(() => backend.close({ graceMs: 0 }));
  return { server, backend, shop: connect(t, await listen(t, server)).service(Shop) };
}

test("the current user: nested calls carry their own user's token, also in retries and streams", async (t) => {
  const attempts: string[] = [];
  const { server, backend, shop } = await startGateway(t, (token) => {
    const isFirst = !attempts.includes(token);
    attempts.push(token);
    if (isFirst) throw new RpcError("unavailable", "Try again", { handled: "no" });
    return token;
  });
  const { load } = backend.service(Rates);
  server.handle(Shop, {
    price: () => load("EUR"),
    async *prices() {
      yield await load("EUR");
      yield await load("USD");
    },
  });
  const prices = await Promise.all([shop.price("", bearer("ada")), shop.price("", bearer("bob")), shop.price("")]);
  assert.deepEqual(prices, ["Bearer ada", "Bearer bob", "no token"]);
  assert.equal(attempts.length, 6);
  const streams = await Promise.all(["ada", "bob"].map((user) => collect(shop.prices("", bearer(user)))));
  assert.deepEqual(
    streams.map(({ items }) => items),
    [
      ["Bearer ada", "Bearer ada"],
      ["Bearer bob", "Bearer bob"],
    ],
  );
});

test("the current user: forward and afterCall carry the token", async (t) => {
  const tokens: string[] = [];
  const { server, backend, shop } = await startGateway(t, (token) => (tokens.push(token), token));
  server.handle(Rates, forward(backend, Rates, { replyMetadata: [] })).handle(Shop, {
    price(_: string, context: Untyped) {
      afterCall(context, () => backend.service(Rates).load("EUR"));
      return "";
    },
  });
  await shop.price("", bearer("bob"));
  await until(() => tokens.length === 1);
  await connect(t, await listen(t, server))
    .service(Rates)
    .load("EUR", bearer("ada"));
  assert.deepEqual(tokens, ["Bearer bob", "Bearer ada"]);
});

test("the current user: a call that starts after the handler's call has ended has a token only in its own metadata", async (t) => {
  const { server, backend, shop } = await startGateway(t, (token) => token);
  const { load } = backend.service(Rates);
  const ended = deferred();
  let late: Promise<string[]> | undefined;
  server.handle(Shop, {
    price(_: string, { user }: Untyped) {
      const authorization = `Bearer ${user.token}`;
      late = ended.promise.then(() => Promise.all([load("EUR"), load("EUR", { metadata: { authorization } })]));
      return load("EUR");
    },
    *prices() {},
  });
  assert.equal(await shop.price("", bearer("ada")), "Bearer ada");
  ended.resolve();
  assert.deepEqual(await late, ["no token", "Bearer ada"]);
});

test("the current user: shared detached work gets no user's token, and survives the first user's cancellation", async (t) => {
  const release = deferred();
  let loads = 0;
  const { server, backend, shop } = await startGateway(t, async (token) => {
    loads++;
    await release.promise;
    return `the rate for ${token}`;
  });
  const [sharing = ""] =
    /^let loading[^]*?^}$/m.exec(codeBlock("docs/calling-services.md", "function currentRate")) ?? [];
  const given = { detached, rates: backend, Rates };
  const { currentRate } = await importCode<Untyped>(sharing, { given, exports: ["currentRate"] });
  const signals: AbortSignal[] = [];
  server.handle(Shop, {
    price(_: string, { signal }: Untyped) {
      signals.push(signal);
      return currentRate();
    },
    *prices() {},
  });

  const leaving = new AbortController();
  const ada = shop.price("", { ...bearer("ada"), signal: leaving.signal });
  await until(() => loads === 1);
  const bob = shop.price("", bearer("bob"));
  await until(() => signals.length === 2);
  leaving.abort();
  await assert.rejects(ada, { code: "cancelled" });
  await until(() => signals[0]?.aborted === true);
  release.resolve();
  assert.equal(await bob, "the rate for no token");
  assert.equal(loads, 1);
});
