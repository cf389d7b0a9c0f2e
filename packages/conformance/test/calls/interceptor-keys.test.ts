import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { createClient, service, string, unary } from "pipit";
import { http } from "pipit/http";

const Shop = service("test.Shop", { buy: unary(string, string, { idempotency: "once" }) });

test("an interceptor's retry keeps its key only for an equal request after a lost connection", async (t) => {
  const keys: unknown[] = [];
  const server = createServer((request, response) => {
    if (keys.push(request.headers["pipit-key"]) <= 2) return void request.socket.destroy();
    response.writeHead(503, { "content-type": "application/json" }).end('{"code":"unavailable","message":"busy"}');
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const target = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = createClient({ target, transport: http(), retries: false });
  t.after(() => client.close().then(() => server.close()));
  client.use(async (request, next) => {
    for (const message of ["a", "b", "a"]) await next({ ...request, streaming: false, message }).catch(() => undefined);
    return next(request);
  });
  await assert.rejects(client.service(Shop).buy("a"), { code: "unavailable" });
  assert.deepEqual(
    keys.map((key) => keys.indexOf(key)),
    [0, 1, 0, 3],
  );
});
