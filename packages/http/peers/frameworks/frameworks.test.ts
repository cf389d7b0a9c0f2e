// A server is mounted in Express, Fastify and Hono as the manual shows, and called with the fetch client.
import assert from "node:assert/strict";
import { once } from "node:events";
import type { Server } from "node:http";
import { describe, test, type TestContext } from "node:test";
import { gzipSync } from "node:zlib";
import { createClient } from "@pipit/client";
import type { Context } from "@pipit/core";
import { createFetchClient } from "../../src/client.ts";
import { http, type HttpHandler, httpHandler } from "../../src/index.ts";
import { collect, createShop, finalValue, type Setup, Shop, signal } from "../../test/server/adapters.ts";
import {
  express,
  host,
  listening,
  listenWithFastify,
  require,
  toFetchRequest,
  type Untyped,
  urlOf,
} from "./applications.ts";

/** Each application has a route of its own, `POST /own`, which echoes the JSON that the framework has parsed. */
const frameworks: Readonly<Record<string, (rpc: HttpHandler) => Promise<Server>>> = {
  async Express(rpc) {
    const app = express();
    app.use("/rpc", rpc.node);
    app.use(express.json());
    app.post("/own", (request: Untyped, response: Untyped) => response.json(request.body));
    return listening(app.listen(0, host));
  },
  async Fastify(rpc) {
    const app = require("fastify")();
    app.post("/own", (request: Untyped) => request.body);
    return listenWithFastify(app, (request, reply) => rpc.fetch(toFetchRequest(request, reply)));
  },
  async "Fastify, with a hijacked reply"(rpc) {
    const app = require("fastify")();
    app.post("/own", (request: Untyped) => request.body);
    return listenWithFastify(app, (request, reply) => rpc.node(request.raw, reply.hijack().raw));
  },
  async Hono(rpc) {
    const app = new (require("hono").Hono)();
    app.all("/rpc/*", (c: Untyped) => rpc.fetch(c.req.raw));
    app.post("/own", async (c: Untyped) => c.json(await c.req.json()));
    return listening(require("@hono/node-server").serve({ fetch: app.fetch, hostname: host, port: 0 }));
  },
};

for (const [name, mount] of Object.entries(frameworks)) {
  const start = async (t: TestContext, setup: Setup = {}) => {
    const server = createShop(t, setup);
    const url = urlOf(t, await mount(httpHandler(server, setup.http)));
    return { server, url, shop: createFetchClient(Shop, { url: `${url}/rpc` }) };
  };

  describe(name, () => {
    test("calls, declared errors and streams work beside the application's own routes", async (t) => {
      const { url, shop } = await start(t, { http: { origins: ["https://app.example"] } });
      const long = { text: "ä".repeat(1_500_000) };
      assert.deepEqual(await shop.echo(long), long);
      await assert.rejects(shop.echo({ text: "sold" }), { error: "soldOut", data: { id: 2n ** 63n } });
      assert.deepEqual(await collect(shop.watch({ text: "a" })), [{ text: "a" }, { text: "a" }]);
      const own = await fetch(`${url}/own`, {
        method: "POST",
        body: "[1]",
        headers: { "content-type": "application/json" },
      });
      assert.deepEqual(await own.json(), [1]);
      const preflight = await fetch(`${url}/rpc/shop.Shop/echo`, {
        method: "OPTIONS",
        headers: { origin: "https://app.example" },
      });
      assert.equal(preflight.headers.get("access-control-allow-origin"), "https://app.example");

      const client = createClient({ target: `${url}/rpc`, transport: http() });
      t.after(() => client.close());
      assert.deepEqual(await collect(client.service(Shop).chat([long, { text: "b" }])), [long, { text: "b" }]);
    });

    test("a reader that pauses stops the handler, and one that leaves cancels it", async (t) => {
      const [cancelled, onCancel] = signal();
      let produced = 0;
      function* watch(_: unknown, context: Context): Generator<{ text: string }> {
        context.signal.addEventListener("abort", () => onCancel());
        for (; produced < 2000; produced++) yield { text: Buffer.alloc(50_000, produced).toString("hex") };
      }
      const { url } = await start(t, { handlers: { watch } });
      const aborter = new AbortController();
      const headers = { "content-type": "application/connect+json", "connect-accept-encoding": "identity" };
      const body = '\0\0\0\0\x0b{"text":""}';
      const response = await fetch(`${url}/rpc/shop.Shop/watch`, {
        method: "POST",
        headers,
        body,
        signal: aborter.signal,
      });
      assert.ok((await finalValue(() => produced + 1)) < 500, `${produced} replies were produced`);
      assert.equal(response.status, 200);
      aborter.abort();
      await cancelled;
    });

    test("aborting a unary call cancels its handler", async (t) => {
      const [started, onStart] = signal<AbortSignal>();
      const { shop } = await start(t, {
        handlers: { read: (_, context) => (onStart(context.signal), new Promise(() => {})) },
      });
      const aborter = new AbortController();
      const call = assert.rejects(shop.read({ text: "a" }, { signal: aborter.signal }), { code: "cancelled" });
      const cancelled = once(await started, "abort");
      aborter.abort();
      await Promise.all([call, cancelled]);
    });

    test("closing the server lets a running call end, and refuses later ones", async (t) => {
      const [started, onStart] = signal();
      const [released, release] = signal<{ text: string }>();
      const { server, shop } = await start(t, { handlers: { read: () => (onStart(), released) } });
      const running = shop.read({ text: "a" });
      await started;
      const closed = server.close();
      await assert.rejects(shop.echo({ text: "a" }), { code: "unavailable", handled: "no" });
      release({ text: "done" });
      assert.deepEqual(await running, { text: "done" });
      await closed;
    });
  });
}

test("behind express.json(), a call fails with a message that names the cause", async (t) => {
  const app = express()
    .use(express.json())
    .use("/rpc", httpHandler(createShop(t)).node);
  const shop = createFetchClient(Shop, { url: `${urlOf(t, await listening(app.listen(0, host)))}/rpc` });
  await assert.rejects(shop.echo({ text: "a" }), { code: "internal", message: /before the body parser/ });
});

test("behind a parser that keeps the bytes, as in Cloud Functions and NestJS, a call is served", async (t) => {
  const verify = (request: Untyped, _response: unknown, bytes: Buffer) => (request.rawBody = bytes);
  for (const parser of [express.json({ verify }), express.raw({ type: "*/*" })]) {
    const app = express().use(parser, httpHandler(createShop(t)).node);
    const url = urlOf(t, await listening(app.listen(0, host)));
    assert.deepEqual(await createFetchClient(Shop, { url }).echo({ text: "a" }), { text: "a" });
    const headers = { "content-type": "application/json", "content-encoding": "gzip" };
    const response = await fetch(`${url}/shop.Shop/echo`, { method: "POST", headers, body: gzipSync('{"text":"b"}') });
    assert.deepEqual(await response.json(), { text: "b" });
  }
});
