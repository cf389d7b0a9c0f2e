// The full client against plain node:http servers, which stand in for proxies and for other Connect servers.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { type AddressInfo, createServer as createNetServer, type Server, type Socket } from "node:net";
import { test, type TestContext } from "node:test";
import zlib, { gunzipSync, gzipSync } from "node:zlib";
import { type ClientOptions, createClient } from "@pipit/client";
import { string, struct } from "@pipit/codec";
import { type ByteTransport, type RpcError, serverStream, service, systemClock, unary } from "@pipit/core";
import { http } from "@pipit/http";
import { tcpStreams } from "@pipit/transport-tcp";
import { identity, trusting } from "../../transport-tcp/test/fixtures.ts";
import { createHttpTransport } from "../src/http.ts";
import { toEnvelope } from "../src/rules/envelope.ts";

const Text = struct({ text: string });
const Echo = service("test.Echo", {
  say: unary(Text, Text),
  look: unary(Text, Text, { idempotency: "safe" }),
  zip: unary(Text, Text, { compress: true }),
  list: serverStream(Text, Text),
});
const hello = { text: "hello" };
const json = { "content-type": "application/json" };
const reply: RequestListener = (_, response) => response.writeHead(200, json).end(JSON.stringify(hello));

type Listener = (...event: Parameters<RequestListener>) => unknown;

/** Starts a server, and a client whose target has the path `/rpc`. */
async function start(t: TestContext, server: Server | Listener, options: Partial<ClientOptions> = {}) {
  const listening = typeof server === "function" ? createServer(server) : server;
  const sockets: Socket[] = [];
  listening.on("connection", (socket) => sockets.push(socket.on("error", () => undefined)));
  await once(listening.listen(0, "127.0.0.1"), "listening");
  const target = `http://127.0.0.1:${(listening.address() as AddressInfo).port}/rpc`;
  const client = createClient({ target, transport: http(), defaults: { timeoutMs: 60_000 }, ...options });
  t.after(async () => {
    await client.close({ graceMs: 0 });
    for (const socket of sockets) socket.destroy();
    listening.close();
  });
  return { ...client.service(Echo), sockets, client };
}

/** A server that answers the first bytes of each connection with `response`, and closes. */
function answering(response: string): Server {
  return createNetServer((socket) => socket.once("data", () => socket.end(response)));
}

test("a call is a POST of JSON below the target's path, with its timeout and metadata", async (t) => {
  const { say } = await start(t, async (request, response) => {
    const { method, url, headers } = request;
    const body = Buffer.concat(await request.toArray()).toString();
    const text = [method, url, headers["content-type"], headers["user-agent"], headers["x-user"], body].join(" ");
    assert.ok(Number(headers["connect-timeout-ms"]) <= 60_001);
    response.writeHead(200, json).end(JSON.stringify({ text }));
  });
  assert.equal(
    (await say(hello, { metadata: { "x-user": "ann" } })).text,
    'POST /rpc/test.Echo/say application/json pipit ann {"text":"hello"}',
  );
  for (const name of ["connect-timeout-ms", "content-encoding", "content-length", "host", "expect"]) {
    await assert.rejects(say(hello, { metadata: { [name]: "1" } }), { code: "invalid_argument", message: /over HTTP/ });
  }
});

test("consecutive calls share a socket, and a burst opens no more than limits.maxStreams", async (t) => {
  const { say, sockets } = await start(t, reply, { limits: { maxStreams: 5 } });
  for (let i = 0; i < 20; i++) await say(hello);
  assert.equal(sockets.length, 1);
  const replies = await Promise.all(Array.from({ length: 200 }, () => say(hello)));
  assert.deepEqual(new Set(replies.map(({ text }) => text)), new Set(["hello"]));
  assert.ok(sockets.length > 1 && sockets.length <= 5, `${sockets.length} sockets`);
});

