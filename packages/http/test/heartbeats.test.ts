// Runs in its own process: it replaces the timers of the system's clock, which the fetch client uses.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, type TestContext, test } from "node:test";
import { createClient } from "@pipit/client";
import { string } from "@pipit/codec";
import {
  type Client,
  type Context,
  type Handler,
  type Metadata,
  serverStream,
  service,
  systemClock,
} from "@pipit/core";
import { createServer } from "@pipit/server";
import { seededRandom, simulatedNetwork, type VirtualClock, virtualClock } from "@pipit/simulation";
import { createFetchClient } from "../src/client.ts";
import { createHttpTransport } from "../src/http.ts";
import { http, httpHandler } from "../src/index.ts";
import { toEnvelope } from "../src/rules/envelope.ts";
import { heartbeatMediaType } from "../src/rules/heartbeats.ts";
import { captureWarnings } from "../../../tooling/warnings.ts";

const Feed = service("test.Feed", { watch: serverStream(string, string, { compress: true }) });
type Watch = Handler<typeof Feed.methods.watch>;

const strict = { except: ["authentication"] } as const;
const minute = 60_000;
const sleep = (clock: VirtualClock, ms: number): Promise<void> => new Promise((resolve) => clock.after(ms, resolve));
const forever = (): Promise<never> => new Promise(() => undefined);

async function collect(items: AsyncIterable<string>): Promise<string[]> {
  const list: string[] = [];
  for await (const item of items) list.push(item);
  return list;
}

/** A client and its server, in virtual time. */
interface Pair {
  readonly feed: Pick<Client<typeof Feed>, "watch">;
  /** From now on, the network loses all bytes without an error. */
  silence(): void;
  /** Stops the client's timers and reads for a time. Overdue timers then fire first. */
  stall(ms: number): void;
}

/** The fetch client and the fetch handler, with a gateway between them that may change the request's headers. */
function overFetch(t: TestContext, clock: VirtualClock, watch: Watch, rewrite?: (headers: Headers) => void) {
  const server = createServer({ strict, clock, onError() {} }).handle(Feed, { watch });
  t.after(() => clock.runUntil(server.close({ graceMs: 0 })));
  const handler = httpHandler(server);
  const seen = { headers: new Headers(), body: "", atMs: [0] };
  let resumeAtMs = 0;
  const running = (fn: () => void) => (): void =>
    clock.now() < resumeAtMs ? void clock.after(resumeAtMs - clock.now(), fn) : fn();
  t.mock.method(systemClock, "after", (ms: number, fn: () => void) => {
    let isCancelled = false;
    const cancel = clock.after(
      ms,
      running(() => isCancelled || fn()),
    );
    return () => ((isCancelled = true), cancel());
  });
  async function transform(chunk: Uint8Array, out: TransformStreamDefaultController<Uint8Array>): Promise<void> {
    seen.body += Buffer.from(chunk).toString("latin1");
    seen.atMs.push(clock.now());
    if (isSilent) await forever();
    if (clock.now() < resumeAtMs) await sleep(clock, resumeAtMs - clock.now() + 1);
    out.enqueue(chunk);
  }
  let isSilent = false;
  async function fetch(url: string, init: RequestInit): Promise<Response> {
    const request = new Request(url, init);
    rewrite?.(request.headers);
    const { body, headers } = await handler.fetch(request);
    seen.headers = headers;
    return new Response(body?.pipeThrough(new TransformStream({ transform })), { headers });
  }
  t.mock.method(globalThis, "fetch", fetch);
  return {
    feed: createFetchClient(Feed, { url: "http://feed.test" }),
    seen,
    silence: () => void (isSilent = true),
    stall: (ms: number) => void (resumeAtMs = clock.now() + ms),
  };
}

