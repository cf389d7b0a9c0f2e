// What the calls that are still open get when the grace period of a shutdown ends.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { Agent, createServer as createHttpServer, request } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { text as textOf } from "node:stream/consumers";
import { finished } from "node:stream/promises";
import { test, type TestContext } from "node:test";
import { type Context, RpcError } from "@pipit/core";
import { userAgent } from "@pipit/grpc/internal";
import { virtualClock } from "@pipit/simulation";
import { createFetchClient } from "../../src/client.ts";
import { http, httpHandler } from "../../src/index.ts";
import {
  collect,
  createShop,
  describeAdapters,
  enveloped,
  envelopesOf,
  finalValue,
  json,
  messagesOf,
  type Setup,
  Shop,
  signal,
  streamOf,
} from "./adapters.ts";

const host = "127.0.0.1";

const closing = {
  error: { code: "unavailable", message: "The server is closing" },
  metadata: { "pipit-handled": ["maybe"] },
};

/** Sends the request back, and then stays open until it is cancelled. */
async function* watch<T>(item: T, context: Pick<Context, "signal">): AsyncGenerator<T> {
  yield item;
  await once(context.signal, "abort");
}

/** Reads a response until it ends or loses its connection. */
async function receivedOf({ body }: Response): Promise<Response> {
  const chunks: Uint8Array[] = [];
  await body?.pipeTo(new WritableStream({ write: (chunk) => void chunks.push(chunk) })).catch(() => undefined);
  return new Response(Buffer.concat(chunks));
}

describeAdapters((start, adapter) => {
  // HTTP/2 ends all streams of the connection with GOAWAY and a close.
  if (adapter === "HTTP/2 on a port") return;

  test("a stream that has begun ends with unavailable, and its handler is cancelled", async (t) => {
    const [cancelled, onCancel] = signal<unknown>();
    const { server, send } = await start(t, {
      handlers: {
        watch(item, context) {
          context.signal.addEventListener("abort", () => onCancel(context.signal.reason));
          return watch(item, context);
        },
      },
    });
    const response = receivedOf(await send("watch", streamOf(enveloped("a"))));
    await server.close({ graceMs: 1 });
    assert.deepEqual(await messagesOf(response), [{ text: "a" }, closing]);
    assert.equal(RpcError.from(await cancelled).code, "unavailable");
  });

  test("a gRPC-Web stream ends with the status UNAVAILABLE", async (t) => {
    const { server, send } = await start(t, { handlers: { watch } });
    const grpcWeb = { "content-type": "application/grpc-web+json" };
    const response = receivedOf(await send("watch", streamOf(enveloped("a"), grpcWeb)));
    await server.close({ graceMs: 0 });
    assert.match(await (await response).text(), /{"text":"a"}.*grpc-status: 14\r\n/s);
  });

  test("a stream whose request is still open gets its last message", async (t) => {
    const { server, send } = await start(t);
    const [ended, end] = signal();
    t.after(() => end());
    async function* requests(): AsyncGenerator<Uint8Array> {
      yield enveloped("a");
      await ended;
    }
    const response = receivedOf(await send("chat", streamOf(requests())));
    await server.close({ graceMs: 0 });
    assert.deepEqual(await messagesOf(response), [{ text: "a" }, closing]);
  });

  test("the last message follows an item that is still being compressed", async (t) => {
    const { server, send } = await start(t, {
      // The connection's last second does not run out on a slow machine.
      server: { clock: virtualClock() },
      handlers: {
        async *watch(_, context) {
          const text = randomBytes(200_000).toString("hex");
          setImmediate(() => void server.close({ graceMs: 0 }));
          yield* watch({ text }, context);
        },
      },
    });
    const response = await send("watch", streamOf(enveloped("a"), { "connect-accept-encoding": "gzip" }));
    const [item, last, ...others] = await collect(envelopesOf(await receivedOf(response)));
    assert.deepEqual([item?.[0], JSON.parse(String(last?.[1])), others], [1, closing, []]);
  });

  test("calls without response headers get no answer from Pipit, so that a proxy can try the next server", async (t) => {
    const never = new Promise<never>(() => undefined);
    const { server, send } = await start(t, {
      handlers: {
        read: () => never,
        async *watch() {
          yield await never;
        },
      },
    });
    const sent = [send("read"), send("watch", streamOf(enveloped("a")))];
    const outcomes = Promise.all(sent.map((response) => response.then(({ status }) => status).catch(() => "cut")));
    while (server.stats().inFlight < 2) await new Promise(setImmediate);
    await server.close({ graceMs: 0 });
    // A fetch handler cannot close the connection.
    assert.deepEqual(await outcomes, adapter === "a fetch handler" ? [503, 503] : ["cut", "cut"]);
  });
});

/** Starts the stream `watch` on a raw connection to a port. The server's time is virtual. */
async function openStream(t: TestContext, handlers: NonNullable<Setup["handlers"]>) {
  const clock = virtualClock();
  const server = createShop(t, { server: { clock }, handlers });
  const socket = connect((await server.listen({ transport: http() })).port, "127.0.0.1");
  t.after(() => socket.destroy());
  const post = (method: string, type: string, body: Uint8Array): void => {
    const fields = `host: a\r\ncontent-type: ${type}\r\ncontent-length: ${body.length}\r\n`;
    socket.write(Buffer.concat([Buffer.from(`POST /shop.Shop/${method} HTTP/1.1\r\n${fields}\r\n`), body]));
  };
  socket.cork();
  post("watch", "application/connect+json", enveloped("a"));
  // Pipelined behind the stream.
  post("echo", "application/json", Buffer.from(json("b")));
  socket.uncork();
  await once(socket, "readable");
  return { clock, server, socket };
}

