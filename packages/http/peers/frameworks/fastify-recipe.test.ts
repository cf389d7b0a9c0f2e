// The Fastify recipe of docs/frameworks.md, as printed, in an application with the compression, CORS and cookie plugins.
import assert from "node:assert/strict";
import { once } from "node:events";
import { type IncomingMessage, request as httpRequest } from "node:http";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { createClient } from "@pipit/client";
import type { Context } from "@pipit/core";
import { importCode } from "../../../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { createFetchClient } from "../../src/client.ts";
import { http, httpHandler } from "../../src/index.ts";
import { collect, createShop, json, type Setup, Shop } from "../../test/server/adapters.ts";
import { listenWithFastify, require, type Untyped } from "./applications.ts";

const origin = "https://app.example";
const long = "a".repeat(100_000);

async function addPlugins(app: Untyped): Promise<void> {
  await app.register(require("@fastify/compress"));
  await app.register(require("@fastify/cors"), { origin, credentials: true });
  await app.register(require("@fastify/cookie"));
  app.addHook("onRequest", async (request: Untyped, reply: Untyped) => {
    reply.setCookie("plugin", request.cookies.user ?? "");
  });
  // As a session lookup would, this gives a plugin time to read the body first.
  app.addHook("preHandler", () => sleep(10));
  app.addHook("onRequest", async (request: Untyped, reply: Untyped) => {
    if (request.headers.cookie === "user=guest" && request.url.startsWith("/rpc/shop.Shop/"))
      await reply.code(403).send();
  });
  app.get("/own", () => long);
}

async function start(t: TestContext, setup: Setup = {}, port = 0) {
  const server = createShop(t, setup);
  const rpc = httpHandler(server, { flushHeaders: true, origins: [origin], ...setup.http });
  // shutdown.test.ts sends the signals.
  const recipe = replaced(codeBlock("docs/frameworks.md", "import Fastify"), /^shutdownOnSignals.*/m, "");
  const printed = replaced(recipe, 'import { rpc, server } from "./rpc.ts";', "");
  const { app } = await importCode<Untyped>(replaced(printed, "Fastify();", "Fastify(); await addPlugins(app);"), {
    libraries: process.env["FRAMEWORKS"],
    given: { rpc, addPlugins, process: { env: { PORT: port } } },
    exports: ["app"],
  });
  async function stop(): Promise<void> {
    await server.close({ graceMs: 0 });
    const closed = app.close();
    app.server.close().closeAllConnections();
    await closed;
  }
  t.after(stop);
  const url = `${app.listeningOrigin}/rpc`;
  const post = (method: string, body: string | Buffer, headers: Record<string, string>) =>
    fetch(`${url}/shop.Shop/${method}`, {
      method: "POST",
      body,
      headers: { "content-type": "application/json", ...headers },
    });
  return { url, post, stop };
}

test("two users get the items of their open streams, and one who leaves cancels only their own", async (t) => {
  const signals = new Map<string, AbortSignal>();
  async function* watch(_: unknown, { metadata, signal }: Context): AsyncGenerator<{ text: string }> {
    const cookie = String(metadata.get("cookie"));
    signals.set(cookie, signal);
    yield { text: cookie };
    await once(signal, "abort");
  }
  const { url } = await start(t, { handlers: { watch } });
  function open(cookie: string): AsyncIterator<{ text: string }> {
    const shop = createFetchClient(Shop, { url, headers: { cookie } });
    return shop.watch({ text: "" }, { timeoutMs: 60_000 })[Symbol.asyncIterator]();
  }
  const [ada, bob] = [open("user=ada"), open("user=bob")];
  assert.deepEqual((await ada.next()).value, { text: "user=ada" });
  assert.deepEqual((await bob.next()).value, { text: "user=bob" });
  await Promise.all([once(signals.get("user=ada") as AbortSignal, "abort"), ada.return?.()]);
  assert.equal(signals.get("user=bob")?.aborted, false);
  await bob.return?.();
});