async function overHttp(t: TestContext, clock: VirtualClock, watch: Watch, httpVersion: "1.1" | "2"): Promise<Pair> {
  const network = simulatedNetwork({ clock, random: seededRandom(1), latencyMs: 1, pieceBytes: "random" });
  const [near, far] = [network.host("near"), network.host("far")];
  // Without pings, as behind a proxy that answers them.
  const limits = { keepaliveMs: 1000 * minute };
  const server = createServer({ clock, limits }).handle(Feed, { watch });
  await server.listen({ port: 1, transport: createHttpTransport(far, {}) });
  const transport = createHttpTransport(near, { httpVersion });
  const client = createClient({ target: "http://far:1", transport, clock: near.clock, limits });
  t.after(() => clock.runUntil(Promise.all([client.close({ graceMs: 0 }), server.close({ graceMs: 0 })])));
  return {
    feed: client.service(Feed),
    silence: () => network.links.forEach((link) => link.silence()),
    stall: (ms) => (near.freeze(), void clock.after(ms, () => near.thaw())),
  };
}

const ways: Record<string, (t: TestContext, clock: VirtualClock, watch: Watch) => Pair | Promise<Pair>> = {
  fetch: overFetch,
  "HTTP/1.1": (...args) => overHttp(...args, "1.1"),
  "HTTP/2": (...args) => overHttp(...args, "2"),
};

for (const [way, start] of Object.entries(ways)) {
  describe(way, () => {
    test("a quiet stream stays open, and the caller sees only its items", async (t) => {
      const clock = virtualClock();
      const { feed } = await start(t, clock, async function* () {
        for (const item of ["a", "", "b"]) yield await sleep(clock, 3 * minute).then(() => item);
      });
      assert.deepEqual(await clock.runUntil(collect(feed.watch(""))), ["a", "", "b"]);
    });

    for (const items of [[], ["a"]]) {
      test(`a dead stream fails within a minute, after ${items.length} items`, async (t) => {
        const clock = virtualClock();
        const { feed, silence } = await start(t, clock, async function* () {
          yield* items;
          await forever();
        });
        clock.after(2 * minute, silence);
        const failed = clock.runUntil(collect(feed.watch("")));
        await assert.rejects(failed, { code: "unavailable", message: /Heartbeat timeout/ });
        assert.ok(clock.now() > 2.5 * minute && clock.now() < 3 * minute, `after ${clock.now()} ms`);
      });
    }

    test("a reader that pauses under backpressure is not timed out", async (t) => {
      const clock = virtualClock();
      const items = Array.from({ length: 3000 }, (_, i) => String(i).padEnd(500));
      const stream = (await start(t, clock, () => items)).feed.watch("");
      const first = await clock.runUntil(stream.next());
      await clock.advance(10 * minute);
      assert.deepEqual([first.value, ...(await clock.runUntil(collect(stream)))], items);
    });

    test("a stalled process or a throttled tab does not blame the server", async (t) => {
      const clock = virtualClock();
      const { feed, stall } = await start(t, clock, async function* () {
        yield await sleep(clock, 9 * minute).then(() => "a");
      });
      for (let n = 0; n < 8; n++) clock.after(7000 + n * (minute + 100), () => stall(minute));
      assert.deepEqual(await clock.runUntil(collect(feed.watch(""))), ["a"]);
    });

    test("response metadata arrives once and whole, even if heartbeats came before it", async (t) => {
      const clock = virtualClock();
      const { feed } = await start(t, clock, async function* (_, { replyMetadata }) {
        replyMetadata.set("early", "1");
        await sleep(clock, minute);
        replyMetadata.set("late-bin", Uint8Array.of(2));
        yield "a";
      });
      const seen: unknown[] = [];
      const onMetadata = (all: Metadata): void => void seen.push([all.get("early"), all.get("late-bin")?.[0]]);
      await clock.runUntil(collect(feed.watch("", { onMetadata })));
      assert.deepEqual(seen, [["1", 2]]);
    });
  });
}

/** Sets a cookie before and after a quiet minute. */
function quietMinute(clock: VirtualClock): Watch {
  return async function* (_, { replyMetadata }: Context) {
    replyMetadata.append("set-cookie", "early=secret; HttpOnly");
    await sleep(clock, minute);
    replyMetadata.append("set-cookie", "late=secret; HttpOnly");
    yield "a";
  };
}