/** A stream that sends until backpressure stops it. */
function flood() {
  let count = 0;
  function* items(): Generator<{ text: string }> {
    for (; ; count++) yield { text: "x".repeat(100_000) };
  }
  return { items, untilBackedUp: () => finalValue(() => count) };
}

/** The last message, without the empty chunk that completes a response, after which a client reuses its connection. */
const lastChunk = /"The server is closing".*}\r\n$/;

test("the connection closes after the last message, and a request that waited behind the stream does not run", async (t) => {
  const { server, socket } = await openStream(t, { watch });
  await server.close({ graceMs: 0 });
  assert.match(await textOf(socket), lastChunk);
  assert.equal(server.stats().calls.started, 1);
});

test("a client that is behind in reading still gets the last message", async (t) => {
  const { items, untilBackedUp } = flood();
  const { server, socket } = await openStream(t, { watch: items });
  await untilBackedUp();
  await server.close({ graceMs: 0 });
  assert.match((await textOf(socket)).slice(-200), lastChunk);
});

test("a client that does not read loses its connection a second after the close", async (t) => {
  const { items, untilBackedUp } = flood();
  const { clock, server, socket } = await openStream(t, { watch: items });
  await untilBackedUp();
  await server.close({ graceMs: 0 });
  await clock.advance(1000);
  assert.doesNotMatch((await textOf(socket).catch(() => "")).slice(-200), lastChunk);
});

test("a request after the last message is not lost on the closing connection", async (t) => {
  const server = createShop(t, { handlers: { watch } });
  const { port } = await server.listen({ transport: http() });
  const agent = new Agent({ keepAlive: true });
  t.after(() => agent.destroy());
  const headers = { "content-type": "application/connect+json" };
  const post = () =>
    request({ host, port, agent, method: "POST", path: "/shop.Shop/watch", headers }).end(enveloped("a"));
  const [response] = await once(post(), "response");
  void server.close({ graceMs: 0 });
  await textOf(response).catch(() => undefined);
  const [error] = await once(post(), "error");
  assert.equal(error.code, "ECONNREFUSED");
});

/** Starts a proxy that only pipes responses, as Vite's does. */
async function startProxy(t: TestContext, port: number): Promise<string> {
  const proxy = createHttpServer((incoming, outgoing) => {
    const { url: path, headers } = incoming;
    const upstream = request({ host, port, method: "POST", path, headers, agent: false }, (response) => {
      response.pipe(outgoing.writeHead(response.statusCode as number, response.headers));
    });
    incoming.pipe(upstream);
  });
  await once(proxy.listen(0, host), "listening");
  t.after(() => proxy.close().closeAllConnections());
  return `http://${host}:${(proxy.address() as AddressInfo).port}`;
}

test("the fetch client gets the error through a proxy that hides the lost connection", async (t) => {
  const server = createShop(t, { handlers: { watch } });
  const url = await startProxy(t, (await server.listen({ transport: http() })).port);
  const items = createFetchClient(Shop, { url }).watch({ text: "a" })[Symbol.asyncIterator]();
  await items.next();
  const failure = assert.rejects(items.next(), { code: "unavailable", message: /The server is closing/ });
  await server.close({ graceMs: 0 });
  await failure;
});

test("the fetch client reads a body whose end follows the error unavailable, so that its connection is reused", async () => {
  const error = Buffer.from(JSON.stringify({ error: { code: "unavailable" } }));
  let isReadToEnd = false;
  async function* body(): AsyncGenerator<Uint8Array> {
    yield Uint8Array.of(2, 0, 0, 0, error.length, ...error);
    await new Promise(setImmediate);
    isReadToEnd = true;
  }
  const headers = { "content-type": "application/connect+json" };
  const fetch = async () => new Response(body() as never, { headers });
  const items = createFetchClient(Shop, { url: `http://${host}`, fetch }).watch({ text: "a" });
  await assert.rejects(collect(items), { code: "unavailable" });
  assert.ok(isReadToEnd);
});

test("a stream with a mock socket, as from Fastify's inject(), is only cut", async (t) => {
  const server = createShop(t, { handlers: { watch } });
  const handler = httpHandler(server);
  const app = createHttpServer((incoming, outgoing) => {
    incoming.socket = new EventEmitter() as never;
    handler.node(incoming, outgoing);
  });
  await once(app.listen(0, host), "listening");
  t.after(() => app.close());
  const url = `http://${host}:${(app.address() as AddressInfo).port}`;
  const items = createFetchClient(Shop, { url }).watch({ text: "a" })[Symbol.asyncIterator]();
  await items.next();
  await Promise.all([assert.rejects(items.next(), { code: "unavailable" }), server.close({ graceMs: 0 })]);
});

for (const [sender, field] of [
  ["createClient", { "user-agent": userAgent }],
  ["createClient behind a proxy that replaces user-agent", { "pipit-retries": "1" }],
] as const) {
  test(`${sender} only loses its connection, because its retry is then free`, async (t) => {
    const server = createShop(t, { handlers: { watch } });
    const { port } = await server.listen({ transport: http() });
    const headers = { "content-type": "application/connect+json", ...field };
    const sent = request({ host, port, method: "POST", path: "/shop.Shop/watch", headers }).end(enveloped("a"));
    const [response] = await once(sent, "response");
    let received = "";
    const ended = finished(response.on("data", (chunk: Buffer) => (received += chunk.toString())));
    await Promise.all([server.close({ graceMs: 0 }), assert.rejects(ended)]);
    assert.doesNotMatch(received, /The server is closing/);
  });
}
