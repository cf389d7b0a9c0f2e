// What both clients report of a proxy's error page, and what a handler that called them sends on.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { createClient } from "@pipit/client";
import { string } from "@pipit/codec";
import { RpcError, service, unary } from "@pipit/core";
import { createServer } from "@pipit/server";
import { createFetchClient } from "../src/client.ts";
import { http } from "../src/index.ts";

const Stock = service("pages.Stock", { find: unary(string, string) });
const timeoutMs = 60_000;
const plain = { "content-type": "text/plain; charset=utf-8" };

/** Starts a proxy that answers with `respond`. Returns a function for each client, which gives the error of a call. */
async function behind(t: TestContext, respond: (response: ServerResponse) => void) {
  const proxy = createHttpServer((request, response) => request.resume().on("end", () => respond(response)));
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const client = createClient({ target: url, transport: http(), retries: false, defaults: { timeoutMs } });
  t.after(() => (proxy.close().closeAllConnections(), client.close({ graceMs: 0 })));
  const errorOf = (call: Promise<string>) =>
    call.then(
      (reply) => assert.fail(reply),
      (error: RpcError) => error,
    );
  return {
    byFetch: () => errorOf(createFetchClient(Stock, { url, timeoutMs }).find("")),
    byHttp: () => errorOf(client.service(Stock).find("")),
  };
}

/** The headers and body that the caller of a handler gets, if the handler throws `thrown`. */
async function sentFor(thrown: RpcError): Promise<string> {
  const server = createServer({ onError() {} }).handle(Stock, { find: () => Promise.reject(thrown) });
  const { port } = await server.listen({ transport: http() });
  const request = { method: "POST", headers: { "content-type": "application/json" }, body: '""' };
  const response = await fetch(`http://127.0.0.1:${port}/pages.Stock/find`, request);
  const sent = [...response.headers, await response.text()].join("\n");
  await server.close({ graceMs: 0 });
  return sent;
}

const reword = (error: RpcError): RpcError => RpcError.with(error, "No stock", {});
const headers = { ...plain, "set-cookie": ["a=secret", "b=secret"], "x-upstream": "secret", "retry-after": "7" };

for (const status of [200, 403, 503]) {
  test(`a handler sends on neither the headers nor the text of a proxy's page with status ${status}`, async (t) => {
    for (const call of Object.values(await behind(t, (to) => to.writeHead(status, headers).end("secret")))) {
      const error = await call();
      for (const thrown of [error, RpcError.forward(error), reword(error), reword(reword(error))]) {
        assert.doesNotMatch(await sentFor(thrown), /secret/);
        assert.equal(thrown.metadata?.get("x-upstream"), "secret");
      }
      assert.match(await sentFor(reword(error)), /grpc-retry-pushback-ms,7000/);
    }
  });
}

test("a handler sends the metadata that it passes on explicitly, or adds to a proxy's", async (t) => {
  for (const call of Object.values(await behind(t, (to) => to.writeHead(503, headers).end()))) {
    const error = await call();
    assert.match(await sentFor(RpcError.with(error, "No stock", { metadata: error.metadata })), /x-upstream,secret/);
    error.metadata?.append("x-upstream", "stock");
    const sent = await sentFor(reword(error));
    assert.match(sent, /x-upstream,stock/);
    assert.doesNotMatch(sent, /secret/);
  }
});

test("an error quotes a proxy's short explanation of an outage", async (t) => {
  for (const call of Object.values(await behind(t, (to) => to.writeHead(503, plain).end("no healthy upstream\n")))) {
    const { code, message, serverMessage } = await call();
    assert.match(message, /HTTP status 503.*: no healthy upstream/);
    assert.deepEqual([code, serverMessage], ["unavailable", undefined]);
  }
});

test("an error quotes no long text, control characters, or text with another status", async (t) => {
  const pages = [
    [503, "secret".repeat(50)],
    [503, "secret\nline"],
    [503, "\x1b[2Jsecret"],
    [400, "secret"],
    [401, "secret"],
    [500, "secret"],
  ] as const;
  for (const [status, body] of pages) {
    for (const call of Object.values(await behind(t, (to) => to.writeHead(status, plain).end(body)))) {
      assert.match((await call()).message, /^(?!.*secret).*HTTP status/s);
    }
  }
});

test("the fetch client reports the status, and closes the response, if the explanation stalls or breaks", async (t) => {
  for (const breaks of [false, true]) {
    let closed: Promise<unknown> | undefined;
    const { byFetch } = await behind(t, (to) => {
      closed = once(to, "close");
      to.writeHead(503, plain).write("no", () => breaks && to.socket?.end());
    });
    assert.equal((await byFetch()).message, "pages.Stock/find: HTTP status 503");
    await closed;
  }
});

test("both clients quote the answer of a port that does not speak HTTP", async () => {
  await using server = createServer().handle(Stock, { find: () => "" });
  const url = `http://127.0.0.1:${(await server.listen()).port}`;
  await using client = createClient({ target: url, transport: http(), retries: false });
  for (const { find } of [createFetchClient(Stock, { url }), client.service(Stock)])
    await assert.rejects(find(""), { message: /HTTP status 400.*: This port speaks Pipit RPC, not HTTP\/1/ });
});
