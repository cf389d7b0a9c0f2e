// Which of a backend's reply metadata passes `forward`, and that none fails a call or is lost without a report.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  type CallEnd,
  type Context,
  createClient,
  createServer,
  forward,
  memoryReplyStore,
  RpcError,
  type Server,
  serverStream,
  service,
  string,
  struct,
  tcp,
  type Transport,
  unary,
} from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto } from "pipit/protobuf";
import { parseThrift } from "pipit/thrift";
import { thriftHttp } from "pipit/thrift/http";
import { captureWarnings } from "../../../tooling/warnings.ts";
import { collect, failure } from "../../../packages/conformance/test/support/outcome.ts";

const roomy = { limits: { maxMetadataBytes: 64 * 1024 } };

async function connect(t: TestContext, server: Pick<Server, "listen" | "close">, transport: Transport, options = {}) {
  const target = `127.0.0.1:${(await server.listen({ transport })).port}`;
  const client = createClient({ target, transport, retry: { sharedReplyStore: true }, ...options });
  t.after(() => Promise.all([client.close({ graceMs: 0 }), server.close({ graceMs: 0 })]));
  return client;
}

const Text = struct({ text: string });
const Shop = service("test.Shop", { buy: unary(Text, Text) });
const proto = parseProto(`syntax = "proto3"; package test;
  service Shop { rpc Buy(Text) returns (Text); } message Text { string text = 1; }`);
const idl = parseThrift("namespace * test struct Text { 1: string text } service Shop { Text buy(1: Text text) }");

const allNames = ["city", "digest", "connection", "path", "large", "access-control-allow-origin", "db", "etag", "cost"];

function setMetadata({ replyMetadata, trailers }: Context): void {
  for (const metadata of [replyMetadata, trailers]) {
    metadata.set("city", "Tromsø").set("digest", Uint8Array.of(1)).set("connection", "close").set("path", "/");
    metadata.set("large", "x".repeat(20_000)).set("access-control-allow-origin", "*").set("db", "10.0.0.7");
  }
  replyMetadata.set("etag", "1");
  trailers.set("cost", "3");
}

function shop(t: TestContext) {
  const backend = createServer(roomy).handle(Shop, {
    buy(request, context) {
      setMetadata(context);
      if (request.text === "") throw new RpcError("not_found", "Nothing");
      return request;
    },
  });
  return connect(t, backend, tcp(), roomy);
}

const namesOf = ({ metadata, trailers, error }: Partial<CallEnd>) =>
  new Set([metadata, trailers, error?.metadata].flatMap((each) => each?.toJSON().names ?? []));

for (const [name, transport] of Object.entries({
  native: tcp(),
  HTTP: http(),
  gRPC: grpc({ proto }),
  Triple: dubbo(),
  Dubbo: dubbo({ protocol: "dubbo" }),
  "Thrift over HTTP": thriftHttp({ idl }),
})) {
  async function buyThrough(t: TestContext, replyMetadata: string[]) {
    const logged: unknown[] = [];
    const gateway = createServer({ onError: (error) => logged.push(error) });
    gateway.handle(Shop, forward(await shop(t), Shop, { replyMetadata }));
    return { logged, buy: (await connect(t, gateway, transport)).service(Shop).buy };
  }

  test(`listed metadata arrives, whatever else the backend sends [${name}]`, async (t) => {
    const { buy } = await buyThrough(t, ["etag", "cost"]);
    let names = new Set<string>();
    assert.deepEqual(await buy({ text: "tea" }, { onEnd: (end) => (names = namesOf(end)) }), { text: "tea" });
    assert.ok(names.has("etag") && names.has("cost"));
  });

  test(`listed metadata that cannot be sent is reported, and replaces no reply or error [${name}]`, async (t) => {
    const { buy, logged } = await buyThrough(t, allNames);
    let end: Partial<CallEnd> = {};
    const onEnd = (given: CallEnd) => (end = given);
    const city = () => [end.metadata, end.trailers, end.error?.metadata].map((each) => each?.text("city")).join();
    const expected = name === "native" || name === "Dubbo" ? /Tromsø/ : /Troms%C3%B8/;
    assert.deepEqual(await buy({ text: "tea" }, { onEnd }), { text: "tea" });
    assert.match(city(), expected);
    assert.ok(namesOf(end).has("etag") && namesOf(end).has("cost") && !namesOf(end).has("large"));
    assert.equal(logged.length, 2);
    assert.match(String(logged[0]), /header .*"large"/);
    assert.match(String(logged[1]), /trailer .*"large"/);
    assert.equal((await failure(buy({ text: "" }, { onEnd }))).serverMessage, "Nothing");
    assert.match(city(), expected);
  });
}

