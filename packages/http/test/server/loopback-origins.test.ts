// A page whose name leads to 127.0.0.1 must not pass for a loopback server's own (DNS rebinding).
import assert from "node:assert/strict";
import { request } from "node:http";
import { test, type TestContext } from "node:test";
import { string } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { createServer, type ServerOptions } from "@pipit/server";
import { http, type HttpHandlerOptions } from "../../src/index.ts";

const Users = service("test.Users", { list: unary(string, string) });

const handshake = {
  connection: "upgrade",
  upgrade: "websocket",
  "sec-websocket-version": "13",
  "sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ==",
  "sec-websocket-protocol": "pipit.v1",
};

/** Starts a server on loopback. Returns a function that tells whether a page of an origin may call it as its own. */
async function start(t: TestContext, options: ServerOptions = {}, httpOptions: HttpHandlerOptions = {}) {
  const server = createServer(options).handle(Users, { list: () => "ada" });
  t.after(() => server.close({ graceMs: 0 }));
  const { port } = await server.listen({ transport: http({ ...httpOptions, webSocket: true }) });
  const statusOf = (method: string, path: string, headers: Record<string, string>, body?: string) =>
    new Promise<number | undefined>((resolve, reject) => {
      request({ host: "127.0.0.1", port, method, path, headers, agent: false })
        .on("response", (response) => resolve(response.resume().statusCode))
        .on("upgrade", (response, socket) => (socket.destroy(), resolve(response.statusCode)))
        .on("error", reject)
        .end(body);
    });
  return async (origin: string, more: Record<string, string> = {}): Promise<boolean> => {
    const headers = { origin, host: new URL(origin).host, ...more };
    const ofCall = await statusOf("POST", "/test.Users/list", { ...headers, "content-type": "application/json" }, '""');
    const ofWebSocket = await statusOf("GET", "/", { ...headers, ...handshake });
    assert.deepEqual([ofCall, ofWebSocket], ofCall === 200 ? [200, 101] : [403, 403], origin);
    return ofCall === 200;
  };
}

test("without authentication, an own http: origin must be localhost or an IP address", async (t) => {
  const admits = await start(t);
  for (const host of ["localhost", "localhost:5173", "app.localhost:80", "127.0.0.1:3000", "192.0.2.20", "[::1]:3000"])
    assert.ok(await admits(`http://${host}`), host);
  assert.ok(await admits("https://tunnel.example"));
  for (const host of ["other.example:3000", "localhost.example", "mylocalhost", "127.0.0.1.example"])
    assert.ok(!(await admits(`http://${host}`)), host);
  assert.ok(!(await admits("http://other.example", { "x-forwarded-for": "203.0.113.7" })));
});

test("any own origin may call a server that has authentication, waives it, or lists the origin", async (t) => {
  const origin = "http://shop.example";
  const servers: ServerOptions[] = [
    { identify: () => "ada" },
    { authenticate: () => "proxy" },
    { strict: { except: ["authentication"] } },
  ];
  for (const options of servers) assert.ok(await (await start(t, options))(origin));
  assert.ok(await (await start(t, {}, { origins: [origin] }))(origin));
});
