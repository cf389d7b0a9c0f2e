// Handlers inside another server. peers/frameworks mounts them in real Express, Fastify and Hono.
import assert from "node:assert/strict";
import { once } from "node:events";
import { Agent, createServer, IncomingMessage, request as post, type RequestListener, ServerResponse } from "node:http";
import { connect as connectHttp2, createServer as createHttp2Server } from "node:http2";
import { type AddressInfo, connect, type Socket } from "node:net";
import { type Duplex, PassThrough, type Readable } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import { test, type TestContext } from "node:test";
import { deflateSync, gzipSync } from "node:zlib";
import { createClient } from "@pipit/client";
import { type Context, RpcError } from "@pipit/core";
import type { Server } from "@pipit/server";
import { virtualClock } from "@pipit/simulation";
import { warningsOf } from "../../../../tooling/warnings.ts";
import { http, httpHandler } from "../../src/index.ts";
import { collect, createShop, enveloped, json, messagesOf, Shop, signal, summary } from "./adapters.ts";

const init = { method: "POST", body: json("a"), headers: { "content-type": "application/json" } };
const bodyParser = /^500 .*mount Pipit before the body parser/;

/** Starts an application, and returns the URL of the method `echo` in it. */
async function startApp(t: TestContext, listener: RequestListener): Promise<string> {
  const app = createServer(listener);
  t.after(() => app.close().closeAllConnections());
  await once(app.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${(app.address() as AddressInfo).port}/shop.Shop/echo`;
}

/** Calls `watch` with a client that keeps its connection open. Returns the response, once its first item is there. */
async function openStream(t: TestContext, port: number, httpVersion: string): Promise<Readable> {
  const [url, headers] = [`http://127.0.0.1:${port}`, { "content-type": "application/connect+json" }];
  let items: Readable;
  if (httpVersion === "2") {
    const session = connectHttp2(url).on("error", () => undefined);
    t.after(() => session.destroy());
    items = session.request({ ...headers, ":method": "POST", ":path": "/shop.Shop/watch" }).end(enveloped("a"));
  } else {
    const agent = new Agent({ keepAlive: true });
    t.after(() => agent.destroy());
    const sent = post(`${url}/shop.Shop/watch`, { method: "POST", headers, agent }).end(enveloped("a"));
    [items] = (await once(sent, "response")) as [Readable];
  }
  await once(items, "readable");
  return items;
}

/** Mounts a server in node:http2, and starts a request for one of its methods. */
async function postOverHttp2(t: TestContext, server: Server, method: string, type: string): Promise<Duplex> {
  const app = createHttp2Server(httpHandler(server).node as never).listen(0, "127.0.0.1");
  await once(app, "listening");
  const session = connectHttp2(`http://127.0.0.1:${(app.address() as AddressInfo).port}`);
  t.after(() => (session.destroy(), app.close()));
  const headers = { "content-type": type, "accept-encoding": "gzip" };
  return session.request({ ...headers, ":method": "POST", ":path": `/shop.Shop/${method}` });
}

test("a request whose body a parser has consumed fails with a message that says so", async (t) => {
  const rpc = httpHandler(createShop(t));
  const url = await startApp(t, (request, response) => void text(request).then(() => rpc.node(request, response)));
  assert.match(await summary(fetch(url, init)), bodyParser);
  for (const headers of [init.headers, { ...init.headers, "content-length": "12" }]) {
    const request = new Request(url, { ...init, headers });
    await request.text();
    assert.match(await summary(rpc.fetch(request)), bodyParser);
  }
});

test("limits.maxMetadataBytes applies if it is set, also to a WebSocket handshake", async (t) => {
  const limited = httpHandler(createShop(t, { server: { limits: { maxMetadataBytes: 9000 } } }));
  const withCookie = (bytes: number) => ({ ...init, headers: { ...init.headers, cookie: "x".repeat(bytes) } });
  const app = createServer(limited.node).on("upgrade", limited.upgrade);
  t.after(() => app.close().closeAllConnections());
  await once(app.listen(0, "127.0.0.1"), "listening");
  const { port } = app.address() as AddressInfo;
  const url = `http://127.0.0.1:${port}/shop.Shop/echo`;
  for (const send of [fetch, limited.fetch]) {
    assert.equal((await send(new Request(url, withCookie(8000)))).status, 200);
    assert.match(
      await summary(send(new Request(url, withCookie(9000)))),
      /^431 .*resource_exhausted.*maxMetadataBytes/,
    );
  }
  const upgrade = `GET / HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: websocket\r\ncookie: ${"x".repeat(9000)}`;
  assert.match(await text(connect(port, "127.0.0.1").end(`${upgrade}\r\n\r\n`)), /^HTTP\/1.1 431 /);
  assert.equal((await httpHandler(createShop(t)).fetch(new Request(url, withCookie(200_000)))).status, 200);
});

test("a body that the platform has buffered is served, as it was sent or decompressed", async (t) => {
  const rpc = httpHandler(createShop(t, { server: { limits: { maxMessageBytes: 300_000 } } }));
  let parsed: object | undefined;
  const url = await startApp(t, (request, response) => {
    void buffer(request).then((rawBody) => rpc.node(Object.assign(request, parsed ?? { rawBody, body: {} }), response));
  });
  const long = json("x".repeat(200_000));
  const send = (body: string | Buffer, encoding = "identity") =>
    summary(fetch(url, { ...init, body, headers: { ...init.headers, "content-encoding": encoding } }));
  const encodings = Object.entries({ identity: long, gzip: gzipSync(long), deflate: deflateSync(long) });
  for (parsed of [undefined, { body: Buffer.from(long) }]) {
    for (const [encoding, body] of encodings) assert.equal(await send(body, encoding), `200 ${long}`);
  }
  parsed = { body: Buffer.from(json("x".repeat(300_000))) };
  assert.match(await send(gzipSync("{}"), "gzip"), /^429 .*maxMessageBytes/);

  parsed = undefined;
  const body = Buffer.concat(Array.from({ length: 25 }, () => enveloped("x".repeat(10_000))));
  const headers = { "content-type": "application/connect+json" };
  const replies = await messagesOf(fetch(url.replace("echo", "upload"), { method: "POST", headers, body }));
  assert.deepEqual(replies, [{ text: "x".repeat(250_000) }, {}]);
});

test("a request that middleware has paused is read", async (t) => {
  const rpc = httpHandler(createShop(t));
  const url = await startApp(t, (request, response) => rpc.node(request.pause(), response));
  assert.equal(await summary(fetch(url, init)), `200 ${json("a")}`);
});

test("the cookies and Vary that middleware has set are kept beside the call's", async (t) => {
  const echo = (request: { text: string }, { replyMetadata }: Context) => {
    replyMetadata.append("set-cookie", "a=1").append("set-cookie", "b=2");
    return request;
  };
  const rpc = httpHandler(createShop(t, { handlers: { echo } }), { origins: ["*"] });
  const url = await startApp(t, (request, response) => {
    response.setHeader("set-cookie", "session=1").setHeader("vary", "cookie").setHeader("content-type", "text/html");
    rpc.node(request, response);
  });
  const { headers } = await fetch(url, init);
  assert.deepEqual(headers.getSetCookie(), ["session=1", "a=1", "b=2"]);
  assert.deepEqual([headers.get("vary"), headers.get("content-type")], ["cookie, origin", "application/json"]);
});

test("headers survive middleware that wraps writeHead without support for a flat list, as morgan 1.10.0", async (t) => {
  const rpc = httpHandler(createShop(t));
  const url = await startApp(t, (request, response) => {
    const writeHead = response.writeHead.bind(response);
    response.writeHead = (status: number) => writeHead(status);
    rpc.node(request, response);
  });
  assert.equal((await fetch(url, init)).headers.get("content-type"), "application/json");
});

test("a host finds the reply's headers with getHeaders()", async (t) => {
  const rpc = httpHandler(createShop(t));
  const [finished, onFinish] = signal<unknown>();
  const url = await startApp(t, (request, response) => {
    response.on("finish", () => onFinish(response.getHeaders()["content-type"]));
    rpc.node(request, response);
  });
  await summary(fetch(url, init));
  assert.equal(await finished, "application/json");
});

test("a stream is served if the socket is a plain object, and write() returns nothing, as in peers/lambda", async (t) => {
  const request = new IncomingMessage({} as Socket);
  const headers = { "content-type": "application/connect+json" };
  Object.assign(request, { method: "POST", url: "/shop.Shop/watch", headers, complete: true });
  request.push(enveloped("a"));
  request.push(null);
  const chunks: Uint8Array[] = [];
  const [ended, onEnd] = signal();
  const response = Object.assign(new ServerResponse(request), {
    write: (chunk: Uint8Array) => void chunks.push(chunk),
    end: (chunk: Uint8Array) => onEnd(void chunks.push(chunk)),
  });
  response.assignSocket(new PassThrough() as Duplex as Socket);
  const items = ["a", "b", "c"].map((letter) => ({ text: letter.repeat(100_000) }));
  httpHandler(createShop(t, { handlers: { watch: () => items } })).node(request, response);
  await ended;
  assert.deepEqual(await messagesOf(new Response(Buffer.concat(chunks))), [...items, {}]);
});

test("a call does not run if middleware has already answered its request", async (t) => {
  const server = createShop(t);
  const rpc = httpHandler(server);
  const [ended, onEnd] = signal();
  const url = await startApp(t, (request, response) => {
    rpc.node(request, response.writeHead(401));
    request.resume().on("end", () => onEnd(void response.end()));
  });
  assert.equal(await summary(fetch(url, init)), "401 ");
  await ended;
  assert.equal(server.stats().calls.started, 0);
});

test("a reply is dropped without an error if timeout middleware has answered first", async (t) => {
  let pending: ServerResponse;
  const echo = (request: { text: string }) => (pending.writeHead(503).end("Too slow"), request);
  const onError = t.mock.fn();
  const server = createShop(t, { handlers: { echo }, server: { onError } });
  const rpc = httpHandler(server);
  const url = await startApp(t, (request, response) => rpc.node(request, (pending = response)));
  assert.equal(await summary(fetch(url, init)), "503 Too slow");
  assert.equal(onError.mock.callCount(), 0);
  await server.close({ graceMs: 600_000 });
});

test("each quiet stream that timeout middleware answers is cancelled, although its socket is reused", async (t) => {
  let pending: ServerResponse;
  const signals: AbortSignal[] = [];
  async function* watch(item: { text: string }, context: Context): AsyncGenerator<{ text: string }> {
    signals.push(context.signal);
    setImmediate(() => pending.writeHead(503).end());
    await once(context.signal, "abort");
    yield item;
  }
  const rpc = httpHandler(createShop(t, { handlers: { watch } }));
  const url = await startApp(t, (request, response) => rpc.node(request, (pending = response)));
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  t.after(() => agent.destroy());
  const options = { method: "POST", headers: { "content-type": "application/connect+json" }, agent };
  for (const isReused of [false, true, true]) {
    const sent = post(new URL("watch", url), options).end(enveloped("a"));
    const [response] = (await once(sent, "response")) as [Readable];
    await text(response);
    assert.equal(sent.reusedSocket, isReused);
  }
  assert.deepEqual([signals[0]?.aborted, signals[1]?.aborted], [true, true]);
});

for (const [httpVersion, createApp] of [
  ["1.1", createServer],
  ["2", createHttp2Server as never as typeof createServer],
] as const) {
  for (const next of ["an item", "its end", "an error", "the server's close", "nothing"]) {
    test(`a stream over HTTP/${httpVersion} is cancelled if the application ends its response, and ${next} follows`, async (t) => {
      const [loggedOut, logOut] = signal();
      const [cancelled, onCancel] = signal<RpcError>();
      const server = createShop(t, {
        handlers: {
          async *watch(item, context) {
            context.signal.addEventListener("abort", () => onCancel(context.signal.reason as RpcError));
            yield item;
            await loggedOut;
            if (next === "an item") yield item;
            if (next === "an error") throw new RpcError("aborted", "No");
            if (next !== "its end") await cancelled;
          },
        },
      });
      const rpc = httpHandler(server);
      const app = createApp(rpc.node);
      // The idle connection must stay open, since its close would cancel the call too.
      app.keepAliveTimeout = 0;
      app.on("connection", (socket) => t.after(() => socket.destroy()));
      t.after(() => app.close());
      await once(app.listen(0, "127.0.0.1"), "listening");
      const requested = once(app, "request");
      const { port } = app.address() as AddressInfo;
      const items = await openStream(t, port, httpVersion);
      const [, response] = (await requested) as [unknown, ServerResponse];
      response.end();
      if (next === "the server's close") void server.close({ graceMs: 0 });
      logOut();
      await once(items.resume(), "end");
      // A handler that has ended by itself needs no cancellation.
      if (next === "an item" || next === "nothing") assert.equal((await cancelled).code, "cancelled");
      await server.close({ graceMs: 600_000 });
    });
  }
}

test("an upgrade that no handler claims can be reset", async (t) => {
  const server = createShop(t);
  const app = createServer().listen(0, "127.0.0.1");
  for (const basePath of ["/v1", "/v2"]) app.on("upgrade", httpHandler(server, { basePath }).upgrade);
  t.after(() => app.close());
  await once(app, "listening");
  const client = connect((app.address() as AddressInfo).port, "127.0.0.1");
  client.write("GET /other HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n");
  const [, socket] = (await once(app, "upgrade")) as [unknown, Socket];
  assert.equal(socket.writable, true);
  client.resetAndDestroy();
  // `once` would listen for the error itself.
  assert.equal(await new Promise((resolve) => socket.on("close", resolve)), true);
});

test("a WebSocket whose client left while the application checked it is not counted", async (t) => {
  const server = createShop(t, { server: { identify: () => "ada" } });
  const rpc = httpHandler(server);
  const app = createServer().listen(0, "127.0.0.1");
  t.after(() => app.close());
  await once(app, "listening");
  const headers = "connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-protocol: pipit.v1\r\n";
  const version = `sec-websocket-version: 13\r\nsec-websocket-key: ${"A".repeat(22)}==\r\n`;
  const client = connect((app.address() as AddressInfo).port, "127.0.0.1").on("error", () => undefined);
  client.write(`GET / HTTP/1.1\r\nhost: a\r\n${headers}${version}\r\n`);
  const event = (await once(app, "upgrade")) as Parameters<typeof rpc.upgrade>;
  await once(event[1].destroy(), "close");
  rpc.upgrade(...event);
  assert.equal(server.stats().connections, 0);
});

test("the node handler also serves the compatibility API of node:http2", async (t) => {
  const [started, onStart] = signal<AbortSignal>();
  const server = createShop(t, {
    handlers: { read: (_, context) => (onStart(context.signal), new Promise(() => {})) },
  });
  const app = createHttp2Server(httpHandler(server).node as never).listen(0, "127.0.0.1");
  await once(app, "listening");
  const target = `127.0.0.1:${(app.address() as AddressInfo).port}`;
  const client = createClient({ target, transport: http({ httpVersion: "2" }) });
  t.after(() => client.close().then(() => app.close()));
  const shop = client.service(Shop);
  const long = { text: "x".repeat(200_000) };
  assert.deepEqual(await shop.echo(long), long);
  assert.deepEqual(await collect(shop.chat([long, long])), [long, long]);
  const aborter = new AbortController();
  const call = assert.rejects(shop.read(long, { signal: aborter.signal }), { code: "cancelled" });
  const cancelled = once(await started, "abort");
  aborter.abort();
  await Promise.all([call, cancelled]);
});

test("an upload that a client of node:http2 resets with NO_ERROR is cancelled, and not taken as complete", async (t) => {
  const [started, onStart] = signal();
  const [ended, onEnd] = signal<unknown>();
  const upload = async (items: AsyncIterable<unknown>) => {
    try {
      for await (const _ of items) onStart();
      onEnd("complete");
    } catch (error) {
      onEnd((error as RpcError).code);
    }
    return { text: "" };
  };
  const stream = await postOverHttp2(t, createShop(t, { handlers: { upload } }), "upload", "application/connect+json");
  stream.write(enveloped("a"));
  await started;
  stream.destroy();
  assert.equal(await ended, "cancelled");
});

// An equal warning is emitted only once, so each method has its own header.
for (const [method, header] of Object.entries({ echo: "etag", zip: "location", watch: "age" })) {
  test(`headers that node:http2 refuses end the request with a warning [${method}]`, async (t) => {
    const reply = (_: unknown, { replyMetadata }: Context) => {
      replyMetadata.append(header, "1").append(header, "2");
      return { text: "x".repeat(200_000) };
    };
    const server = createShop(t, { handlers: { echo: reply, zip: reply, watch: (...args) => [reply(...args)] } });
    const isStream = method === "watch";
    const warnings = await warningsOf(async () => {
      const stream = await postOverHttp2(t, server, method, isStream ? "application/connect+json" : "application/json");
      await once(stream.end(isStream ? enveloped("a") : json("a")).resume(), "close");
    });
    assert.match(warnings.join(), new RegExp(`"${header}" must only have a single value`));
    await server.close({ graceMs: 600_000 });
  });
}

test("a mounted handler has no address, is not registered, and cannot be added to a closed server", async (t) => {
  const server = createShop(t, { server: { registry: { register: () => assert.fail("Registered") } as never } });
  const rpc = httpHandler(server);
  assert.deepEqual(server.stats().addresses, []);
  await server.close();
  assert.match(await summary(rpc.fetch(new Request("http://shop.test/shop.Shop/echo", init))), /^503 /);
  assert.throws(() => httpHandler(server), /closed/);
});

test("a draining handler closes a proxy's connection only once the application has stopped listening", async (t) => {
  const [started, onStart] = signal();
  const server = createShop(t, { handlers: { read: () => (onStart(), new Promise(() => {})) } });
  const rpc = httpHandler(server);
  const app = createServer((request, response) => {
    if (request.headers["x-last"] !== undefined) app.close();
    rpc.node(request, response);
  });
  t.after(() => app.close().closeAllConnections());
  await once(app.listen(0, "127.0.0.1"), "listening");
  void rpc.fetch(new Request("http://shop.test/shop.Shop/read", init));
  await started;
  void server.drain();
  const proxy = connect((app.address() as AddressInfo).port, "127.0.0.1");
  for (const [header, expected] of [
    ["x-first", /^HTTP\/1.1 200 .*connection: keep-alive/is],
    ["x-last", /^HTTP\/1.1 200 .*connection: close/is],
  ] as const) {
    const headers = `host: a\r\n${header}: 1\r\ncontent-type: application/json\r\ncontent-length: ${init.body.length}`;
    proxy.write(`POST /shop.Shop/echo HTTP/1.1\r\n${headers}\r\n\r\n${init.body}`);
    assert.match(String((await once(proxy, "data"))[0]), expected);
  }
});

test("a request that is still in middleware when the application and the server close is served", async (t) => {
  const server = createShop(t, { server: { clock: virtualClock() } });
  const rpc = httpHandler(server);
  let closed: Promise<void> | undefined;
  const app = createServer((request, response) => {
    if (request.headers["x-last"] === undefined) return rpc.node(request, response);
    app.close();
    closed = server.close();
    setImmediate(() => rpc.node(request, response));
  });
  await once(app.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(app.address() as AddressInfo).port}/shop.Shop/echo`;
  for (const headers of [init.headers, { ...init.headers, "x-last": "1" }]) {
    assert.equal(await summary(fetch(url, { ...init, headers })), `200 ${init.body}`);
  }
  await closed;
});

test("a header that middleware has set to undefined or null is absent", async (t) => {
  const rpc = httpHandler(createShop(t, { server: { identify: ({ metadata }) => metadata.text("x-user") } }));
  for (const user of [undefined, null]) {
    const url = await startApp(t, (request, response) => {
      Object.assign(request.headers, { "x-user": user });
      rpc.node(request, response);
    });
    for (const headers of [init.headers, { ...init.headers, "x-user": "admin" }]) {
      assert.match(await summary(fetch(url, { ...init, headers })), /^401 /);
    }
  }
});

test("a client that resets its connection is not taken for a trusted proxy", async (t) => {
  const [address, onCall] = signal<string>();
  const server = createShop(t, { handlers: { echo: (request, { peer }) => (onCall(peer.address), request) } });
  const rpc = httpHandler(server, { trustedProxies: ["10.0.0.0/8"] });
  const url = await startApp(t, (request, response) => {
    client.resetAndDestroy();
    rpc.node(request, response);
  });
  const client: Socket = connect(Number(new URL(url).port), "127.0.0.1");
  const headers = `host: a\r\nx-forwarded-for: 10.1.1.1\r\ncontent-type: application/json\r\ncontent-length: ${init.body.length}`;
  client.write(`POST /shop.Shop/echo HTTP/1.1\r\n${headers}\r\n\r\n${init.body}`);
  assert.match(await address, /^(?:0\.0\.0\.0|127\.0\.0\.1):/);
});

test("a client of node:http2 whose socket closes during middleware is not taken for a trusted proxy", async (t) => {
  const [address, onCall] = signal<string>();
  const server = createShop(t, { handlers: { echo: (request, { peer }) => (onCall(peer.address), request) } });
  const rpc = httpHandler(server, { trustedProxies: ["10.0.0.0/8"] });
  const app = createHttp2Server();
  t.after(() => app.close());
  await once(app.listen(0, "127.0.0.1"), "listening");
  const session = connectHttp2(`http://127.0.0.1:${(app.address() as AddressInfo).port}`).on("error", () => undefined);
  t.after(() => session.destroy());
  const path = { ":method": "POST", ":path": "/shop.Shop/echo" };
  const sent = session.request({ ...path, ...init.headers, "x-forwarded-for": "10.1.1.1" });
  sent.on("error", () => undefined).end(init.body);
  const [socket] = (await once(app, "connection")) as [Socket];
  const [request, response] = (await once(app, "request")) as [IncomingMessage, ServerResponse];
  const rawBody = await buffer(request);
  // As after a reset. The stream learns of it only in a later turn of the event loop.
  socket.destroy();
  rpc.node(Object.assign(request, { rawBody }), response);
  assert.equal(await address, "0.0.0.0:0");
});