test("non-ASCII text is percent-encoded in the headers and trailers of a reply, an error and a stream", async (t) => {
  const Feed = service("test.Feed", { watch: serverStream(Text, Text) });
  const feed = createServer(roomy).handle(Feed, { watch: (request, context) => (setMetadata(context), [request]) });
  const logged: unknown[] = [];
  const options = { replyMetadata: ["city"] };
  const gateway = createServer({ onError: (error) => logged.push(error) })
    .handle(Shop, forward(await shop(t), Shop, options))
    .handle(Feed, forward(await connect(t, feed, tcp(), roomy), Feed, options));
  const client = await connect(t, gateway, http());
  const seen: unknown[] = [];
  const onEnd = ({ metadata, trailers, error }: CallEnd) =>
    seen.push(metadata?.text("city"), (error?.metadata ?? trailers)?.text("city"));
  await client.service(Shop).buy({ text: "tea" }, { onEnd });
  await failure(client.service(Shop).buy({ text: "" }, { onEnd }));
  await collect(client.service(Feed).watch({ text: "tea" }, { onEnd }));
  assert.deepEqual([seen, logged], [Array.from({ length: 6 }, () => "Troms%C3%B8"), []]);
});

test("the date that a gRPC backend or its proxy adds causes no warning", async (t) => {
  const Own = service(Shop.name, { buy: unary(Text, Text) });
  const backend = createServer().handle(Own, {
    buy: (request, { replyMetadata }) => (replyMetadata.set("date", "Thu, 01 Jan 1970 00:00:00 GMT"), request),
  });
  const gateway = createServer().handle(Own, forward(await connect(t, backend, grpc({ proto })), Own));
  const { buy } = (await connect(t, gateway, tcp())).service(Own);
  await using warnings = await captureWarnings();
  await buy({ text: "tea" });
  assert.deepEqual(await warnings.messages(), []);
});

test("only the listed reply metadata passes, with a reply, an error and a stream", async (t) => {
  const options = { replyMetadata: ["ETag", "cost"] };
  const Feed = service("test.Feed", { watch: serverStream(Text, Text) });
  const feed = createServer(roomy).handle(Feed, { watch: (request, context) => (setMetadata(context), [request]) });
  const gateway = createServer()
    .handle(Shop, forward(await shop(t), Shop, options))
    .handle(Feed, forward(await connect(t, feed, tcp(), roomy), Feed, options));
  const client = await connect(t, gateway, tcp());
  const seen: string[] = [];
  const onEnd = (end: CallEnd) => seen.push([...namesOf(end)].join());
  await client.service(Shop).buy({ text: "tea" }, { onEnd });
  await failure(client.service(Shop).buy({ text: "" }, { onEnd }));
  await collect(client.service(Feed).watch({ text: "tea" }, { onEnd }));
  assert.deepEqual(seen, ["etag,cost", "etag,cost", "etag,cost"]);
});

test("a name that could never pass is refused at the start", async (t) => {
  const backend = await shop(t);
  for (const replyMetadata of ["etag", ["x-*"], [undefined]])
    assert.throws(() => forward(backend, Shop, { replyMetadata } as never), /Option replyMetadata: expected/);
});

test("the trailer with gRPC's encoded status cannot be listed, since its details would pass unfiltered", async (t) => {
  const backend = await shop(t);
  assert.throws(() => forward(backend, Shop, { replyMetadata: ["Grpc-Status-Details-Bin"] }), /unfiltered/);
  forward(backend, Shop, { replyMetadata: ["status-details-bin"] });
});

test("a failure of the option metadata is not a once call's reply", async (t) => {
  const Orders = service("test.Orders", { place: unary(string, string, { idempotency: "once" }) });
  const backend = await connect(
    t,
    createServer({ replyStore: memoryReplyStore() }).handle(Orders, { place: () => "placed" }),
    tcp(),
  );
  let outages = 1;
  function metadata() {
    if (outages-- > 0) throw new RpcError("aborted", "No token yet");
    return {};
  }
  const gateway = createServer({ identify: () => "ada" }).handle(Orders, forward(backend, Orders, { metadata }));
  const { place } = (await connect(t, gateway, tcp())).service(Orders);
  await assert.rejects(place("tea", { idempotencyKey: "first" }), { code: "aborted" });
  assert.equal(await place("tea", { idempotencyKey: "first" }), "placed");
});

test("a backend's retry delay reaches the caller, and its header causes no warning", async (t) => {
  const Own = service(Shop.name, { buy: unary(Text, Text) });
  const backend = createServer().handle(Own, {
    buy: () => Promise.reject(new RpcError("resource_exhausted", "Over the quota", { retryAfterMs: 2000 })),
  });
  const gateway = createServer().handle(Own, forward(await connect(t, backend, http()), Own));
  const { buy } = (await connect(t, gateway, http())).service(Own);
  await using warnings = await captureWarnings();
  assert.equal((await failure(buy({ text: "tea" }))).retryAfterMs, 2000);
  assert.deepEqual(await warnings.messages(), []);
});

