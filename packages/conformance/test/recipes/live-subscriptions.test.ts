// The manual's "live" indicator, and its recipes for expired tokens and revoked users, as printed.
import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test, type TestContext } from "node:test";
import { tcpStreams } from "@pipit/transport-tcp";
import {
  type Channel,
  channel,
  createServer,
  drainSignal,
  f64,
  forward,
  isRpcError,
  resumeStream,
  RpcError,
  type Server,
  serverStream,
  service,
  type Service,
  string,
  struct,
  tcp,
  u32,
} from "pipit";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { fakeClock } from "pipit/testing";
import { importCode } from "../../../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { deferred } from "../support/outcome.ts";
import { webSocketOver } from "../support/web-socket-client.ts";
import { connect, type Untyped, until } from "./support.ts";

const Shop = service("test.Shop", { watch: serverStream(struct({ after: u32 }), struct({ id: u32 })) });
const Prices = service("test.Prices", { watch: serverStream(string, f64) });
const backoff = { baseMs: 1, maxMs: 10 };
const minuteMs = 60_000;

type Connect = (t: TestContext, contract: Service, port: number, token: () => string) => Untyped;

const credentialsOf = (token: () => string) => ({ metadata: () => ({ authorization: token() }) });

const clients: Record<string, Connect> = {
  "the native client": (t, contract, port, token) =>
    connect(t, `127.0.0.1:${port}`, { credentials: credentialsOf(token) }).service(contract),
  "the fetch client": (_t, contract, port, token) =>
    createFetchClient(contract, { url: `http://127.0.0.1:${port}`, headers: credentialsOf(token).metadata }),
  "a WebSocket": (t, contract, port, token) =>
    connect(t, `ws://127.0.0.1:${port}`, {
      transport: webSocketOver(tcpStreams()),
      credentials: credentialsOf(token),
    }).service(contract),
};

async function listenForAll(t: TestContext, server: Server<Untyped>, port: number): Promise<number> {
  t.after(() => server.close({ graceMs: 0 }));
  const transport = [tcp(), http({ webSocket: true, flushHeaders: true })];
  return (await server.listen({ port, transport })).port;
}

/** Turns a code block into a function of the names that it uses. */
async function functionOf(code: string, parameters: string): Promise<(given: object) => Untyped> {
  return (await importCode<Untyped>(`const run = async ({ ${parameters} }) => {\n${code}};`, { exports: ["run"] })).run;
}

const announce = await functionOf(codeBlock("docs/browser.md", "// in the handler"), "context");
const indicator = await functionOf(
  codeBlock("docs/browser.md", 'show("live")'),
  "resumeStream, shop, signal, show, render",
);

/** Runs the indicator, with short delays. `end` resolves with the code of the loop's error. */
function openIndicator(t: TestContext, shop: unknown) {
  const controller = new AbortController();
  t.after(() => controller.abort());
  const states: string[] = [];
  const ids: number[] = [];
  const end: Promise<string> = indicator({
    resumeStream: (method: Untyped, after: Untyped, options: object) =>
      resumeStream(method, after, { ...options, backoff }),
    shop,
    signal: controller.signal,
    show: (state: string) => states.at(-1) !== state && states.push(state),
    render: ({ id }: { id: number }) => ids.push(id),
  }).catch((error: RpcError) => error.code);
  return { states, ids, end, cancel: () => controller.abort() };
}

/** Starts a server that sends the manual's header. It has `count` orders, and sends the later ones from `feeds`. */
async function startShop(t: TestContext, count: number, port = 0) {
  const feeds = new Set<Channel<{ id: number }>>();
  const server = createServer({
    identify: ({ metadata }) => ["ada", "bob"].find((user) => user === metadata.text("authorization")),
  });
  server.handle(Shop, {
    async *watch({ after }, context) {
      const signal = drainSignal(context);
      signal.throwIfAborted();
      const feed = channel<{ id: number }>();
      signal.addEventListener("abort", () => feed.fail(signal.reason));
      feeds.add(feed);
      try {
        await announce({ context });
        for (let id = after + 1; id <= count; id++) yield { id };
        yield* feed;
      } finally {
        feeds.delete(feed);
      }
    },
  });
  return { server, feeds, port: await listenForAll(t, server, port) };
}

