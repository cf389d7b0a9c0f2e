// Requests that a server rejects before they become calls, after a proxy has tried them on another server.
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type IncomingHttpHeaders } from "node:http2";
import { test } from "node:test";
import { tcpStreams } from "@pipit/transport-tcp";
import { createClient, createServer, serverStream, service, string, unary } from "pipit";
import { httpHandler } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { memoryReplyStore } from "pipit/server";
import { protocols } from "../support/protocols.ts";
import { mountable } from "../support/mountable.ts";

const Shop = service("test.Shop", {
  send: unary(string, string),
  find: unary(string, string, { idempotency: "safe" }),
  watch: serverStream(string, string),
  pay: unary(string, string, { idempotency: "once" }),
});
const handlers = { send: () => "", find: () => "", async *watch() {}, pay: () => "" };
const retried = { metadata: { "x-envoy-attempt-count": "2" } };

for (const name of ["grpc", "triple", "http1", "http2"] as const) {
  test(`${name}: after a proxy's retry, an unknown method does not prove that a none call did not run`, async () => {
    const transport = protocols[name].transport(tcpStreams());
    await using server = createServer();
    await using client = createClient({ target: `127.0.0.1:${(await server.listen({ transport })).port}`, transport });
    const shop = client.service(Shop);
    await assert.rejects(shop.send("", retried), { code: "unimplemented", handled: "maybe" });
    await assert.rejects(shop.find("", retried), { code: "unimplemented", handled: "no" });
    await assert.rejects(shop.send(""), { code: "unimplemented", handled: "no" });
  });
}

test("grpc: the rejection of a proxy's retry is marked, even if the proxy has replaced the user-agent", async () => {
  await using server = createServer();
  const { port } = await server.listen({ transport: protocols.grpc.transport(tcpStreams()) });
  const session = connect(`http://127.0.0.1:${port}`);
  const call = { ":method": "POST", ":path": "/test.Shop/send", "content-type": "application/grpc", te: "trailers" };
  const stream = session.request({ ...call, ...retried.metadata, "user-agent": "proxy" }).end();
  const [response] = (await once(stream, "response")) as [IncomingHttpHeaders];
  session.destroy();
  assert.deepEqual([response["pipit-proxy-retried"], response["pipit-handled"]], ["1", undefined]);
});

test("after a proxy's retry, the fetch client does not resend a write that a closed server refused", async () => {
  const server = createServer(mountable({ replyStore: memoryReplyStore() })).handle(Shop, handlers);
  const handler = httpHandler(server);
  await server.close();
  let requests = 0;
  const shop = createFetchClient(Shop, {
    url: "http://localhost",
    fetch: (url, init) => (requests++, handler.fetch(new Request(url, init))),
  });
  await assert.rejects(shop.send("", retried), { code: "unavailable", handled: "maybe" });
  await assert.rejects(shop.watch("", retried).next(), { code: "unavailable", handled: "maybe" });
  assert.equal(requests, 2);
  await assert.rejects(shop.find("", retried), { code: "unavailable", handled: "no" });
  assert.equal(requests, 5);
  await assert.rejects(shop.pay("", retried), { code: "unavailable", handled: "maybe" });
  assert.equal(requests, 6);
});

test("with a shared store, the fetch client resends and marks a once call that a proxy had retried", async () => {
  const server = createServer(mountable({ replyStore: memoryReplyStore() })).handle(Shop, handlers);
  const handler = httpHandler(server);
  await server.close();
  const marks: unknown[] = [];
  const shop = createFetchClient(Shop, {
    url: "http://localhost",
    retry: { sharedReplyStore: true },
    fetch(url, init) {
      const request = new Request(url, init);
      if (marks.push(request.headers.get("pipit-retry-mark")) === 2) request.headers.set("x-envoy-attempt-count", "2");
      return handler.fetch(request);
    },
  });
  await assert.rejects(shop.pay(""), { code: "unavailable", handled: "maybe" });
  assert.deepEqual(marks, [null, null, "any-process"]);
});
