// The count of request items, by which a server notices that a proxy has dropped some. `peers/proxies` uses real proxies.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer, type IncomingMessage, request, type RequestListener } from "node:http";
import { connect, constants, createServer as createHttp2Server } from "node:http2";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { type ClientOptions, createClient } from "@pipit/client";
import { string } from "@pipit/codec";
import { channel, clientStream, type Implementation, type Metadata, RpcError, service, systemClock } from "@pipit/core";
import { forward } from "@pipit/server";
import { until } from "../../../tooling/until.ts";
import { http, httpHandler } from "../src/index.ts";
import { toEnvelope } from "../src/rules/envelope.ts";
import { collect, createShop, describeAdapters, enveloped, messagesOf, Shop, streamOf } from "./server/adapters.ts";

const items = ["a", "b", "c", "d"].map((text) => ({ text }));
const large = Array.from({ length: 5 }, () => ({ text: "x".repeat(400_000) }));
const itemBytes = enveloped("a").length;
const countedType = "application/vnd.pipit.counted+json";
const plainType = "application/connect+json";

type Handlers = Partial<Implementation<typeof Shop>>;
type Edit = (body: Buffer) => Buffer;

const intact: Edit = (body) => body;
const isProbe = ({ url }: IncomingMessage): boolean => url === "/shop.Shop/pipit-probe";
const isCounted = ({ headers }: IncomingMessage): boolean => headers["content-type"] === countedType;
const countOf = (count: number | string): Uint8Array => toEnvelope(2, Buffer.from(String(count)));

interface ProxyOptions {
  readonly handlers?: Handlers;
  readonly client?: Partial<ClientOptions>;
  /** Returns the status with which the proxy itself answers a request, as if it came from another server. */
  readonly answer?: (incoming: IncomingMessage) => number | undefined;
  /** Whether the proxy's responses lack `Connection: keep-alive`, as those of Go do. */
  readonly isLikeGo?: boolean;
  /** Whether the server seems to ignore `pipit-can-count`, as a third-party server does. */
  readonly isThirdParty?: boolean;
}

/** Returns a client of a proxy that replaces the body of each request with the result of `edit`, and the requests. */
async function behindProxy(t: TestContext, edit: Edit, options: ProxyOptions = {}) {
  const { handlers, client, answer, isLikeGo, isThirdParty } = options;
  const { port } = await createShop(t, { handlers: { ...handlers } }).listen({ transport: http() });
  const requests: IncomingMessage[] = [];
  const listener = async (...[incoming, outgoing]: Parameters<RequestListener>): Promise<void> => {
    const { method, url: path, headers } = incoming;
    requests.push(incoming);
    if (isThirdParty === true) delete headers["pipit-can-count"];
    if (isLikeGo === true) outgoing.removeHeader("connection");
    const body = Buffer.concat(await incoming.toArray());
    const status = answer?.(incoming);
    if (status !== undefined) return void outgoing.writeHead(status).end();
    request({ host: "127.0.0.1", port, method, path, headers, agent: false }, (response) => {
      const { connection: _, "keep-alive": __, ...endToEnd } = response.headers;
      response.pipe(outgoing.writeHead(response.statusCode as number, endToEnd));
    }).end(edit(body));
  };
  const kinds = (): string[] => requests.map((one) => (isProbe(one) ? "probe" : isCounted(one) ? "counted" : "plain"));
  const proxied = await clientOf(t, listener, client);
  return { client: proxied, shop: proxied.service(Shop), requests, kinds };
}

async function clientOf(
  t: TestContext,
  listener: (...event: Parameters<RequestListener>) => Promise<void>,
  options?: Partial<ClientOptions>,
) {
  // A client that leaves makes the read of its request fail.
  const server = createHttpServer((...event) => void listener(...event).catch(() => undefined));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const target = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = createClient({ target, transport: http(), defaults: { timeoutMs: 60_000 }, ...options });
  t.after(() => client.close({ graceMs: 0 }).then(() => server.close()));
  return client;
}

/** Handlers that record how their loops end. */
function recording(): { readonly handlers: Handlers; readonly ends: string[] } {
  const ends: string[] = [];
  async function* chat(all: AsyncIterable<{ text: string }>): AsyncGenerator<{ text: string }> {
    try {
      const received = await collect(all);
      ends.push("complete");
      yield* received;
    } catch (error) {
      ends.push((error as RpcError).code);
      throw error;
    }
  }
  return { ends, handlers: { chat, upload: async (all) => ({ text: `${(await collect(chat(all))).length}` }) } };
}