test("a burst starts few TLS handshakes at once while they are slow, and more while they are quick", async (t) => {
  for (const [handshakeMs, expected] of [
    [1000, 4],
    [0, 32],
  ] as const) {
    const tcp = tcpStreams();
    let [nowMs, open, most] = [0, 0, 0];
    const connect: ByteTransport["connect"] = async (...to) => {
      most = Math.max(most, ++open);
      const stream = await tcp.connect(...to);
      open--;
      nowMs += handshakeMs;
      return stream;
    };
    const held: Parameters<RequestListener>[] = [];
    const replyToAll: RequestListener = (...event) => {
      if (held.push(event) === 100) for (const one of held) reply(...one);
    };
    const { say } = await start(t, replyToAll, {
      transport: createHttpTransport({ ...tcp, connect, isSecured: true }),
      clock: {
        ...systemClock,
        now: () => nowMs,
        after: (ms, run) => (ms === 0 ? systemClock.after(0, run) : () => {}),
      },
      defaults: { timeoutMs: Infinity },
    });
    await Promise.all(Array.from({ length: 100 }, () => say(hello)));
    assert.equal(most, expected);
  }
});

test("a socket is not reused near the server's keep-alive timeout", async (t) => {
  let skippedMs = 0;
  const clock = { ...systemClock, now: () => systemClock.now() + skippedMs };
  const { say, sockets } = await start(t, createServer({ keepAliveTimeout: 200_000 }, reply), { clock });
  for (const [idleMs, count] of [
    [0, 1],
    [100_000, 1],
    [190_000, 2],
  ] as const) {
    skippedMs += idleMs;
    await new Promise((resolve) => setImmediate(resolve));
    await say(hello);
    assert.equal(sockets.length, count);
  }
});

for (const [how, farewell] of Object.entries({
  silently: "",
  "with a 408": "HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n",
})) {
  test(`if the server closes a reused socket ${how} as a request arrives, only a safe call is resent`, async (t) => {
    const used = new Set<Socket>();
    const { say, look } = await start(
      t,
      (request, response) => {
        if (used.has(request.socket)) return void request.socket.end(farewell);
        used.add(request.socket);
        reply(request, response);
      },
      { retry: { budget: { ratio: 0, perSecond: 0 }, baseMs: 1 }, connection: { backoff: { baseMs: 1, maxMs: 1 } } },
    );
    for (let i = 0; i < 15; i++) assert.deepEqual(await look(hello), hello);
    await assert.rejects(say(hello), { code: "unavailable", handled: "maybe" });
    assert.deepEqual(await say(hello), hello);
  });
}

test("a socket that the server has closed while it was idle fails no call", async (t) => {
  const { say, sockets } = await start(t, reply, { retries: false });
  await say(hello);
  const [first] = sockets as [Socket];
  await once(first.end("HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n"), "close");
  assert.deepEqual(await say(hello), hello);
});

test("a second response that closely follows the first never answers the next call", async (t) => {
  const stale = Buffer.from(
    'HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: 12\r\n\r\n{"text":"x"}',
  );
  const tcp = tcpStreams();
  const after = (ticks: number, run: () => void): void =>
    ticks === 0 ? run() : process.nextTick(after, ticks - 1, run);
  // node:http takes several ticks to release a socket.
  for (let ticks = 0; ticks < 8; ticks++) {
    const connect: ByteTransport["connect"] = async (...to) => {
      const stream = await tcp.connect(...to);
      const startStream = stream.start.bind(stream);
      stream.start = (handler) =>
        startStream({
          onData(chunk) {
            handler.onData(chunk);
            after(ticks, () => handler.onData(stale));
          },
          onDrain: () => handler.onDrain(),
          onEnd: () => handler.onEnd(),
          onClose: (error) => handler.onClose(error),
        });
      return stream;
    };
    const { say, sockets } = await start(t, reply, {
      transport: createHttpTransport({ ...tcp, connect }),
      retries: false,
    });
    assert.deepEqual([await say(hello), await say(hello), sockets.length], [hello, hello, 2], `after ${ticks} ticks`);
  }
});

