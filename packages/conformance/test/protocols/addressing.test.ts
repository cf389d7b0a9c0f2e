// What a server sees of a client's target: scheme, authority, path and TLS server name.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createSecureServer, createServer, type Http2ServerRequest, type Http2ServerResponse } from "node:http2";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import type { TLSSocket } from "node:tls";
import { type ClientOptions, createClient, service, string, struct, unary } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import { dnsRegistry } from "pipit/registry";
import { identity, trusting } from "../../../transport-tcp/test/fixtures.ts";

const Text = struct({ text: string });
const Echo = service("Echo", { say: unary(Text, Text) });
const proto = parseProto(
  'syntax = "proto3"; message Text { string text = 1; } service Echo { rpc Say(Text) returns (Text); }',
);

/** Starts Node's HTTP/2 server. It fails each call with a message that describes the request. */
async function listen(t: TestContext, certificate?: string): Promise<number> {
  const respond = ({ scheme, authority, url, socket }: Http2ServerRequest, response: Http2ServerResponse): void => {
    const message = `${scheme}://${authority}${url} ${(socket as TLSSocket).servername || "-"}`;
    const status = { "content-type": "application/grpc", "grpc-status": "10", "grpc-message": encodeURI(message) };
    response.stream.respond(status, { endStream: true });
  };
  const server = certificate === undefined ? createServer(respond) : createSecureServer(identity(certificate), respond);
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => void server.close());
  return (server.address() as AddressInfo).port;
}

async function seen(options: ClientOptions): Promise<string> {
  await using client = createClient({ transport: grpc({ proto }), ...options });
  const call = client.service(Echo).say({ text: "" }, { timeoutMs: 60_000 });
  return await call.then(String, ({ message }: Error) => message.replace(/ \(Echo.*/s, ""));
}

test("the authority is the target's host unless it is set, and a URL adds its path to each method", async (t) => {
  const address = `127.0.0.1:${await listen(t)}`;
  assert.equal(await seen({ target: `dns:///${address}` }), `http://${address}/Echo/Say -`);
  assert.equal(await seen({ target: address, authority: "shop.example:80" }), "http://shop.example:80/Echo/Say -");
  assert.equal(await seen({ target: `http://${address}/shop/v1/` }), `http://${address}/shop/v1/Echo/Say -`);
  const transport = dubbo({ protocol: "triple" });
  assert.equal(await seen({ target: `http://${address}/a`, authority: "b", transport }), "http://b/a/Echo/$invoke -");
});

test("a TLS server name applies to an address, and is the default authority", async (t) => {
  const target = `127.0.0.1:${await listen(t, "other")}`;
  const expected = "https://other.example/Echo/Say other.example";
  const serverName = (): string => "other.example";
  assert.equal(await seen({ target, serverName, transport: grpc({ proto, tls: trusting }) }), expected);
  const transport = grpc({ proto, tls: { ...trusting, serverName: "other.example" } });
  assert.equal(await seen({ target, transport }), expected);
  assert.equal(await seen({ target: `http://${target}`, transport }), expected);
  assert.equal(await seen({ target, transport, authority: "shop" }), "https://shop/Echo/Say other.example");
});

test("an https target uses TLS and verifies the certificate, also without the option tls", async (t) => {
  const target = `https://127.0.0.1:${await listen(t, "server")}/shop`;
  assert.equal(await seen({ target, transport: grpc({ proto, tls: trusting }) }), `${target}/Echo/Say -`);
  assert.match(await seen({ target, defaults: { waitForReady: false } }), /UNABLE_TO_VERIFY_LEAF_SIGNATURE/);
  assert.throws(() => createClient({ target }), /not a URL, because the transport does not run on HTTP/);
});

test("the authority of an instance that was found in DNS is its name", async (t) => {
  const port = await listen(t);
  const resolver = {
    resolve4: async () => [{ address: "127.0.0.1", ttl: 5 }],
    resolve6: async () => [],
    resolveSrv: async () => [],
  };
  const registry = dnsRegistry({ names: { Echo: `shop.example.:${port}` }, resolver });
  t.after(() => registry.close());
  assert.equal(await seen({ target: { registry } }), `http://shop.example:${port}/Echo/Say -`);
});