const losses: Readonly<Record<string, Edit>> = {
  "the first item": (body) => body.subarray(itemBytes),
  "the last item and the count": (body) => body.subarray(0, 3 * itemBytes),
  "the end, from the middle of an item": (body) => body.subarray(0, itemBytes + 7),
  everything: (body) => body.subarray(0, 0),
};

for (const [lost, edit] of Object.entries(losses)) {
  test(`if a proxy drops ${lost}, the handler's loop throws data_loss, and the call is not retried`, async (t) => {
    const { handlers, ends } = recording();
    const { shop, kinds } = await behindProxy(t, edit, { handlers });
    const loss = { code: "data_loss", handled: "yes", message: /incomplete.*HTTP\/2/ };
    await assert.rejects(shop.upload(items), loss);
    await assert.rejects(collect(shop.chat(items)), loss);
    assert.deepEqual(ends, ["data_loss", "data_loss"]);
    assert.deepEqual(kinds(), ["probe", "counted", "counted"]);
  });
}

test("a backend does not complete an upload that has lost items on its way to the gateway", async (t) => {
  const { handlers, ends } = recording();
  const { port } = await createShop(t, { handlers }).listen({ transport: http() });
  const backend = createClient({ target: `127.0.0.1:${port}`, transport: http(), retry: { sharedReplyStore: true } });
  t.after(() => backend.close({ graceMs: 0 }));
  const { upload } = forward(backend, Shop);
  const { shop } = await behindProxy(t, (body) => body.subarray(itemBytes), { handlers: { upload } });
  await assert.rejects(shop.upload(items), { code: "data_loss" });
  const healthy = await behindProxy(t, intact, { handlers: { upload } });
  assert.deepEqual(await healthy.shop.upload(items), { text: "4" });
  assert.equal(ends.filter((end) => end === "complete").length, 1);
});

test("a probe has the call's metadata only once a proxy has denied it without", async (t) => {
  const answer = ({ headers }: IncomingMessage) => (headers.authorization === "Bearer ada" ? undefined : 403);
  const metadata = { authorization: "Bearer ada" };
  const { shop, kinds } = await behindProxy(t, intact, { answer });
  await shop.upload(items, { metadata });
  assert.deepEqual(kinds(), ["probe", "probe", "counted"]);
  const open = await behindProxy(t, intact);
  await open.shop.upload(items, { metadata });
  assert.deepEqual(
    open.requests.map(({ headers }) => headers.authorization),
    [undefined, "Bearer ada"],
  );
});

for (const status of [200, 204, 404, 415]) {
  test(`a third-party server that answers the probe with a bare ${status} gets plain streams, and a new probe after five minutes`, async (t) => {
    let skippedMs = 0;
    const clock = {
      now: () => systemClock.now() + skippedMs,
      after: systemClock.after.bind(systemClock),
      soon: systemClock.soon.bind(systemClock),
    };
    const answer = (incoming: IncomingMessage) => (isCounted(incoming) && skippedMs === 0 ? status : undefined);
    const { shop, kinds } = await behindProxy(t, intact, { answer, isThirdParty: true, client: { clock } });
    assert.deepEqual([await shop.upload(items), await collect(shop.chat(items))], [{ text: "abcd" }, items]);
    skippedMs = 300_000;
    await shop.upload(items);
    assert.deepEqual(kinds(), ["probe", "plain", "plain", "probe", "counted"]);
  });
}

test("a probe that meets an outage leaves the stream counted, and is repeated for the next", async (t) => {
  const { shop, kinds } = await behindProxy(t, intact, { answer: (one) => (isProbe(one) ? 502 : undefined) });
  assert.deepEqual([await shop.upload(items), await shop.upload(items)], [{ text: "abcd" }, { text: "abcd" }]);
  assert.deepEqual(kinds(), ["probe", "counted", "probe", "counted"]);
});

/** Answers as a load balancer does whose probe has reached a new server, and whose calls reach an old one. */
const mixedServers = (one: IncomingMessage) => (isCounted(one) && !isProbe(one) ? 415 : undefined);

test("a counted stream that is refused with 415 is resent as a plain one, also without retries", async (t) => {
  const { shop, kinds } = await behindProxy(t, intact, { answer: mixedServers, client: { retry: { maxAttempts: 1 } } });
  assert.deepEqual(await shop.upload(items.values()), { text: "abcd" });
  assert.deepEqual(await shop.upload(items), { text: "abcd" });
  assert.deepEqual(kinds(), ["probe", "counted", "plain", "plain"]);
});