test("a proxy's error page gets the code of its status, and stays out of the message", async (t) => {
  let status = 0;
  const { say, list, sockets } = await start(
    t,
    (_, response) => {
      const headers = { "content-type": "text/html", "retry-after": "7", location: "/other" };
      response.writeHead(status, headers).end("<html>secret</html>");
    },
    { retries: false, breaker: false, ejection: false },
  );
  const codes = {
    302: "unknown",
    401: "unauthenticated",
    404: "unimplemented",
    502: "unavailable",
    504: "unavailable",
  };
  for (const [number, code] of Object.entries(codes)) {
    status = Number(number);
    const message = new RegExp(`^(?!.*secret).*HTTP status ${status}, text/html`);
    for (const call of [() => say(hello), () => list(hello).next()]) {
      await assert.rejects(call, { code, message, handled: "maybe", retryAfterMs: 7000 });
    }
  }
  assert.equal(sockets.length, 1);
  status = 200;
  await assert.rejects(say(hello), { code: "unknown", message: /not from a Connect server/ });
});

test("an error above the receive limit names the limit, and keeps what its status and headers say", async (t) => {
  const body = JSON.stringify({ code: "permission_denied", message: "x".repeat(5_000_000) });
  const headers = { "content-type": "application/json", "retry-after": "7" };
  const { say } = await start(t, (_, response) => response.writeHead(403, headers).end(body));
  await assert.rejects(say(hello), { code: "permission_denied", message: /maxMessageBytes/, retryAfterMs: 7000 });
});

test("a proxy's long page is not read up to the receive limit", async (t) => {
  const { say } = await start(t, (_, response) => {
    response.writeHead(403, { "content-type": "text/html" }).write("x".repeat(2_000_000));
  });
  await assert.rejects(say(hello), { code: "permission_denied", message: /not from a Connect server/ });
});

test("a reply without a length ends with its connection, but a truncated reply fails", async (t) => {
  const headers = "200 OK\r\ncontent-type: application/json\r\n";
  const old = await start(t, answering(`HTTP/1.0 ${headers}\r\n{"text":"hello"}`));
  assert.deepEqual([await old.say(hello), await old.say(hello)], [hello, hello]);
  const cut = await start(t, answering(`HTTP/1.1 ${headers}content-length: 99\r\n\r\n{"text":"hello"}`));
  await assert.rejects(cut.say(hello), { code: "unavailable", handled: "maybe" });
});

test("a response that is not HTTP, or has endless headers, fails with its cause", async (t) => {
  const other = await start(t, answering("SSH-2.0\r\n"));
  await assert.rejects(other.say(hello), { code: "unavailable", message: /not valid HTTP\/1\.1/ });
  const long = await start(t, answering(`HTTP/1.1 200 OK\r\nx: ${"x".repeat(100_000)}\r\n\r\n`));
  await assert.rejects(long.say(hello), { code: "resource_exhausted", message: /headers are too large/ });
});

test("a stream without its last envelope is unavailable, after its items", async (t) => {
  const { list } = await start(t, (_, response) => {
    response.writeHead(200, { "content-type": "application/connect+json" });
    response.end(toEnvelope(0, Buffer.from(JSON.stringify(hello))));
  });
  const items = list(hello);
  assert.deepEqual((await items.next()).value, hello);
  await assert.rejects(items.next(), { code: "unavailable", message: /without its last envelope/ });
});

test("the size limit holds for a reply of unknown length, and after decompression", async (t) => {
  const body = JSON.stringify({ text: "x".repeat(100_000) });
  const limits = { maxMessageBytes: 10_000 };
  for (const [encoding, bytes] of Object.entries({ identity: body, gzip: gzipSync(body) })) {
    const respond: RequestListener = (_, response) =>
      response.writeHead(200, { ...json, "content-encoding": encoding }).write(bytes, () => response.end());
    const { say } = await start(t, respond, { limits });
    await assert.rejects(say(hello), { code: "resource_exhausted", handled: "yes" });
  }
});