test("a compressed request is served, also after a slow hook, and other routes are still compressed", async (t) => {
  const { url, post } = await start(t);
  const response = await post("zip", gzipSync(json(long)), { "content-encoding": "gzip" });
  assert.equal(response.status, 200);
  assert.deepEqual([response.headers.get("content-encoding"), await response.text()], ["gzip", json(long)]);
  const own = await fetch(new URL("/own", url), { headers: { "accept-encoding": "gzip" } });
  assert.deepEqual([own.headers.get("content-encoding"), await own.text()], ["gzip", long]);
});

test("a reply has the cookies of the plugin and of the handler, and one allowed origin", async (t) => {
  function echo(request: { text: string }, { replyMetadata }: Context): { text: string } {
    replyMetadata.append("set-cookie", "a=1").append("set-cookie", "b=2");
    return request;
  }
  const { url, post } = await start(t, { handlers: { echo } });
  const preflight = await fetch(`${url}/shop.Shop/echo`, {
    method: "OPTIONS",
    headers: { origin, "access-control-request-method": "POST" },
  });
  assert.deepEqual([preflight.status, preflight.headers.get("access-control-allow-origin")], [204, origin]);
  const { headers } = await post("echo", json("a"), { origin, cookie: "user=ada" });
  assert.equal(headers.get("access-control-allow-origin"), origin);
  const cookies = headers.getSetCookie().map((cookie) => cookie.split(";")[0]);
  assert.deepEqual(new Set(cookies), new Set(["a=1", "b=2", "plugin=ada"]));
});

test("an origin that only the CORS plugin allows is refused", async (t) => {
  const { post } = await start(t, { http: { origins: [] } });
  assert.equal((await post("echo", json("a"), { origin })).status, 403);
});

test("no other spelling of a path passes a hook that guards a service", async (t) => {
  const { url } = await start(t);
  // fetch would resolve these paths before it sends them.
  async function statusOf(path: string, cookie: string): Promise<number | undefined> {
    const headers = { "content-type": "application/json", cookie };
    const sent = httpRequest(url, { method: "POST", path, headers, agent: false }).end(json("a"));
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    return response.resume().statusCode;
  }
  assert.equal(await statusOf("/rpc/shop.Shop/echo?a=/../b", "user=ada"), 200);
  assert.equal(await statusOf("/rpc/shop.Shop/echo", "user=guest"), 403);
  for (const service of ["x/../shop.Shop/", "../shop.Shop/", "%2e/shop.Shop/", "shop.Shop\\", "x/shop.Shop/"])
    assert.equal(await statusOf(`/rpc/${service}echo`, "user=guest"), 404, service);
});

test("a client gets replies and declared errors again after a restart", async (t) => {
  const { url, stop } = await start(t);
  const shop = createFetchClient(Shop, { url });
  assert.deepEqual(await shop.read({ text: "a" }), { text: "a" });
  await stop();
  await start(t, {}, Number(new URL(url).port));
  assert.deepEqual(await shop.read({ text: "b" }), { text: "b" });
  await assert.rejects(shop.echo({ text: "sold" }), { error: "soldOut" });
});

test("with http2, a hijacked reply serves calls and streams", async (t) => {
  const rpc = httpHandler(createShop(t));
  const app = require("fastify")({ http2: true });
  await listenWithFastify(app, ({ raw }, reply) => rpc.node(raw, reply.hijack().raw));
  t.after(() => app.close());
  await using client = createClient({ target: `${app.listeningOrigin}/rpc`, transport: http({ httpVersion: "2" }) });
  const shop = client.service(Shop);
  assert.deepEqual(await shop.echo({ text: "a" }), { text: "a" });
  assert.deepEqual(await collect(shop.watch({ text: "a" })), [{ text: "a" }, { text: "a" }]);
});
