// The option `tls.verifyServer`, on every client transport that has TLS.
import assert from "node:assert/strict";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { createServer as createTlsServer } from "node:tls";
import {
  createClient,
  createServer,
  service,
  string,
  struct,
  tcp,
  type TlsOptions,
  type Transport,
  unary,
} from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto } from "pipit/protobuf";
import { parseThrift, thrift } from "pipit/thrift";
import { thriftHttp } from "pipit/thrift/http";
import { identity, trusting } from "../../../transport-tcp/test/fixtures.ts";

const Text = struct({ text: string });
const Echo = service("Echo", { say: unary(Text, Text) });
const proto = parseProto(
  'syntax = "proto3"; message Text { string text = 1; } service Echo { rpc Say(Text) returns (Text); }',
);
const idl = parseThrift("struct Text { 1: required string text } service Echo { Text say(1: Text request) }");

const transports: Readonly<Record<string, (tls: TlsOptions) => Transport>> = {
  tcp: (tls) => tcp({ tls }),
  grpc: (tls) => grpc({ proto, tls }),
  "HTTP/1.1": (tls) => http({ tls, httpVersion: "1.1" }),
  "HTTP/2": (tls) => http({ tls, httpVersion: "2" }),
  thrift: (tls) => thrift({ idl, tls }),
  thriftHttp: (tls) => thriftHttp({ idl, tls }),
  triple: (tls) => dubbo({ tls }),
  dubbo: (tls) => dubbo({ protocol: "dubbo", tls }),
};

/** This certificate has a SPIFFE id, and no name that matches 127.0.0.1. */
const worker = identity("client");
const isWorker: TlsOptions["verifyServer"] = ({ subjectAltNames }) =>
  subjectAltNames.includes("URI:spiffe://pipit.example/worker");

async function say(port: number, transport: Transport): Promise<string> {
  await using client = createClient({ target: `127.0.0.1:${port}`, transport, defaults: { timeoutMs: 60_000 } });
  return (await client.service(Echo).say({ text: "secret" })).text;
}

for (const [name, transportOf] of Object.entries(transports)) {
  test(`verifyServer replaces the check of the host name, for every connection [${name}]`, async () => {
    await using server = createServer().handle(Echo, { say: (request) => request });
    const { port } = await server.listen({ transport: transportOf(worker) });
    await assert.rejects(say(port, transportOf(trusting)), /ERR_TLS_CERT_ALTNAME_INVALID/);
    let isRevoked = false;
    const transport = transportOf({
      ...trusting,
      verifyServer: (certificate, serverName) =>
        !isRevoked && serverName === "127.0.0.1" && isWorker(certificate, serverName),
    });
    assert.equal(await say(port, transport), "secret");
    isRevoked = true; // a resumed TLS session must not skip the rule
    await assert.rejects(say(port, transport), /verifyServer rejected/);
  });

  test(`verifyServer fails closed, and nothing is sent before it has passed [${name}]`, async (t) => {
    let receivedBytes = 0;
    const server = createTlsServer({ ...worker, ALPNProtocols: ["h2", "http/1.1"] }, (socket) => {
      socket.on("error", () => undefined).on("data", ({ length }: Buffer) => (receivedBytes += length));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.after(() => void server.close());
    const { port } = server.address() as AddressInfo;
    for (const [verifyServer, message] of [
      [() => false, /verifyServer rejected/],
      [() => assert.fail("No"), /verifyServer threw/],
      [() => undefined, /must return true or false/],
      [() => new Error("As in checkServerIdentity"), /must return true or false/],
      [async () => true, /synchronously/],
    ] as const) {
      const transport = transportOf({ ...trusting, verifyServer: verifyServer as never });
      await assert.rejects(say(port, transport), { code: "unavailable", handled: "no", message });
    }
    await assert.rejects(say(port, transportOf({ verifyServer: () => true })), /untrusted CA/);
    await once(server.close(), "close");
    assert.equal(receivedBytes, 0);
  });
}

test("verifyServer must be a function", () => {
  assert.throws(() => tcp({ tls: { verifyServer: null as never } }), /tls.verifyServer: expected a function/);
});
