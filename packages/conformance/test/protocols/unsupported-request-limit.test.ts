// A protocol that has one size limit for all methods refuses a method with `maxRequestBytes`, rather than ignore it.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import {
  createClient,
  createServer,
  forward,
  oneway,
  service,
  string,
  struct,
  tcp,
  type Transport,
  unary,
} from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http, httpHandler } from "pipit/http";
import { parseProto } from "pipit/protobuf";
import { memory } from "pipit/testing";
import { parseThrift, thrift, thriftUdp } from "pipit/thrift";
import { thriftHttp } from "pipit/thrift/http";
import { tcpStreams } from "pipit/transport-tcp";
import { udp } from "pipit/transport-udp";
import { textProtocol } from "./text-protocol.ts";

const Line = struct({ text: string });
const Logs = service("example.Logs", { add: oneway(Line, { maxRequestBytes: 1000 }) });
const Notes = service("example.Notes", { add: oneway(Line) });
const handlers = { add() {} };
const notesIdl = "service Notes { oneway void add(1: string text) }";
const idl = parseThrift(`${notesIdl} service Logs { oneway void add(1: string text) }`);
const host = "127.0.0.1";
const refusal = { name: "TypeError", message: /cannot apply the maxRequestBytes of example\.Logs\/add\. Use another/ };

const transports: Readonly<Record<string, () => Transport>> = {
  thrift: () => thrift({ idl }),
  thriftHttp: () => thriftHttp({ idl }),
  thriftUdp: () => thriftUdp({ idl }),
  "dubbo://": () => dubbo({ protocol: "dubbo" }),
  triple: () => dubbo(),
  udp: () => udp(),
  "a custom protocol": () => textProtocol(tcpStreams()),
};

function serverOf(t: TestContext) {
  const server = createServer();
  t.after(() => server.close());
  return server;
}

for (const [name, transport] of Object.entries(transports)) {
  test(`a client and a gateway refuse the contract [${name}]`, (t) => {
    const client = createClient({ target: `${host}:1`, transport: transport() });
    t.after(() => client.close());
    assert.throws(() => client.service(Logs), refusal);
    assert.throws(() => forward(client, Logs, { replyMetadata: [] }), refusal);
    client.service(Notes);
  });

  test(`a server refuses the contract, before and after it listens [${name}]`, async (t) => {
    await assert.rejects(serverOf(t).handle(Logs, handlers).listen({ host, transport: transport() }), refusal);
    const server = serverOf(t).handle(Notes, handlers);
    await server.listen({ host, transport: transport() });
    assert.throws(() => server.handle(Logs, handlers), refusal);
  });
}

test("Thrift is refused on a shared port, inside http(), and in a mounted handler", async (t) => {
  for (const transport of [[tcp(), thrift({ idl })], http({ thrift: thriftHttp({ idl }) })]) {
    await assert.rejects(serverOf(t).handle(Logs, handlers).listen({ host, transport }), refusal);
  }
  const mounted = createServer({ identify: () => "ada" }).handle(Logs, handlers);
  assert.throws(() => httpHandler(mounted, { thrift: thriftHttp({ idl }) }), refusal);
});

test("a custom protocol is refused on a shared port, and as an attached listener", async (t) => {
  const server = createServer({ identify: () => "ada" }).handle(Logs, handlers);
  t.after(() => server.close());
  await assert.rejects(server.listen({ host, transport: [tcp(), textProtocol(tcpStreams())] }), refusal);
  assert.throws(() => server.attach(() => assert.fail("opened")), refusal);
});

test("the default transport, memory() and a mounted handler accept the contract", async (t) => {
  const server = createServer({ identify: () => "ada" }).handle(Logs, handlers);
  t.after(() => server.close());
  const link = memory();
  await server.listen({ transport: link });
  const { port } = await server.listen({ host });
  httpHandler(server);
  for (const options of [{ target: link.address, transport: link }, { target: `${host}:${port}` }]) {
    const client = createClient(options);
    t.after(() => client.close());
    await assert.rejects(client.service(Logs).add({ text: "x".repeat(2000) }), /1000 .*maxRequestBytes/);
  }
});

test("a server may have the option in a service that Thrift does not serve", async (t) => {
  const server = serverOf(t).handle(Logs, handlers).handle(Notes, handlers);
  await server.listen({ host, transport: [tcp(), thrift({ idl: parseThrift(notesIdl) })] });
  await server.listen({ host, transport: thriftHttp({ idl, services: [Notes] }) });
});

test("Triple applies the limit to a service of a .proto file, and refuses others also beside gRPC", async (t) => {
  const proto = parseProto(`syntax = "proto3"; package example;
    message Line { string text = 1; } service Pages { rpc Put(Line) returns (Line); }`);
  const pagesOf = (maxRequestBytes?: number) =>
    service("example.Pages", { put: unary(Line, Line, { maxRequestBytes }) });
  const server = serverOf(t).handle(pagesOf(1000), { put: (line) => line });
  const { port } = await server.listen({ host, transport: [grpc({ proto }), dubbo({ proto })] });
  const client = createClient({ target: `${host}:${port}`, transport: dubbo({ proto }) });
  t.after(() => client.close());
  assert.deepEqual(await client.service(pagesOf(1000)).put({ text: "tea" }), { text: "tea" });
  await assert.rejects(client.service(pagesOf()).put({ text: "x".repeat(2000) }), /1000 .*maxRequestBytes/);
  assert.throws(() => server.handle(Logs, handlers), refusal);
});
