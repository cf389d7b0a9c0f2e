// Methods with `subscription: true`.
import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { tcpStreams } from "@pipit/transport-tcp";
import {
  afterCall,
  bidi,
  channel,
  type Context,
  createServer,
  forward,
  type Metadata,
  resumeStream,
  type RpcError,
  type Server,
  serverStream,
  service,
  string,
  struct,
  tcp,
  unary,
} from "pipit";
import { grpc as grpcWith } from "pipit/grpc";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { parseProto } from "pipit/protobuf";
import { fakeClock } from "pipit/testing";
import { connect, type Untyped, until } from "../recipes/support.ts";
import { webSocketOver } from "../support/web-socket-client.ts";

const Text = struct({ text: string });
const contractWith = (options: object) =>
  service("test.News", { watch: serverStream(Text, Text, options), ping: unary(Text, Text) });
const News = contractWith({ subscription: true, idempotency: "safe" });
/** What an old or generated client has. */
const PlainNews = contractWith({});
const topic = { text: "news" };
const proto = parseProto(`syntax = "proto3"; package test; message Text { string text = 1; }
  service News { rpc Watch(Text) returns (stream Text); rpc Ping(Text) returns (Text); }`);
const grpc = () => grpcWith({ proto });

async function listen(t: TestContext, server: Server<Untyped>): Promise<number> {
  t.after(() => server.close({ graceMs: 0 }));
  return (await server.listen({ transport: [tcp(), grpc(), http({ webSocket: true })] })).port;
}

async function startNews(t: TestContext, options: object = {}, contract = News) {
  const emitter = new EventEmitter().setMaxListeners(0);
  const server: Server<Untyped> = createServer(options).handle(contract, {
    ping: (request) => request,
    async *watch({ text }, { signal, sendMetadata }) {
      const items = channel<{ text: string }>({ signal });
      const send = (item: string) => void items.send({ text: item });
      emitter.on(text, send);
      try {
        sendMetadata({ subscribed: "yes" });
        yield* items;
      } finally {
        emitter.off(text, send);
      }
    },
  });
  return { server, emitter, port: await listen(t, server), listeners: () => emitter.listenerCount("news") };
}

async function startGateway(t: TestContext, backendPort: number, options: object = {}, backendOptions: object = {}) {
  const backend = connect(t, `127.0.0.1:${backendPort}`, backendOptions);
  const metadata = (context: Context) => ({ authorization: context.metadata.text("authorization") });
  const server: Server<Untyped> = createServer(options).handle(News, forward(backend, News, { metadata }));
  return { server, port: await listen(t, server) };
}

type Connect = (t: TestContext, port: number, token?: () => string) => Untyped;

const withTransport =
  (transport: () => Untyped, scheme = ""): Connect =>
  (t, port, token = () => "ada") =>
    connect(t, `${scheme}127.0.0.1:${port}`, {
      transport: transport(),
      credentials: { metadata: () => ({ authorization: token() }) },
    }).service(PlainNews);

const native = withTransport(tcp);
const page: Connect = (_t, port, token = () => "ada") =>
  createFetchClient(PlainNews, { url: `http://127.0.0.1:${port}`, headers: () => ({ authorization: token() }) });
const clients: Record<string, Connect> = {
  "the native protocol": native,
  gRPC: withTransport(grpc),
  "a WebSocket": withTransport(() => webSocketOver(tcpStreams()), "ws://"),
  "the fetch client": page,
};

/** Reads a subscription, with restarts if `resumes`. */
function subscribe(t: TestContext, news: Untyped, resumes = false) {
  const controller = new AbortController();
  t.after(() => controller.abort());
  const seen = { headers: [] as Metadata[], items: [] as string[], restarts: [] as string[], end: "" };
  const options = { signal: controller.signal, onMetadata: (headers: Metadata) => seen.headers.push(headers) };
  const onRestart = ({ code }: RpcError) => seen.restarts.push(code);
  const items = resumes
    ? resumeStream(news.watch, () => topic, { ...options, backoff: { baseMs: 1, maxMs: 10 }, onRestart } as Untyped)
    : news.watch(topic, options);
  async function read(): Promise<void> {
    for await (const { text } of items) seen.items.push(text);
  }
  read().catch((error: RpcError) => (seen.end = error.code));
  return Object.assign(seen, { cancel: () => controller.abort() });
}