test("a refused stream that is no longer held fails, and the next call succeeds", async (t) => {
  const { handlers, ends } = recording();
  const { shop } = await behindProxy(t, intact, { answer: mixedServers, handlers });
  await assert.rejects(shop.upload(large), { code: "unavailable", handled: "no", message: /Repeat the call/ });
  assert.deepEqual(await shop.upload(large), { text: "5" });
  assert.deepEqual(ends, ["complete"]);
});

test("a stream that is refused while its source is open goes on as a plain one", async (t) => {
  const received: Buffer[] = [];
  const client = await clientOf(t, async (incoming, outgoing) => {
    if (isProbe(incoming)) return void outgoing.writeHead(204, { "accept-post": countedType }).end();
    if (isCounted(incoming)) return void incoming.once("data", () => outgoing.writeHead(415).end());
    for await (const chunk of incoming) received.push(chunk as Buffer);
    outgoing.writeHead(200, { "content-type": plainType }).end(Buffer.concat([enveloped("ok"), countOf("{}")]));
  });
  const source = channel<{ text: string }>();
  const reply = client.service(Shop).upload(source);
  await source.send({ text: "a" });
  await until(() => received.length > 0);
  await source.send({ text: "b" });
  source.close();
  assert.deepEqual(await reply, { text: "ok" });
  assert.deepEqual(Buffer.concat(received), Buffer.concat([enveloped("a"), enveloped("b")]));
});

test("an upload closes its connection unless the next hop has announced keep-alive", async (t) => {
  for (const isLikeGo of [true, false]) {
    const { shop, requests } = await behindProxy(t, intact, { isLikeGo });
    for (let i = 0; i < 2; i++) assert.deepEqual(await shop.upload(items), { text: "abcd" });
    const expected = isLikeGo ? "close" : "keep-alive";
    assert.deepEqual(
      requests.map(({ headers }) => headers.connection),
      ["keep-alive", expected, expected],
    );
  }
});

test("a call that is cancelled during its probe sends nothing more", async (t) => {
  const controller = new AbortController();
  const { shop, kinds } = await behindProxy(t, intact, { answer: () => (controller.abort(), undefined) });
  await assert.rejects(shop.upload(items, { signal: controller.signal }), { code: "cancelled" });
  await shop.echo({ text: "a" });
  assert.equal(kinds().includes("counted"), false);
});

test("if a proxy resets or holds the probe, the call's error names the probe's path", async (t) => {
  const message = /POST \/shop.Shop\/pipit-probe/;
  const resetting = await clientOf(t, async ({ socket }) => void socket.destroy());
  await assert.rejects(resetting.service(Shop).upload(items), { code: "unavailable", handled: "no", message });
  const holding = await clientOf(t, async (incoming, outgoing) => {
    if (!isProbe(incoming)) outgoing.writeHead(404).end();
  });
  const shop = holding.service(Shop);
  // Connects, so that the deadline cannot pass before the probe has begun.
  await assert.rejects(shop.echo({ text: "a" }));
  await assert.rejects(shop.upload(items, { timeoutMs: 500 }), { code: "deadline_exceeded", message });
});

test("an upload uses the socket of its probe", async (t) => {
  const server = createShop(t);
  const { port } = await server.listen({ transport: http() });
  const client = createClient({ target: `127.0.0.1:${port}`, transport: http() });
  t.after(() => client.close({ graceMs: 0 }));
  await client.service(Shop).upload(items);
  await client.service(Shop).upload(items);
  assert.equal(server.stats().connections, 1);
});

for (const httpVersion of ["1.1", "2"] as const) {
  test(`a client that closes during a probe completes its upload over HTTP/${httpVersion}`, async (t) => {
    const { port } = await createShop(t).listen({ transport: http() });
    const client = createClient({ target: `127.0.0.1:${port}`, transport: http({ httpVersion }) });
    await client.service(Shop).echo({ text: "a" });
    const ends = await Promise.all([client.service(Shop).upload(items), client.close({ graceMs: 60_000 })]);
    assert.deepEqual(ends[0], { text: "abcd" });
  });
}

/** Answers as a proxy does that admits only the paths of methods. */
const hidingProbes = (one: IncomingMessage) => (isProbe(one) ? 404 : undefined);

for (const status of [200, 302, 400, 404]) {
  test(`if a proxy answers the probe with ${status}, the handler still completes no shortened stream`, async (t) => {
    const { handlers, ends } = recording();
    const answer = (one: IncomingMessage) => (isProbe(one) ? status : undefined);
    const { shop, kinds } = await behindProxy(t, (body) => body.subarray(itemBytes), { answer, handlers });
    await assert.rejects(shop.upload(items), { code: "data_loss" });
    await assert.rejects(collect(shop.chat(items)), { code: "data_loss" });
    assert.deepEqual(ends, ["data_loss", "data_loss"]);
    assert.deepEqual(kinds(), ["probe", "plain", "counted", "counted"]);
  });
}

