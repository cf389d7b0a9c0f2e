// Large metadata, long status messages and error details, against Node's own HTTP/2.
import assert from "node:assert/strict";
import { once } from "node:events";
import {
  connect,
  createServer as createHttp2Server,
  type IncomingHttpHeaders,
  type Settings,
  type ServerHttp2Stream,
} from "node:http2";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { type ClientOptions, createClient } from "@pipit/client";
import { string, struct } from "@pipit/codec";
import { type Context, Metadata, RpcError, service, unary } from "@pipit/core";
import { grpc } from "@pipit/grpc";
import { parseProto } from "@pipit/protobuf";
import { createServer } from "@pipit/server";

const proto = [
  parseProto(
    `syntax = "proto3"; package t; message Text { string text = 1; } service Shop { rpc Ask(Text) returns (Text); }`,
  ),
  parseProto(`syntax = "proto3"; package google.rpc; message ErrorInfo { string text = 1; }`),
];
const Text = struct({ text: string });
const Shop = service("t.Shop", { ask: unary(Text, Text, { errors: { errorInfo: Text } }) });
type Handler = (request: { text: string }, context: Context<{ errorInfo: typeof Text }>) => { text: string };

async function serve(t: TestContext, ask: Handler): Promise<number> {
  const server = createServer({ onError: () => undefined }).handle(Shop, { ask });
  t.after(() => server.close({ graceMs: 0 }));
  return (await server.listen({ transport: grpc({ proto }) })).port;
}

function shopAt(t: TestContext, port: number, options: Partial<ClientOptions> = {}) {
  const client = createClient({ target: `127.0.0.1:${port}`, transport: grpc({ proto }), ...options });
  t.after(() => client.close({ graceMs: 0 }));
  return client.service(Shop, { timeoutMs: 60_000 });
}

function errorOf(call: Promise<unknown>): Promise<RpcError> {
  return call.then(
    () => assert.fail("The call succeeded"),
    (error: unknown) => error as RpcError,
  );
}

/** Calls with an empty message, and returns the response's headers and trailers together. */
async function rawCall(port: number, headers: object, settings: Settings = {}): Promise<IncomingHttpHeaders> {
  const session = connect(`http://127.0.0.1:${port}`, { settings });
  const stream = session.request({
    ":method": "POST",
    ":path": "/t.Shop/Ask",
    ...headers,
    "content-type": "application/grpc",
  });
  const seen: IncomingHttpHeaders = {};
  stream
    .on("response", (fields) => Object.assign(seen, fields))
    .on("trailers", (fields) => Object.assign(seen, fields));
  await once(stream.resume().end(Buffer.alloc(5)), "close");
  session.destroy();
  return seen;
}