/**
 * Options for a server on a virtual clock. A token is `user/serial`, and valid while it is in `tokens`. Only serial 1
 * expires: in 0.1 s at most, which is before any transport's timer.
 */
function expiring(tokens: Set<string>) {
  const clock = fakeClock();
  function identify({ metadata }: { metadata: Metadata }) {
    const token = metadata.text("authorization") ?? "";
    const [id, serial] = token.split("/");
    return tokens.has(token) && { id, expiresAtMs: Date.now() + (serial === "1" ? 100 : 2 ** 32) };
  }
  // A clock that stands still would never end a time slice.
  return { expire: () => clock.advance(100), options: { clock, identify, overloadProtection: false } };
}

for (const [name, connectTo] of Object.entries(clients)) {
  for (const route of ["directly", "through a gateway"]) {
    async function start(t: TestContext, options: object = {}) {
      const backend = await startNews(t, route === "directly" ? options : {});
      const front = route === "directly" ? backend : await startGateway(t, backend.port, options);
      return { ...backend, front: front.server, port: front.port };
    }

    test(`a quiet subscription ends at shutdown: ${name}, ${route}`, async (t) => {
      const errors: unknown[] = [];
      const { front, port, listeners } = await start(t, { onError: (error: unknown) => errors.push(error) });
      const seen = subscribe(t, connectTo(t, port));
      await until(() => seen.headers.length === 1);
      await front.close({ graceMs: 3_600_000 });
      await until(() => seen.end !== "" && listeners() === 0);
      assert.deepEqual([seen.end, errors], ["unavailable", []]);
    });

    test(`subscriptions leave the concurrency slots free: ${name}, ${route}`, async (t) => {
      const { front, port, listeners } = await start(t, { maxConcurrentCalls: 2 });
      const news = connectTo(t, port);
      const all = Array.from({ length: 5 }, () => subscribe(t, news));
      await until(() => listeners() === 5);
      assert.deepEqual([(await news.ping(topic)).text, front.stats().inFlight], ["news", 5]);
      for (const seen of all) seen.cancel();
      await until(() => front.stats().inFlight === 0 && listeners() === 0);
    });

    test(`a new token resumes, a revoked user ends, and others go on: ${name}, ${route}`, async (t) => {
      const tokens = new Set(["ada/1", "bob/1", "cat/2"]);
      const time = expiring(tokens);
      const { port, emitter, listeners } = await start(t, time.options);
      let adasToken = "ada/1";
      const open = (token: () => string) => subscribe(t, connectTo(t, port, token), true);
      const [ada, bob, cat] = [open(() => adasToken), open(() => "bob/1"), open(() => "cat/2")];
      await until(() => listeners() === 3);
      tokens.add((adasToken = "ada/2"));
      for (const token of ["ada/1", "bob/1"]) tokens.delete(token);
      await time.expire();
      await until(() => bob.end !== "" && ada.headers.length === 2 && listeners() === 2);
      emitter.emit("news", "hello");
      await until(() => ada.items.length === 1 && cat.items.length === 1);
      assert.deepEqual([ada.restarts, bob.end, bob.items, cat.restarts], [["unavailable"], "unauthenticated", [], []]);
    });
  }
}

for (const [name, transport] of Object.entries({ tcp, grpc, http })) {
  test(`a backend that checks the token itself lets the caller renew it: ${name}`, async (t) => {
    const tokens = new Set(["ada/1", "ada/2"]);
    const time = expiring(tokens);
    const errors: unknown[] = [];
    const backend = await startNews(t, time.options);
    const onError = (error: unknown) => errors.push(error);
    const { port } = await startGateway(t, backend.port, { onError }, { transport: transport() });
    let token = "ada/1";
    const ada = subscribe(
      t,
      native(t, port, () => token),
      true,
    );
    await until(() => ada.headers.length === 1);
    token = "ada/2";
    tokens.delete("ada/1");
    await time.expire();
    await until(() => ada.headers.length === 2 || ada.end !== "");
    assert.deepEqual([ada.end, ada.restarts, errors], ["", ["unavailable"], []]);
  });
}