/** Starts the handler of "Expired tokens and revoked users". A token is a user's id and its expiry on `clock`. */
async function startPrices(
  t: TestContext,
  clock: ReturnType<typeof fakeClock>,
  revoked: Set<string>,
  port = 0,
  codeIfExpired: "unauthenticated" | "unavailable" = "unauthenticated",
) {
  const server = createServer({
    identify({ metadata }) {
      const [id = "", expiry] = (metadata.text("authorization") ?? "").split(" ");
      const expiresAtMs = Number(expiry);
      if (!(expiresAtMs > clock.now())) throw new RpcError(codeIfExpired, "The token has expired");
      return !revoked.has(id) && { id, expiresAtMs };
    },
  });
  const emitter = new EventEmitter();
  const timers = new Set<() => void>();
  function setTimeout(run: () => void, delayMs: number): () => void {
    const stop = clock.after(delayMs, run);
    timers.add(stop);
    return stop;
  }
  function clearTimeout(stop: () => void): void {
    stop();
    timers.delete(stop);
  }
  const time = { setTimeout, clearTimeout, Date: { now: () => clock.now() } };
  const given = { server, Prices, emitter, EventEmitter, channel, drainSignal, RpcError, ...time };
  const code = codeBlock("docs/subscriptions.md", "const revocations");
  const { revocations } = await importCode<{ revocations: EventEmitter }>(code, { given, exports: ["revocations"] });
  return {
    server,
    emitter,
    revocations,
    port: await listenForAll(t, server, port),
    /** How many listeners and timers the handlers hold. */
    resources: () => emitter.eventNames().length + revocations.eventNames().length + timers.size,
  };
}

/** Subscribes to prices. `calls` counts those that reached the handler. */
function subscribe(t: TestContext, prices: Untyped) {
  const controller = new AbortController();
  t.after(() => controller.abort());
  const seen = { calls: 0, prices: [] as unknown[], end: "" };
  const items = resumeStream(prices.watch, () => "ACME", {
    backoff,
    signal: controller.signal,
    onMetadata(headers: Untyped) {
      if (headers.has("subscribed")) seen.calls++;
    },
  } as Untyped);
  async function read(): Promise<void> {
    for await (const price of items) seen.prices.push(price);
  }
  read().catch((error: RpcError) => (seen.end = error.code));
  return Object.assign(seen, { cancel: () => controller.abort() });
}

