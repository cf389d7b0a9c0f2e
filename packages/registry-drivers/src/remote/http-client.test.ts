import assert from "node:assert/strict";
import { createServer, type RequestListener, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { systemRandom } from "@pipit/core";
import { fakeClock, type FakeClock } from "../../../registry/test/fake-clock.ts";
import { backoffMs } from "./backoff.ts";
import { HttpClient, parseEndpoint } from "./http-client.ts";

const check = { method: "GET", path: "/version" } as const;

test("a request goes to the next server if one cannot be reached, and stays there", async (t) => {
  const [gone, there] = [await start(t, () => {}), await start(t, (_, response) => response.end("hello"))];
  gone.server.close();
  const client = open(t, [gone.url, there.url]);
  await assert.rejects(client.request(check), /ECONNREFUSED/);
  for (let count = 0; count < 3; count += 1) {
    assert.equal(await summary(client.request(check)), "200 hello");
  }
});

test("a server that is out of order is left, too", async (t) => {
  const broken = await start(t, (_, response) => response.writeHead(503).end("no leader"));
  const there = await start(t, (_, response) => response.end("hello"));
  const client = open(t, [broken.url, there.url]);
  assert.equal(await summary(client.request(check)), "503 no leader");
  assert.equal(await summary(client.request(check)), "200 hello");
});

test("Retry-After, in seconds or as a date, delays the next attempt by at most a minute", async (t) => {
  const date = "Mon, 01 Jan 2024 00:00:00 GMT";
  for (const [status, value, seconds] of [
    [429, "7", 7],
    [503, "Mon, 01 Jan 2024 00:00:09 GMT", 9],
    [429, "86400", 60],
    [429, "soon", 0],
  ] as const) {
    const { url } = await start(t, (_, response) => response.writeHead(status, { date, "retry-after": value }).end());
    const client = open(t, [url]);
    for (const attempt of [
      () => client.request(check),
      () => client.lines(check, new AbortController().signal).next(),
    ]) {
      const error = await attempt().catch((thrown: unknown) => thrown);
      assert.equal(Math.floor(backoffMs(0, systemRandom, error) / 1000), seconds, value);
    }
  }
});

test("an error response that quotes the token is passed on without it", async (t) => {
  const { url } = await start(t, ({ headers }, response) =>
    response.writeHead(403).end(`denied: ${String(headers.authorization ?? headers["x-consul-token"])}`),
  );
  const client = open(t, [url]);
  assert.equal(await summary(client.request({ ...check, headers: { "x-consul-token": "secret" } })), "403 denied: …");
  const lines = client.lines({ ...check, headers: { authorization: "Bearer secret" } }, new AbortController().signal);
  assert.deepEqual([(await lines.next()).value, (await lines.next()).done], ["denied: Bearer …", true]);
});

test("an idle connection that the server closes just then is replaced", async (t) => {
  const used = new WeakSet<object>();
  const { url } = await start(t, ({ socket }, response) => {
    if (used.has(socket)) return void socket.destroy();
    used.add(socket);
    response.end("hello");
  });
  const client = open(t, [url]);
  for (let count = 0; count < 3; count += 1) assert.equal((await client.request(check)).text, "hello");
});

test("a request is not sent again after its response has begun", async (t) => {
  const requests: (string | undefined)[] = [];
  let reset = (): void => {};
  const { url } = await start(t, (request, response) => {
    requests.push(request.url);
    if (request.url !== "/watch") return void response.end();
    response.write("one\n");
    reset = () => request.socket.resetAndDestroy();
  });
  const client = open(t, [url]);
  await client.request(check); // only a request on a reused connection is ever sent again
  const lines = client.lines({ method: "GET", path: "/watch" }, new AbortController().signal);
  await lines.next();
  reset();
  await assert.rejects(lines.next(), { code: "ECONNRESET" });
  await client.request(check);
  assert.deepEqual(requests, ["/version", "/watch", "/version"]);
});

test("a closed client does not send an open request again, and sends no new one", async (t) => {
  let requests = 0;
  const { url } = await start(t, (_, response) => (++requests === 2 ? client.close() : response.end()));
  const client = open(t, [url]);
  await client.request(check);
  await assert.rejects(client.request(check), /closed/);
  await assert.rejects(client.request(check), /closed/);
  assert.equal(requests, 2);
});

test("each character of a stream is scanned for line ends once", async (t) => {
  // Node reads at most 64 KiB at a time.
  const expected = ["short", "é".repeat(1 << 20), "", "last"];
  const text = expected.join("\n");
  const { url } = await start(t, (_, response) => response.end(text));
  const split = t.mock.method(String.prototype, "split");
  const lines: string[] = [];
  for await (const line of open(t, [url]).lines(check, new AbortController().signal)) lines.push(line);
  const scanned = split.mock.calls.map((call) => String(call.this)).filter((part) => part.includes("é"));
  assert.deepEqual(lines, expected);
  assert.ok(scanned.reduce((sum, part) => sum + part.length, 0) <= text.length);
});

test("a server may be below a path of a proxy", async (t) => {
  const { url } = await start(t, (request, response) => response.end(request.url));
  for (const [path, expected] of [
    ["/clusters/c-1", "/clusters/c-1/version"],
    ["/clusters/c-1/", "/clusters/c-1/version"],
    ["/", "/version"],
  ] as const) {
    assert.equal((await open(t, [new URL(path, url)]).request(check)).text, expected);
  }
});

test("a server that does not answer is given up after 5 s", async (t) => {
  const clock = fakeClock();
  let tell = (): void => {};
  const asked = new Promise<void>((resolve) => (tell = resolve));
  const { url } = await start(t, () => tell());
  const result = assert.rejects(open(t, [url], clock).request(check), /No answer from 127.0.0.1:\d+ within 5 s/);
  await asked;
  await clock.advance(5_000);
  await result;
});

test("a stream whose server answers nothing else any more ends with an error", async (t) => {
  const clock = fakeClock();
  const { url } = await start(t, (request, response) => {
    if (request.url === "/watch") response.write("one\ntw");
    else request.socket.destroy();
  });
  const lines = open(t, [url], clock).lines({ method: "GET", path: "/watch" }, new AbortController().signal);
  assert.deepEqual(await lines.next(), { done: false, value: "one" });
  const next = assert.rejects(lines.next());
  await clock.advance(10_000);
  await next;
});

test("a stream ends if its own server is silent, although another one answers", async (t) => {
  const clock = fakeClock();
  let isFrozen = false;
  const first = await start(t, (request, response) => {
    if (request.url === "/watch") response.write("one\n");
    else if (isFrozen) request.socket.destroy();
    else response.end();
  });
  const second = await start(t, (_, response) => response.end("hello"));
  const client = open(t, [first.url, second.url], clock);
  const lines = client.lines({ method: "GET", path: "/watch" }, new AbortController().signal);
  assert.deepEqual(await lines.next(), { done: false, value: "one" });
  isFrozen = true;
  await assert.rejects(client.request(check));
  assert.equal((await client.request(check)).text, "hello");
  const next = assert.rejects(lines.next());
  await clock.advance(10_000);
  await next;
});

test("a stream that goes on for longer than it may ends with an error", async (t) => {
  const clock = fakeClock();
  const { url } = await start(t, (_, response) => response.write("one\n"));
  const lines = open(t, [url], clock).lines({ method: "GET", path: "/watch" }, new AbortController().signal, 1_000);
  assert.deepEqual(await lines.next(), { done: false, value: "one" });
  const next = assert.rejects(lines.next(), /Timed out waiting for .* to end its streaming response/);
  await clock.advance(1_000);
  await next;
});

test("an aborted stream just ends", async (t) => {
  const { url } = await start(t, (_, response) => response.write("one\n"));
  const abort = new AbortController();
  const lines = open(t, [url]).lines({ method: "GET", path: "/watch" }, abort.signal);
  assert.deepEqual(await lines.next(), { done: false, value: "one" });
  abort.abort();
  assert.equal((await lines.next()).done, true);
});

test("an address that is no URL, or has a password, is refused without being shown", () => {
  for (const text of ["10.0.0.1:2379", "ftp://h", "https://ada:secret@h", "https://"]) {
    assert.throws(
      () => parseEndpoint("endpoints", text),
      (error: Error) => error instanceof TypeError && !error.message.includes("secret"),
    );
  }
  assert.equal(parseEndpoint("endpoints", "https://h:1/").origin, "https://h:1");
});

interface TestContext {
  after(fn: () => void): void;
}

async function start(t: TestContext, listener: RequestListener): Promise<{ server: Server; url: URL }> {
  const server = createServer(listener);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return { server, url: new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`) };
}

function open(t: TestContext, endpoints: readonly URL[], clock: FakeClock = fakeClock()): HttpClient {
  const client = new HttpClient({ endpoints, tls: undefined, clock, check });
  t.after(() => client.close());
  return client;
}

async function summary(response: ReturnType<HttpClient["request"]>): Promise<string> {
  const { status, text } = await response;
  return `${status} ${text}`;
}