test("a long reply is decompressed once, or twice if its gzip trailer understates its size", async (t) => {
  const long = { text: "x".repeat(100_000) };
  const text = JSON.stringify(long);
  const bodies = [gzipSync(text), Buffer.concat([gzipSync(text.slice(0, -1)), gzipSync("}")])];
  const { say } = await start(t, (_, response) =>
    response.writeHead(200, { ...json, "content-encoding": "gzip" }).end(bodies.shift()),
  );
  const { mock } = t.mock.method(zlib, "gunzip");
  assert.deepEqual([await say(hello), mock.callCount()], [long, 1]);
  assert.deepEqual([await say(hello), mock.callCount()], [long, 3]);
});

test("only long requests of methods with compress are compressed, once the server has announced gzip", async (t) => {
  const { say, zip } = await start(t, async (request, response) => {
    const text = request.headers["content-encoding"] ?? "identity";
    const body = Buffer.concat(await request.toArray());
    JSON.parse((text === "gzip" ? gunzipSync(body) : body).toString());
    response.writeHead(200, { ...json, "accept-encoding": "gzip" }).end(JSON.stringify({ text }));
  });
  const long = { text: "x".repeat(5000) };
  const seen = [await zip(long), await zip(long), await zip(hello), await say(long)].map(({ text }) => text);
  assert.deepEqual(seen, ["identity", "gzip", "identity", "identity"]);
});

test("a call that needs a new socket moves to another server if its own has stopped listening", async (t) => {
  const servers = [createServer(reply), createServer(reply)];
  const ports = await Promise.all(
    servers.map(async (server) => {
      t.after(() => server.close().closeAllConnections());
      await once(server.listen(0, "127.0.0.1"), "listening");
      return (server.address() as AddressInfo).port;
    }),
  );
  await using client = createClient({ target: ports.map((port) => `127.0.0.1:${port}`), transport: http() });
  const burst = (): Promise<unknown[]> =>
    Promise.all(
      Array.from({ length: 20 }, () =>
        client
          .service(Echo)
          .say(hello)
          .catch((error: RpcError) => error),
      ),
    );
  servers[0]?.prependListener("request", (_, response) => {
    response.setHeader("connection", "close");
  });
  await burst();
  await new Promise((resolve) => servers[0]?.close(resolve));
  assert.deepEqual(
    await burst(),
    Array.from({ length: 20 }, () => hello),
  );
});

test("an https target verifies the certificate, also without the option tls", async (t) => {
  const server = createHttpsServer(identity("server"), reply);
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  const target = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await using trustful = createClient({ target, transport: http({ tls: trusting }) });
  assert.deepEqual(await trustful.service(Echo).say(hello), hello);
  await using wary = createClient({ target, transport: http(), defaults: { waitForReady: false } });
  await assert.rejects(wary.service(Echo).say(hello), { handled: "no", message: /UNABLE_TO_VERIFY_LEAF_SIGNATURE/ });
});

test("credentials are not sent on a later socket if the server's name has stopped being local", async (t) => {
  const tcp = tcpStreams();
  let local = true;
  const connect: ByteTransport["connect"] = async (...to) => {
    const stream = await tcp.connect(...to);
    return Object.assign(stream, { peer: { ...stream.peer, local } });
  };
  const seen: unknown[] = [];
  const { say } = await start(
    t,
    (request, response) => (
      seen.push(request.headers.authorization), reply(request, response.setHeader("connection", "close"))
    ),
    {
      transport: createHttpTransport({ ...tcp, connect }),
      credentials: { metadata: () => ({ authorization: "Bearer t" }) },
    },
  );
  await say(hello);
  local = false;
  await assert.rejects(say(hello), { handled: "no" });
  assert.deepEqual(seen, ["Bearer t"]);
});

test("invalid client options are refused", () => {
  assert.throws(() => http({ httpVersion: 2 as never }), /httpVersion: expected "1.1" or "2", got 2/);
  assert.throws(() => http({ encoding: "xml" as never }), /encoding: expected "json"/);
  assert.throws(() => http({ userAgent: "a\r\nb" }), /userAgent/);
});