for (const [name, connectTo] of Object.entries(clients)) {
  test(`the indicator: follows a restart for two users, and one user's cancellation, with ${name}`, async (t) => {
    const old = await startShop(t, 0);
    const open = (user: string) =>
      openIndicator(
        t,
        connectTo(t, Shop, old.port, () => user),
      );
    const [ada, bob] = [open("ada"), open("bob")];
    const bothShow = (state: string) => until(() => [ada, bob].every(({ states }) => states.at(-1) === state));
    await bothShow("live");
    for (const feed of old.feeds) await feed.send({ id: 1 });
    await until(() => ada.ids.length === 1 && bob.ids.length === 1);

    await old.server.close();
    await bothShow("reconnecting");
    const next = await startShop(t, 2, old.port);
    await until(() => ada.ids.length === 2 && bob.ids.length === 2);

    ada.cancel();
    assert.equal(await ada.end, "cancelled");
    await until(() => next.feeds.size === 1);
    for (const feed of next.feeds) await feed.send({ id: 3 });
    await until(() => bob.ids.length === 3);
    assert.deepEqual([ada.states.join(), ada.ids], ["connecting,live,reconnecting,live,ended", [1, 2]]);
    assert.deepEqual([bob.states.join(), bob.ids], ["connecting,live,reconnecting,live", [1, 2, 3]]);
  });

  test(`the indicator: a rejected user never sees "live", with ${name}`, async (t) => {
    const { port } = await startShop(t, 1);
    const shop = connectTo(t, Shop, port, () => "eve");
    const eve = openIndicator(t, shop);
    assert.deepEqual([await eve.end, eve.states], ["unauthenticated", ["connecting", "ended"]]);
  });

  test(`expired tokens: a renewed token continues the stream, and a stale one ends it, with ${name}`, async (t) => {
    const clock = fakeClock();
    const { port, emitter, resources } = await startPrices(t, clock, new Set());
    const open = (token: () => string) => subscribe(t, connectTo(t, Prices, port, token));
    const ada = open(() => `ada ${clock.now() + minuteMs}`);
    const bob = open(() => `bob ${minuteMs}`);
    const cat = open(() => `cat ${10 * minuteMs}`);
    await until(() => ada.calls === 1 && bob.calls === 1 && cat.calls === 1);

    await clock.advance(minuteMs);
    emitter.emit("ACME", 1);
    await until(() => ada.calls === 2 && bob.end !== "");
    emitter.emit("ACME", 2);
    await until(() => ada.prices.includes(2) && cat.prices.includes(2));
    assert.deepEqual([bob.end, bob.prices, ada.end, cat.calls], ["unauthenticated", [], "", 1]);

    ada.cancel();
    cat.cancel();
    await until(() => resources() === 0);
  });

  test(`revoked users: all their streams end, and others survive that and a restart, with ${name}`, async (t) => {
    const clock = fakeClock();
    const revoked = new Set<string>();
    const old = await startPrices(t, clock, revoked);
    // These tokens outlast the longest delay that setTimeout accepts.
    const open = (id: string) =>
      subscribe(
        t,
        connectTo(t, Prices, old.port, () => `${id} ${2 ** 32}`),
      );
    const [ada, adasPhone, bob] = [open("ada"), open("ada"), open("bob")];
    await until(() => ada.calls === 1 && adasPhone.calls === 1 && bob.calls === 1);

    revoked.add("ada");
    old.revocations.emit("user ada");
    old.emitter.emit("ACME", 1);
    await until(() => ada.end !== "" && adasPhone.end !== "" && bob.prices.length === 1);
    for (const { end, prices } of [ada, adasPhone]) assert.deepEqual([end, prices], ["unauthenticated", []]);
    assert.equal(bob.calls, 1);

    await old.server.close();
    await until(() => old.resources() === 0);
    const next = await startPrices(t, clock, revoked, old.port);
    await until(() => bob.calls === 2);
    next.emitter.emit("ACME", 2);
    await until(() => bob.prices.length === 2);

    // This server misses the event.
    revoked.add("bob");
    await clock.advance(15 * minuteMs);
    await until(() => bob.end !== "" && next.resources() === 0);
    assert.deepEqual([bob.end, bob.prices], ["unauthenticated", [1, 2]]);
  });
}

test("revoked users: behind a gateway, a stream ends only if the backend rejects the user too", async (t) => {
  const SafePrices = service(Prices.name, { watch: serverStream(string, f64, { idempotency: "safe" }) });
  const [revokedInGateway, revokedInBackend] = [new Set<string>(), new Set<string>()];
  const backend = await startPrices(t, fakeClock(), revokedInBackend);
  const gateway = createServer({
    onError: () => undefined,
    identify: ({ metadata }) => ["ada", "bob"].find((id) => id === metadata.text("x-id") && !revokedInGateway.has(id)),
  });
  gateway.handle(
    SafePrices,
    forward(connect(t, `127.0.0.1:${backend.port}`), SafePrices, {
      metadata: ({ user }) => ({ authorization: `${user} ${minuteMs}` }),
    }),
  );
  const target = `127.0.0.1:${await listenForAll(t, gateway, 0)}`;
  const open = (id: string) =>
    subscribe(t, connect(t, target, { credentials: { metadata: () => ({ "x-id": id }) } }).service(Prices));
  const [ada, bob] = [open("ada"), open("bob")];
  await until(() => backend.emitter.listenerCount("ACME") === 2);

  revokedInGateway.add("ada").add("bob");
  revokedInBackend.add("ada");
  const [bobsFirstCall] = backend.revocations.listeners("user bob");
  for (const id of revokedInGateway) backend.revocations.emit(`user ${id}`);
  await until(() => ada.end !== "" && backend.revocations.listeners("user bob").some((end) => end !== bobsFirstCall));
  backend.emitter.emit("ACME", 1);
  await until(() => bob.prices.length === 1);
  assert.deepEqual([ada.end, ada.prices, bob.end], ["unauthenticated", [], ""]);
  bob.cancel();
});

