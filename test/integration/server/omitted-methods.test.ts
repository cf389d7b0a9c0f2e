// Methods without a handler, and HTTP's option `services` with a contract that has fewer methods than the server's.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, service, string, unary } from "pipit";
import { createLocalClient, http, httpHandler } from "pipit/http";
import { tcpStreams } from "@pipit/transport-tcp";
import { webSocketOver } from "../../../packages/conformance/test/support/web-socket-client.ts";

const method = unary(string, string);
const Full = service("test.Orders", { find: method, refund: method });
const Smaller = service(Full.name, { find: method });
const handlers = { find: (): string => "found", refund: (): string => "refunded" };
const mountable = { identify: () => "ada" };

for (const when of ["before", "after"]) {
  test(`a mount hides the methods that its contract omits, if the service is added ${when} it`, async () => {
    await using server = createServer(mountable);
    if (when === "before") server.handle(Full, handlers);
    const orders = createLocalClient(Full, httpHandler(server, { services: [Smaller] }));
    if (when === "after") server.handle(Full, handlers);
    assert.equal(await orders.find(""), "found");
    await assert.rejects(orders.refund(""), { code: "unimplemented" });
    assert.equal(await createLocalClient(Full, httpHandler(server)).refund(""), "refunded");
  });
}

test("a port hides the methods that its contract omits, also from WebSockets and from its hints", async () => {
  await using server = createServer().handle(Full, handlers);
  const { port } = await server.listen({ transport: http({ services: [Smaller], webSocket: true }) });
  for (const [scheme, transport] of [
    ["http", http()],
    ["ws", webSocketOver(tcpStreams())],
  ] as const) {
    await using client = createClient({ target: `${scheme}://127.0.0.1:${port}`, transport });
    assert.equal(await client.service(Full).find(""), "found");
    await assert.rejects(client.service(Full).refund(""), { code: "unimplemented" });
  }
  const init = { method: "POST", body: '""', headers: { "content-type": "application/json" } };
  const response = await fetch(`http://127.0.0.1:${port}/test.Orders/Refund`, init);
  assert.equal(response.ok, false);
  assert.doesNotMatch(await response.text(), /refund/);
});

test("a method is served if any listed contract of its service declares it", async () => {
  await using server = createServer(mountable).handle(Full, handlers);
  const services = [Smaller, service(Full.name, { refund: method })];
  const orders = createLocalClient(Full, httpHandler(server, { services }));
  assert.deepEqual([await orders.find(""), await orders.refund("")], ["found", "refunded"]);
});

test("a function that every object inherits is no handler, but one that overrides it is", async () => {
  const Assets = service("inherited.Assets", { valueOf: unary(), toString: unary() });
  class Handlers {
    password = "secret";
    toString = (): string => "own";
  }
  for (const own of [new Handlers(), { toString: (): string => "own" }]) {
    await using server = createServer({ ...mountable, strict: { except: ["schemas"] } }).handle(Assets, own);
    const assets = createLocalClient(Assets, httpHandler(server));
    await assert.rejects(assets.valueOf(1), { code: "unimplemented" });
    assert.equal(await assets.toString("a"), "own");
  }
});