test("a long status message arrives, cut beyond 64 KiB, with the trailers after it, on the same connection", async (t) => {
  let sessions = 0;
  const server = createHttp2Server({ maxSendHeaderBlockLength: 1_000_000 }).on("session", () => sessions++);
  server.on("stream", (stream: ServerHttp2Stream, { length }) => {
    const status = { "grpc-message": encodeURIComponent("字".repeat(Number(length))), "grpc-status": "3", after: "1" };
    stream.resume().respond({ ":status": 200, "content-type": "application/grpc", ...status }, { endStream: true });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const shop = shopAt(t, (server.address() as AddressInfo).port);
  t.after(() => server.close());
  for (const length of [2000, 30_000, 7000]) {
    const { code, serverMessage, metadata } = await errorOf(
      shop.ask({ text: "" }, { metadata: { length: String(length) } }),
    );
    const expected = length > 7281 ? `${"字".repeat(7281)}…` : "字".repeat(length);
    assert.deepEqual([code, serverMessage, metadata?.text("after")], ["invalid_argument", expected, "1"]);
  }
  assert.equal(sessions, 1);
});

test("a declared error from a second file keeps large data, or else its name and a note in the message", async (t) => {
  const port = await serve(t, ({ text }, { error }) => {
    throw error("errorInfo", { text: "x".repeat(Number(text) || 10_000) }, { message: "No" });
  });
  const shop = shopAt(t, port);
  const large = await errorOf(shop.ask({ text: "60000" }));
  assert.deepEqual([large.error, large.data], ["errorInfo", { text: "x".repeat(60_000) }]);
  assert.deepEqual(
    large.details?.map(({ typeUrl }) => typeUrl),
    ["type.googleapis.com/google.rpc.ErrorInfo"],
  );
  const huge = await errorOf(shop.ask({ text: "200000" }));
  assert.deepEqual([huge.code, huge.error], ["failed_precondition", "errorInfo"]);
  assert.throws(() => huge.data, /exceeds the client's metadata limit/);
  const note = /^No \(error details of \d+ bytes exceed the client's metadata limit\)$/;
  assert.match(huge.serverMessage ?? "", note);
  assert.ok(String((await rawCall(port, {}))["grpc-status-details-bin"]).length > 13_000);
  // The limits of grpc-java and of gRPC's C core.
  for (const maxHeaderListSize of [8192, 16_384]) {
    assert.match(String((await rawCall(port, {}, { maxHeaderListSize }))["grpc-message"]), note);
  }
});

test("a handler may set grpc-status-details-bin, and a trailer that cannot be sent does not drop others", async (t) => {
  const port = await serve(t, (_, { trailers }) => {
    trailers.setAll({ id: "7", "grpc-status-details-bin": Uint8Array.of(8, 3), "grpc-status": "0", name: "Łukasz" });
    throw new RpcError("invalid_argument", "No");
  });
  const { id, name, "grpc-status": status, "grpc-status-details-bin": details } = await rawCall(port, {});
  assert.deepEqual([id, name, status, details], ["7", undefined, "3", "CAM"]);
});

test("oversized request metadata fails only its call, and 9 kB need no option", async (t) => {
  const port = await serve(t, (_, { metadata, peer }) => ({
    text: `${metadata.text("token")?.length} ${peer.address}`,
  }));
  assert.equal((await rawCall(port, { token: "x".repeat(20_000) }))["grpc-status"], "8");
  assert.match((await shopAt(t, port).ask({ text: "" }, { metadata: { token: "x".repeat(9000) } })).text, /^9000 /);
  const shop = shopAt(t, port, { limits: { maxMetadataBytes: 100_000 } });
  const ask = (length: number) => shop.ask({ text: "" }, { metadata: { token: "x".repeat(length) } });
  const first = await ask(1);
  for (const length of [20_000, 90_000]) assert.equal((await errorOf(ask(length))).code, "resource_exhausted");
  assert.deepEqual(await ask(1), first);
  for (const maxMetadataBytes of [100, 8192.5, Infinity]) {
    assert.throws(() => createServer({ limits: { maxMetadataBytes } }), /limits\.maxMetadataBytes/);
  }
});

test("thousands of short metadata values fail only their call, in either direction", async (t) => {
  const many = new Metadata();
  for (let i = 0; i < 3900; i++) many.append("a", "");
  const port = await serve(t, ({ text }, { peer, replyMetadata, trailers }) => {
    if (text.includes("headers")) replyMetadata.setAll(many);
    if (text.includes("trailers")) trailers.setAll(many);
    if (text.includes("error")) throw new RpcError("aborted", "No");
    return { text: peer.address };
  });
  const shop = shopAt(t, port);
  // Both calls start before the server has announced its limit.
  const early = shop.ask({ text: "" }, { metadata: many });
  const [refused, first] = await Promise.all([errorOf(early), shop.ask({ text: "" })]);
  assert.deepEqual([refused.code, refused.handled], ["resource_exhausted", "no"]);
  for (const text of ["headers", "trailers", "headers, trailers, error"]) {
    const { code, handled } = await errorOf(shop.ask({ text }));
    assert.deepEqual([code, handled], [text.includes("error") ? "aborted" : "resource_exhausted", "yes"]);
  }
  assert.deepEqual(await shop.ask({ text: "" }), first);
});

test("a handler whose sendMetadata fails counts as having run", async (t) => {
  const port = await serve(t, (request, { sendMetadata }) => {
    sendMetadata({ name: "Łukasz" });
    return request;
  });
  const { code, handled } = await errorOf(shopAt(t, port).ask({ text: "" }));
  assert.deepEqual([code, handled], ["internal", "yes"]);
});

test("user agent and authority are on the context, and cookies and joined binary values are split", async (t) => {
  const seen: unknown[] = [];
  const port = await serve(t, (request, { userAgent, authority, metadata }) => {
    seen.push([userAgent, authority, metadata.size, metadata.text("cookie"), metadata.getAll("a-bin").join("|")]);
    return request;
  });
  await shopAt(t, port, { transport: grpc({ proto, userAgent: "shop/1.2" }) }).ask({ text: "" });
  await rawCall(port, { ":authority": "shop.example", cookie: ["a=1", "b=2"], "a-bin": ["AQ==, Ag", "Aw"] });
  assert.deepEqual(seen, [
    ["shop/1.2 pipit", `127.0.0.1:${port}`, 0, undefined, ""],
    [undefined, "shop.example", 2, "a=1; b=2", "1|2|3"],
  ]);
  assert.throws(() => grpc({ proto, userAgent: "a\r\nb" }), /userAgent/);
});