test("a caller whom middleware denies does not turn off the count for other callers", async (t) => {
  const answer = ({ headers }: IncomingMessage) => (headers.authorization === "Bearer ada" ? undefined : 403);
  const { shop, kinds } = await behindProxy(t, intact, { answer });
  await assert.rejects(shop.upload(items), { code: "permission_denied" });
  assert.deepEqual(await shop.upload(items.values(), { metadata: { authorization: "Bearer ada" } }), { text: "abcd" });
  assert.equal(kinds().at(-1), "counted");
});

test("if a proxy hides the probe, a large first stream fails with the probe's path, and the next succeeds", async (t) => {
  const { handlers, ends } = recording();
  const { shop } = await behindProxy(t, intact, { answer: hidingProbes, handlers });
  await assert.rejects(shop.upload(large), { code: "unavailable", handled: "no", message: /shop.Shop\/pipit-probe/ });
  assert.deepEqual(await shop.upload(large), { text: "5" });
  assert.deepEqual(ends, ["complete"]);
});

test("a service that takes only plain streams does not turn off the count for others at its address", async (t) => {
  const Legacy = service("shop.Legacy", { upload: clientStream(string, string) });
  const answer = (one: IncomingMessage) => (one.url?.startsWith("/shop.Legacy/") === true ? 415 : undefined);
  const { client, shop, kinds } = await behindProxy(t, intact, { answer });
  await assert.rejects(client.service(Legacy).upload(["a"]), { message: /415/ });
  await shop.upload(items);
  assert.deepEqual(kinds().slice(-2), ["probe", "counted"]);
});

test("a method that takes no stream on the server does not turn off the count for other methods", async (t) => {
  const Newer = service("shop.Shop", { echo: clientStream(string, string) });
  const { client, shop, kinds } = await behindProxy(t, intact);
  await assert.rejects(client.service(Newer).echo(["a"]), { code: "unimplemented", message: /takes no stream/ });
  await shop.upload(items);
  assert.deepEqual(kinds(), ["probe", "counted", "counted"]);
});

test("a stream that is refused in every form fails after the plain one", async (t) => {
  const { shop, kinds } = await behindProxy(t, intact, { answer: (one) => hidingProbes(one) ?? 415 });
  await assert.rejects(shop.upload(items), { message: /415/ });
  assert.deepEqual(kinds(), ["probe", "plain", "counted", "plain"]);
});

/** Answers as a server does that takes only plain streams. */
const refusingCounts = (one: IncomingMessage) => (isCounted(one) ? 415 : undefined);

test("a plain stream that loses items fails for its caller, and is not retried", async (t) => {
  const { shop, kinds } = await behindProxy(t, (body) => body.subarray(itemBytes), { answer: refusingCounts });
  const loss = { code: "data_loss", handled: "yes", message: /only 3 of 4 .*httpVersion: "2"/ };
  await assert.rejects(shop.upload(items), loss);
  await assert.rejects(collect(shop.chat(items)), loss);
  assert.deepEqual(kinds(), ["probe", "plain", "plain"]);
});

test("a call that loses no item succeeds, and its trailers do not show the count", async (t) => {
  const { shop } = await behindProxy(t, intact, {
    handlers: {
      upload: async (all, { trailers }) => (trailers.set("own", "1"), { text: `${(await collect(all)).length}` }),
    },
  });
  let trailers: Metadata | undefined;
  assert.deepEqual(await shop.upload(items, { onEnd: (end) => void (trailers = end.trailers) }), { text: "4" });
  assert.deepEqual([...(trailers ?? [])], [["own", "1"]]);
  assert.deepEqual(await shop.upload([]), { text: "0" });
  assert.deepEqual(await collect(shop.chat(items)), items);
});

test("a handler may reply before it has read all items", async (t) => {
  const { shop } = await behindProxy(t, intact, {
    handlers: {
      async upload(all) {
        for await (const item of all) return item;
        throw new Error("No item");
      },
    },
  });
  assert.deepEqual(await shop.upload(items), { text: "a" });
});

test("a handler's error is reported, also if a plain stream has lost items", async (t) => {
  const { shop } = await behindProxy(t, (body) => body.subarray(itemBytes), {
    answer: refusingCounts,
    handlers: {
      upload: (all) => collect(all).then(() => Promise.reject(new RpcError("aborted", "An item is missing"))),
    },
  });
  await assert.rejects(shop.upload(items), { code: "aborted" });
});

