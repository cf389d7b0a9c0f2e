import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { test } from "node:test";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { serveHttp } from "../../test/remote/loopback-server.ts";
import { etcdRegistry } from "./index.ts";

test("a lease is renewed at the next member before it expires, if its member hangs", { timeout: 60_000 }, async () => {
  const renewals = new EventEmitter();
  const member = (name: string) =>
    serveHttp(({ pathname }, _body, response) => {
      if (pathname !== "/v3/lease/keepalive") return void response.end('{"ID":"1"}');
      renewals.emit("request", name);
      response.on("close", () => renewals.emit("abandoned"));
    }, false);
  using a = await member("a");
  using b = await member("b");
  const clock = fakeClock();
  const endpoints = [a, b].map(({ port }) => `http://127.0.0.1:${port}`);
  const registry = etcdRegistry({ endpoints, ttlMs: 3_000, clock, onEvent() {} });
  await registry.register({ id: "a", service: "quotes", host: "127.0.0.1", port: 1 });

  const [first] = await Promise.all([once(renewals, "request"), clock.advance(1_000)]);
  const second = once(renewals, "request");
  await Promise.all([once(renewals, "abandoned"), clock.advance(1_700)]);
  await clock.advance(200);
  assert.notDeepEqual(await second, first);
  await registry.close();
});

test("with the default TTL, a slow renewal gets the whole request timeout", { timeout: 60_000 }, async () => {
  const renewals = new EventEmitter();
  const used = new Set<string>();
  const member = (name: string) =>
    serveHttp(({ pathname }, _body, response) => {
      used.add(name);
      if (pathname === "/v3/lease/keepalive") renewals.emit("request");
      else response.end('{"ID":"1"}');
    }, false);
  using a = await member("a");
  using b = await member("b");
  const clock = fakeClock();
  const endpoints = [a, b].map(({ port }) => `http://127.0.0.1:${port}`);
  const registry = etcdRegistry({ endpoints, clock, onEvent() {} });
  await registry.register({ id: "a", service: "quotes", host: "127.0.0.1", port: 1 });

  await Promise.all([once(renewals, "request"), clock.advance(3_400)]);
  await clock.advance(4_500);
  // After an abandoned renewal, these requests would go to the other member.
  await registry.register({ id: "b", service: "quotes", host: "127.0.0.1", port: 2 });
  await registry.close();
  assert.equal(used.size, 1);
});