test("a quiet stream sends bytes every 5 s, and none after its end", async (t) => {
  const clock = virtualClock();
  const { feed, seen } = overFetch(t, clock, quietMinute(clock));
  await clock.runUntil(collect(feed.watch("")));
  await clock.advance(minute);
  assert.deepEqual(
    [...new Set(seen.atMs)],
    Array.from({ length: 13 }, (_, i) => i * 5000),
  );
});

/** Leaves only `accept` to ask for heartbeats, as in a page's request and in the metadata that gateways forward. */
const askInAccept = (agent: string | undefined, without?: string) => (headers: Headers) => {
  headers.delete("pipit-heartbeat");
  headers.set("accept", `*/*, ${heartbeatMediaType}`);
  if (agent !== undefined) headers.set("user-agent", agent);
  if (without !== undefined) headers.delete(without);
};

const browsers: Record<string, (headers: Headers) => void> = {
  "a browser": (headers) => headers.set("origin", "http://feed.test"),
  "a page behind a CDN that drops origin": askInAccept("Amazon CloudFront"),
};
for (const [who, rewrite] of Object.entries(browsers)) {
  test(`${who} gets every cookie that is set before the first item, and none in the body`, async (t) => {
    await using _ = await captureWarnings(/has sent no response headers/);
    const clock = virtualClock();
    const { feed, seen } = overFetch(t, clock, quietMinute(clock), rewrite);
    await clock.runUntil(collect(feed.watch("")));
    assert.deepEqual(seen.headers.getSetCookie(), ["early=secret; HttpOnly", "late=secret; HttpOnly"]);
    assert.doesNotMatch(seen.body, /secret/);
  });

  test(`${who} gets heartbeats before the first item once the handler calls sendMetadata`, async (t) => {
    const clock = virtualClock();
    async function* watch(_: string, { sendMetadata }: Context): AsyncGenerator<string> {
      await sleep(clock, 7000);
      sendMetadata();
      yield await sleep(clock, 10_000).then(() => "a");
    }
    const { feed, seen } = overFetch(t, clock, watch, rewrite);
    assert.deepEqual(await clock.runUntil(collect(feed.watch(""))), ["a"]);
    assert.deepEqual([...new Set(seen.atMs)], [0, 10_000, 15_000, 17_000]);
  });
}

/** Each sets up a client that may have a cookie jar, and returns its options. */
const cookieJars: Record<string, (t: TestContext) => object> = {
  "a client with its own fetch": () => ({ fetch: (url: string, init: RequestInit) => fetch(url, init) }),
  "React Native": (t) => {
    const original = Object.getOwnPropertyDescriptor(globalThis, "navigator") ?? { value: undefined };
    Object.defineProperty(globalThis, "navigator", { value: { product: "ReactNative" }, configurable: true });
    t.after(() => Object.defineProperty(globalThis, "navigator", original));
    return {};
  },
};
for (const [who, setUp] of Object.entries(cookieJars)) {
  test(`${who} gets every cookie in the headers, and heartbeats after them`, async (t) => {
    await using _ = await captureWarnings(/has sent no response headers/);
    const clock = virtualClock();
    const { seen } = overFetch(t, clock, async function* (request, context) {
      yield* quietMinute(clock)(request, context) as AsyncIterable<string>;
      await sleep(clock, 12_000);
    });
    const feed = createFetchClient(Feed, { url: "http://feed.test", ...setUp(t) });
    assert.deepEqual(await clock.runUntil(collect(feed.watch(""))), ["a"]);
    assert.deepEqual(seen.headers.getSetCookie(), ["early=secret; HttpOnly", "late=secret; HttpOnly"]);
    assert.deepEqual([...new Set(seen.atMs)], [0, 60_000, 65_000, 70_000, 72_000]);
  });
}

for (const agent of ["Mozilla/5.0", "Amazon CloudFront"]) {
  test(`a page gets heartbeats with the user-agent ${agent}`, async (t) => {
    const clock = virtualClock();
    const { feed, seen } = overFetch(t, clock, () => ["a"], askInAccept(agent));
    await clock.runUntil(collect(feed.watch("")));
    assert.equal(seen.headers.get("content-type"), "application/connect+json; heartbeat=1");
  });
}