test("expired tokens: behind a gateway, a quiet stream resumes only with a renewed token", async (t) => {
  const SafePrices = service(Prices.name, { watch: serverStream(string, f64, { idempotency: "safe" }) });
  const clock = fakeClock();
  const backend = await startPrices(t, clock, new Set(), 0, "unavailable");
  const gateway = createServer({
    onError: () => undefined,
    identify({ metadata }) {
      const [id = "", expiry] = (metadata.text("authorization") ?? "").split(" ");
      return Number(expiry) > clock.now() && { id, expiresAtMs: Number(expiry) };
    },
  });
  gateway.handle(
    SafePrices,
    forward(connect(t, `127.0.0.1:${backend.port}`), SafePrices, {
      metadata: ({ user }) => ({ authorization: `${user.id} ${user.expiresAtMs}` }),
    }),
  );
  const target = `127.0.0.1:${await listenForAll(t, gateway, 0)}`;
  const open = (token: () => string) =>
    subscribe(t, connect(t, target, { credentials: credentialsOf(token) }).service(Prices));
  const [ada, bob] = [open(() => `ada ${clock.now() + minuteMs}`), open(() => `bob ${minuteMs}`)];
  await until(() => backend.emitter.listenerCount("ACME") === 2);

  await clock.advance(minuteMs);
  await until(() => bob.end !== "" && (ada.calls === 2 || ada.end !== ""));
  assert.deepEqual([ada.end, bob.end], ["", "unauthenticated"]);
  backend.emitter.emit("ACME", 1);
  await until(() => ada.prices.length === 1);
  assert.deepEqual(bob.prices, []);
  ada.cancel();
});

test('the indicator: a proxy\'s error page is not "live"', async (t) => {
  const thirdCall = deferred();
  let calls = 0;
  async function fetch(): Promise<Response> {
    if (++calls === 3) thirdCall.resolve();
    return new Response("<h1>Bad Gateway</h1>", { status: 502, headers: { "content-type": "text/html" } });
  }
  const { states } = openIndicator(t, createFetchClient(Shop, { url: "http://127.0.0.1/rpc", fetch }));
  await thirdCall.promise;
  assert.deepEqual(states, ["connecting", "reconnecting"]);
});

test("token refresh: a subscription outlasts a network failure, and ends after a logout", async (t) => {
  const { port, server } = await startShop(t, 1);
  const code = replaced(codeBlock("docs/browser.md", "Cannot renew"), '"/rpc"', `"http://127.0.0.1:${port}"`);
  let refreshes = 0;
  let isLoggedIn = true;
  async function token(): Promise<string> {
    if (++refreshes <= 10) throw new TypeError("Failed to fetch");
    if (!isLoggedIn) throw new Error("Logged out");
    return "ada";
  }
  const given = { createFetchClient, Shop, token };
  const { shop } = await importCode<Untyped>(code, { given, exports: ["shop"] });
  await assert.rejects(shop.watch({ after: 0 })[Symbol.asyncIterator]().next(), ({ code, cause }: RpcError) => {
    return code === "unauthenticated" && isRpcError(cause) && cause.code === "unavailable";
  });

  const ada = openIndicator(t, shop);
  await until(() => ada.ids.length === 1);
  isLoggedIn = false;
  await server.close();
  assert.equal(await ada.end, "unauthenticated");
  assert.deepEqual(ada.states, ["connecting", "reconnecting", "live", "reconnecting", "ended"]);
});