test("a subscriber keeps trying while identify throws", async (t) => {
  let isDown = true;
  function identify(): string {
    if (isDown) throw new Error("Cannot reach db.internal");
    return "ada";
  }
  const { port, listeners } = await startNews(t, { identify, onError: () => undefined });
  const ada = subscribe(t, page(t, port), true);
  await until(() => ada.restarts.length >= 3);
  await assert.rejects(page(t, port).ping(topic), { code: "internal" });
  isDown = false;
  await until(() => listeners() === 1);
});

test("a user who has already expired gets no item", async (t) => {
  const server: Server<Untyped> = createServer({ identify: () => ({ id: "ada", expiresAtMs: Date.now() - 1 }) });
  server.handle(News, { ping: (request) => request, watch: () => [topic] });
  const news = page(t, await listen(t, server));
  await assert.rejects(news.watch(topic).next(), { code: "unavailable" });
});

test("an expiresAtMs that is no time is reported, and fails only subscriptions", async (t) => {
  for (const expiresAtMs of [Date.now() / 1000, 60_000, Number.NaN, new Date(), String(Date.now())]) {
    const errors: unknown[] = [];
    const onError = (error: unknown) => errors.push(error);
    const { port } = await startNews(t, { identify: () => ({ id: "ada", expiresAtMs }), onError });
    await page(t, port).ping(topic);
    await assert.rejects(page(t, port).watch(topic).next(), { code: "unavailable" });
    assert.match(String(errors), /expiresAtMs/);
  }
});

test("a subscriber above maxSubscriptions may try again, and other calls still run", async (t) => {
  const { port, listeners } = await startNews(t, { maxSubscriptions: 2 });
  const news = native(t, port);
  const [first] = [subscribe(t, news), subscribe(t, news)];
  await until(() => listeners() === 2);
  await assert.rejects(page(t, port).watch(topic).next(), { code: "resource_exhausted", retryAfterMs: 5000 });
  await news.ping(topic);
  first.cancel();
  await until(() => listeners() === 1);
  subscribe(t, news);
  await until(() => listeners() === 2);
});

test("handlers that ignore their signal stay bounded, and delay no caller", async (t) => {
  const server = createServer({ maxSubscriptions: 3 }).handle(News, {
    ping: (request) => request,
    async *watch(_, { sendMetadata }) {
      sendMetadata({ subscribed: "yes" });
      yield* channel<never>();
    },
  });
  const port = await listen(t, server);
  const news = native(t, port);
  const all = Array.from({ length: 3 }, () => subscribe(t, news));
  await until(() => all.every(({ headers }) => headers.length === 1));
  for (const seen of all.slice(1)) seen.cancel();
  await news.ping(topic);
  await assert.rejects(page(t, port).watch(topic).next(), { code: "resource_exhausted" });
  await server.close({ graceMs: 3_600_000 });
  assert.equal(all[0]?.end, "unavailable");
});

test("close waits for a subscription's finally and afterCall, also if handle declares it", async (t) => {
  const done: string[] = [];
  async function* watch(_: unknown, context: Context) {
    afterCall(context, async () => {
      done.push(await sleep(20, "afterCall"));
    });
    try {
      context.sendMetadata({ subscribed: "yes" });
      yield* channel<never>({ signal: context.signal });
    } finally {
      done.push(await sleep(50, "finally"));
    }
  }
  const handlers = { watch, ping: () => topic };
  const server = createServer().handle(PlainNews, handlers, { methods: { watch: { subscription: true } } });
  const seen = subscribe(t, native(t, await listen(t, server)));
  await until(() => seen.headers.length === 1);
  await server.close({ graceMs: 3_600_000 });
  assert.deepEqual(done, ["finally", "afterCall"]);
});

test("only a server stream can be a subscription", () => {
  assert.throws(() => bidi(Text, Text, { subscription: true }), /Option subscription/);
  assert.throws(() => contractWith({ subscription: "yes" }), /Option subscription/);
  const options = { methods: { ping: { subscription: true } } };
  assert.throws(() => createServer().handle(News, { ping: () => topic } as Untyped, options), /Option subscription/);
});
