// A header's bytes beyond ASCII arrive percent-encoded through every entrance. Node's own clients send them.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { connect } from "node:http2";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { createClient, createServer, service, string, struct, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { http, httpHandler } from "pipit/http";
import { webSocket } from "pipit/http/client";
import { parseProto } from "pipit/protobuf";

const Text = struct({ text: string });
const Notes = service("test.Notes", { save: unary(Text, Text) });
const proto = parseProto(`syntax = "proto3"; package test;
  service Notes { rpc Save(Text) returns (Text); } message Text { string text = 1; }`);

const headers = { "x-utf8": Buffer.from("münchen").toString("latin1"), "x-latin1": "münchen" };
const expected = ["m%C3%BCnchen", "m%FCnchen"];
const post = { method: "POST", headers: { ...headers, "content-type": "application/json" }, body: '{"text":""}' };

/** Returns a server, and the values of {@link headers} that its first call has. */
function start(t: TestContext) {
  const { promise, resolve } = Promise.withResolvers<unknown>();
  const server = createServer({ identify: () => undefined, publicMethods: [Notes] }).handle(Notes, {
    save: (request, { metadata }) => (resolve(Object.keys(headers).map((name) => metadata.text(name))), request),
  });
  t.after(() => server.close({ graceMs: 0 }));
  return { server, received: promise };
}

test("over HTTP", async (t) => {
  const { server, received } = start(t);
  const { port } = await server.listen({ transport: http() });
  assert.equal((await fetch(`http://127.0.0.1:${port}/test.Notes/save`, post)).status, 200);
  assert.deepEqual(await received, expected);
});

test("over gRPC", async (t) => {
  const { server, received } = start(t);
  const session = connect(`http://127.0.0.1:${(await server.listen({ transport: grpc({ proto }) })).port}`);
  t.after(() => session.destroy());
  const call = { ":method": "POST", ":path": "/test.Notes/Save", "content-type": "application/grpc", te: "trailers" };
  const stream = session.request({ ...call, ...headers });
  await once(stream.end(new Uint8Array(5)).resume(), "close");
  assert.deepEqual(await received, expected);
});

test("in a handler that is mounted as a fetch function", async (t) => {
  const { server, received } = start(t);
  assert.equal((await httpHandler(server).fetch(new Request("http://localhost/test.Notes/save", post))).status, 200);
  assert.deepEqual(await received, expected);
});

test("in a handler that is mounted in node:http", async (t) => {
  const { server, received } = start(t);
  const host = createHttpServer(httpHandler(server).node).listen(0, "127.0.0.1");
  t.after(() => host.close().closeAllConnections());
  await once(host, "listening");
  const { port } = host.address() as AddressInfo;
  assert.equal((await fetch(`http://127.0.0.1:${port}/test.Notes/save`, post)).status, 200);
  assert.deepEqual(await received, expected);
});

test("in the handshake of a WebSocket", async (t) => {
  const { server, received } = start(t);
  const { port } = await server.listen({ transport: http({ webSocket: true }) });
  class WithHeaders extends WebSocket {
    constructor(url: string | URL, protocols?: string | string[]) {
      super(url, { protocols, headers } as never);
    }
  }
  await using client = createClient({
    target: `ws://127.0.0.1:${port}`,
    transport: webSocket({ WebSocket: WithHeaders }),
  });
  await client.service(Notes).save({ text: "" });
  assert.deepEqual(await received, expected);
});