test("the gateway's own code can convert reply metadata that the caller's protocol would refuse", async (t) => {
  const forwarded = forward(await shop(t), Shop, { replyMetadata: ["city"] });
  const gateway = createServer().handle(Shop, {
    async buy(request, context) {
      const reply = await forwarded.buy(request, context);
      context.replyMetadata.set("city", context.replyMetadata.text("city")?.replace("ø", "oe") ?? "");
      context.trailers.delete("city");
      return reply;
    },
  });
  const { buy } = (await connect(t, gateway, http())).service(Shop);
  let city: string | undefined;
  await buy({ text: "tea" }, { onEnd: ({ metadata }) => (city = metadata?.text("city")) });
  assert.equal(city, "Tromsoe");
});

test("the gateway's own unsendable header still fails the call", async (t) => {
  const forwarded = forward(await shop(t), Shop, { replyMetadata: ["etag"] });
  const gateway = createServer({ onError() {} }).handle(Shop, {
    buy(request, context) {
      context.replyMetadata.set("city", "Tromsø");
      return forwarded.buy(request, context);
    },
  });
  await assert.rejects((await connect(t, gateway, http())).service(Shop).buy({ text: "tea" }), { code: "internal" });
});

test("a backend's large cookie is dropped, and does not displace the gateway's own", async (t) => {
  const backend = createServer().handle(Shop, {
    buy: (request, { replyMetadata }) => (replyMetadata.set("set-cookie", "cart=".padEnd(5000, "x")), request),
  });
  const forwarded = forward(await connect(t, backend, tcp()), Shop, { replyMetadata: ["set-cookie"] });
  const session = "session=".padEnd(4000, "x");
  const gateway = createServer({ limits: { maxMetadataBytes: 8192 }, onError() {} }).handle(Shop, {
    buy: (request, context) =>
      forwarded.buy(request, context).finally(() => context.replyMetadata.append("set-cookie", session)),
  });
  const { buy } = (await connect(t, gateway, http())).service(Shop);
  let cookies: unknown;
  const onEnd = ({ metadata }: CallEnd) => (cookies = metadata?.getAll("set-cookie"));
  await buy({ text: "tea" }, { onEnd });
  assert.deepEqual(cookies, [session]);
});

test("with an error, a backend's unsendable header does not displace the gateway's own", async (t) => {
  const forwarded = forward(await shop(t), Shop, { replyMetadata: allNames });
  const gateway = createServer().handle(Shop, {
    buy: (request, context) =>
      forwarded.buy(request, context).finally(() => context.replyMetadata.append("set-cookie", "session=")),
  });
  const { buy } = (await connect(t, gateway, http())).service(Shop);
  let cookies: unknown;
  const onEnd = ({ metadata, error }: CallEnd) => (cookies = (metadata ?? error?.metadata)?.getAll("set-cookie"));
  await assert.rejects(buy({ text: "" }, { onEnd }), { code: "not_found" });
  assert.deepEqual(cookies, ["session="]);
});

test("a backend's Retry-After reaches the page once", async (t) => {
  const backend = createServer().handle(Shop, {
    buy() {
      throw new RpcError("resource_exhausted", "Busy", { retryAfterMs: 9000 });
    },
  });
  const toBackend = await connect(t, backend, http(), { retries: false });
  const gateway = createServer().handle(Shop, forward(toBackend, Shop, { replyMetadata: ["retry-after"] }));
  const { port } = await gateway.listen({ transport: http() });
  t.after(() => gateway.close({ graceMs: 0 }));
  const init = { method: "POST", headers: { "content-type": "application/json" }, body: '{"text":"a"}' };
  const { headers } = await fetch(`http://127.0.0.1:${port}/test.Shop/buy`, init);
  assert.equal(headers.get("retry-after"), "9");
});

test("the gateway's CORS header replaces the backend's, which passes if the gateway sends none", async (t) => {
  const replyMetadata = ["access-control-allow-origin"];
  const gateway = createServer().handle(Shop, forward(await shop(t), Shop, { replyMetadata }));
  const origin = "https://app.example";
  const { port } = await gateway.listen({ transport: http({ origins: [origin] }) });
  t.after(() => gateway.close({ graceMs: 0 }));
  async function allowed(headers: object) {
    const init = { method: "POST", headers: { "content-type": "application/json", ...headers }, body: '{"text":"a"}' };
    return (await fetch(`http://127.0.0.1:${port}/test.Shop/buy`, init)).headers.get("access-control-allow-origin");
  }
  assert.deepEqual([await allowed({ origin }), await allowed({})], [origin, "*"]);
});