const others: Record<string, (headers: Headers) => void> = {
  "a client that does not ask": askInAccept("Mozilla/5.0", "accept"),
  "a client that sends pipit-heartbeat: 0": (headers) => headers.set("pipit-heartbeat", "0"),
  "a third-party client that forwards the accept header": askInAccept("connect-go/1.18", "pipit-json"),
};
for (const [who, rewrite] of Object.entries(others)) {
  test(`${who} gets plain Connect, and no timeout without a confirmation`, async (t) => {
    const clock = virtualClock();
    async function* watch(): AsyncGenerator<string> {
      yield "a";
      await sleep(clock, 10 * minute);
    }
    const { feed, seen } = overFetch(t, clock, watch, rewrite);
    assert.deepEqual(await clock.runUntil(collect(feed.watch(""))), ["a"]);
    assert.equal(seen.headers.get("content-type"), "application/connect+json");
    assert.equal(seen.body, '\0\0\0\0\x03"a"\x02\0\0\0\x02{}');
  });
}

test("in a page, the fetch client asks without a new header, and keeps the caller's accept", async (t) => {
  Object.assign(globalThis, { location: new URL("http://page.test") });
  t.after(() => Reflect.deleteProperty(globalThis, "location"));
  let sent = new Headers();
  const fetch = async (_: string, { headers }: RequestInit): Promise<Response> => {
    sent = new Headers(headers);
    return new Response(toEnvelope(2, Buffer.from("{}")), { headers: { "content-type": "application/connect+json" } });
  };
  await collect(createFetchClient(Feed, { url: "/", fetch, headers: { accept: "application/*" } }).watch(""));
  assert.deepEqual([...sent.keys()], ["accept", "connect-protocol-version", "content-type", "pipit-json"]);
  assert.equal(sent.get("accept"), `application/*, ${heartbeatMediaType}`);
});

test("a heartbeat that is neither empty nor a JSON object fails the call", async () => {
  const headers = { "content-type": "application/connect+json; heartbeat=1; metadata=late" };
  const fetch = async (): Promise<Response> => new Response(toEnvelope(4, Buffer.from("{")), { headers });
  const stream = createFetchClient(Feed, { url: "/", fetch }).watch("");
  await assert.rejects(collect(stream), { code: "internal", message: /not a JSON object/ });
});

test("heartbeats pass between compressed items", async (t) => {
  const clock = virtualClock();
  const items = Array.from({ length: 50 }, (_, i) => String(i).repeat(5000));
  const server = createServer({ clock }).handle(Feed, {
    async *watch() {
      for (const item of items) {
        yield item;
        await clock.advance(5000);
      }
    },
  });
  const { port } = await server.listen({ host: "127.0.0.1", transport: http() });
  const client = createClient({ target: `http://127.0.0.1:${port}`, transport: http() });
  t.after(() => client.close().then(() => clock.runUntil(server.close({ graceMs: 0 }))));
  assert.deepEqual(await collect(client.service(Feed).watch("")), items);
});

test("a mounted handler may set headers on Node's response until its first item, and gets heartbeats after it", async (t) => {
  const clock = virtualClock();
  let raw: ServerResponse | undefined;
  const server = createServer({ strict, clock, onError() {} }).handle(Feed, {
    async *watch() {
      await clock.advance(minute);
      raw?.setHeader("set-cookie", "late=1");
      yield "a";
      await clock.advance(5000);
    },
  });
  const rpc = httpHandler(server);
  const app = createHttpServer((request, response) => rpc.node(request, (raw = response)));
  t.after(() => (app.close().closeAllConnections(), clock.runUntil(server.close({ graceMs: 0 }))));
  await once(app.listen(0, "127.0.0.1"), "listening");
  const response = await fetch(`http://127.0.0.1:${(app.address() as AddressInfo).port}/test.Feed/watch`, {
    method: "POST",
    headers: { "content-type": "application/connect+json", "pipit-heartbeat": "1" },
    body: toEnvelope(0, Buffer.from('""')),
  });
  assert.deepEqual(response.headers.getSetCookie(), ["late=1"]);
  assert.equal(await response.text(), '\0\0\0\0\x03"a"\x04\0\0\0\0\x02\0\0\0\x02{}');
});