test("a call succeeds if its server reports no count, or a malformed one", async (t) => {
  for (const count of [[], [""], ["-1"], ["few"]]) {
    const client = await clientOf(t, async (incoming, outgoing) => {
      await incoming.toArray();
      const end = toEnvelope(2, Buffer.from(JSON.stringify({ metadata: { "pipit-received": count } })));
      outgoing
        .writeHead(200, { "content-type": "application/connect+json" })
        .end(Buffer.concat([enveloped("ok"), end]));
    });
    assert.deepEqual(await client.service(Shop).upload(items), { text: "ok" });
  }
});

/** Mounts a server on node:http2, and returns its port. */
async function mountOnHttp2(t: TestContext, server: ReturnType<typeof createShop>): Promise<number> {
  const { node } = httpHandler(server);
  const application = createHttp2Server((incoming, outgoing) => node(incoming as never, outgoing as never));
  await once(application.listen(0, "127.0.0.1"), "listening");
  t.after(() => void application.close());
  return (application.address() as AddressInfo).port;
}

for (const host of ["a port", "node:http2"]) {
  async function uploading(t: TestContext, count: number) {
    const { handlers, ends } = recording();
    const server = createShop(t, { handlers });
    const port = host === "a port" ? (await server.listen({ transport: http() })).port : await mountOnHttp2(t, server);
    const session = connect(`http://127.0.0.1:${port}`);
    t.after(() => session.on("error", () => undefined).destroy());
    const headers = { ":method": "POST", ":path": "/shop.Shop/upload", "content-type": plainType };
    const streams = Array.from({ length: count }, () => session.request(headers).on("error", () => undefined));
    for (const stream of streams) stream.resume().write(enveloped("a"));
    await until(() => server.stats().inFlight === count);
    return { streams, ends };
  }

  test(`on ${host}, a plain stream that node:http2 cancels does not look complete`, async (t) => {
    const { streams, ends } = await uploading(t, 1);
    // This sends END_STREAM, and then the reset.
    streams[0]?.close(constants.NGHTTP2_CANCEL);
    await until(() => ends.length > 0);
    assert.deepEqual(ends, ["cancelled"]);
  });

  test(`on ${host}, more plain streams complete at once than node:http2 allows pings`, async (t) => {
    const { streams, ends } = await uploading(t, 30);
    for (const stream of streams) stream.end();
    await until(() => ends.length === streams.length);
    assert.deepEqual(new Set(ends), new Set(["complete"]));
  });
}

describeAdapters((start) => {
  test("a counted stream succeeds only if it ends with the number of its items", async (t) => {
    const { send } = await start(t);
    const codeOf = async (...envelopes: Uint8Array[]): Promise<unknown> => {
      const messages = await messagesOf(send("upload", streamOf(envelopes, { "content-type": countedType })));
      return (messages.at(-1) as { error?: { code: string } }).error?.code;
    };
    const a = enveloped("a");
    assert.deepEqual([await codeOf(a, a, countOf(2)), await codeOf(countOf(0))], [undefined, undefined]);
    for (const end of [[], [countOf(2)], [countOf("")], [countOf("01")], [countOf(1), a], [countOf(1), countOf(1)]])
      assert.equal(await codeOf(a, ...end), "data_loss");
  });

  test("a server answers a probe, and takes a counted stream only for a stream of requests", async (t) => {
    const { send } = await start(t);
    const init = { body: "", headers: { "content-type": countedType } };
    const { status, headers } = await send("pipit-probe", init);
    assert.deepEqual([status, headers.get("accept-post")], [204, countedType]);
    for (const method of ["watch", "echo"]) assert.equal((await send(method, init)).status, 415);
  });

  test("only Pipit's clients get the count of their request items", async (t) => {
    const { send } = await start(t);
    const endOf = async (method: string, texts: string[], agent: string): Promise<unknown> =>
      (await messagesOf(send(method, streamOf(texts.map(enveloped), { "user-agent": agent })))).at(-1);
    for (const method of ["upload", "chat"]) {
      assert.deepEqual(await endOf(method, ["a", "b"], "shop/1.2 pipit"), { metadata: { "pipit-received": ["2"] } });
      assert.deepEqual(await endOf(method, ["a", "b"], "connect-go/1.18.1"), {});
    }
    assert.deepEqual(await endOf("watch", ["a"], "pipit"), {});
  });
});
