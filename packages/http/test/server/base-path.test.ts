// The paths under which a mounted handler serves a method.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { createLocalClient, type HttpHandler, httpHandler } from "../../src/index.ts";
import { createShop, json, Shop, summary } from "./adapters.ts";

const init = { method: "POST", headers: { "content-type": "application/json" }, body: json("a") };

/** The prefixes that reach a method. Every other one must get a 404 that names the option. */
async function served(send: (path: string) => Promise<Response>, prefixes: readonly string[]): Promise<string[]> {
  const found: string[] = [];
  for (const prefix of prefixes) {
    const result = await summary(send(`${prefix}/shop.Shop/echo`));
    if (result.startsWith("200")) found.push(prefix);
    else assert.match(result, /^404 .*option basePath/);
  }
  return found;
}

const viaFetch = (rpc: HttpHandler) => (path: string) => rpc.fetch(new Request(`http://shop.test${path}`, init));

test("by default, a method follows the root or the first /rpc, and no segment after that", async (t) => {
  const accepted = ["", "/rpc", "/api/rpc", "/rooms/7/rpc"];
  const refused = ["/rpc/x", "/rpc/", "/rpc/rpc", "/rpc/x/rpc", "/api", "/rpcs", "/"];
  assert.deepEqual(await served(viaFetch(httpHandler(createShop(t))), [...accepted, ...refused]), accepted);
});

test("a * in basePath matches exactly one segment, also for probes and local clients", async (t) => {
  const rpc = httpHandler(createShop(t), { basePath: "/rooms/*" });
  const accepted = ["/rooms/7", "/rooms/rpc"];
  const refused = ["", "/rpc", "/rooms", "/rooms/", "/rooms/7/x", "/x/rooms/7", "/halls/7"];
  assert.deepEqual(await served(viaFetch(rpc), [...accepted, ...refused]), accepted);
  assert.equal(await summary(rpc.fetch(new Request("http://shop.test/rooms/7/readyz"))), "200 ok\n");
  assert.deepEqual(await createLocalClient(Shop, rpc).echo({ text: "a" }), { text: "a" });
});

for (const [host, marksOf] of Object.entries({
  Express: (originalUrl: string) => ({ originalUrl, baseUrl: "/rpc" }),
  Connect: (originalUrl: string) => ({ originalUrl }),
})) {
  test(`below the mount of a host that removes its prefix, a second /rpc reaches no method [${host}]`, async (t) => {
    const rpc = httpHandler(createShop(t));
    const app = createServer((request, response) => {
      const { url = "" } = request;
      rpc.node(Object.assign(request, marksOf(url), { url: url.slice("/rpc".length) }), response);
    });
    t.after(() => app.close().closeAllConnections());
    await once(app.listen(0, "127.0.0.1"), "listening");
    // The router caches this path, which is valid for a host that removes nothing.
    assert.deepEqual(await served(viaFetch(rpc), ["/rpc"]), ["/rpc"]);
    const send = (path: string) => fetch(`http://127.0.0.1:${(app.address() as AddressInfo).port}${path}`, init);
    assert.deepEqual(await served(send, ["/rpc", "/rpc/rpc", "/rpc/x"]), ["/rpc"]);
  });
}
