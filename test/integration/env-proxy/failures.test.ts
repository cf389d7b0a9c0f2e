// Runs in its own process: it sets Node's global proxy.
import assert from "node:assert/strict";
import { setGlobalProxyFromEnv } from "node:http";
import { createServer as createTcpServer, Socket } from "node:net";
import { test, type TestContext } from "node:test";
import { inspect } from "node:util";
import { createClient, createServer, service, string, unary } from "pipit";
import { http } from "pipit/http";
import { dnsRegistry } from "pipit/registry";
import { consulRegistry } from "pipit/registry/consul";
import { nacosRegistry } from "pipit/registry/nacos";
import { fakeClock } from "../../../packages/registry/test/fake-clock.ts";
import { startFakeConsul } from "../../../packages/registry-drivers/test/remote/fake-consul.ts";
import { listenOnLoopback } from "../../../packages/registry-drivers/test/remote/loopback-server.ts";
import { until } from "../../../tooling/until.ts";
import { startProxy } from "./proxy.ts";

const Echo = service("Echo", { say: unary(string, string) });
const onEvent = (): void => undefined;
const registries = {
  Consul: (options: object) => consulRegistry({ agent: "http://registry.test:8500", onEvent, ...options }),
  Nacos: (options: object) => nacosRegistry({ servers: ["registry.test:8848"], onEvent, ...options }),
};

for (const [name, open] of Object.entries(registries)) {
  test(`${name}: the error for a refused tunnel names the proxy, and not its password`, async (t) => {
    using proxy = await startProxy("refusing");
    t.after(setGlobalProxyFromEnv({ HTTP_PROXY: proxy.url }));
    await using registry = open({});
    await assert.rejects(registry.list("quotes"), (error: Error) => {
      assert.match(error.message, /registry\.test:\d+ through the proxy 127\.0\.0\.1:\d+: .* HTTP status 403/);
      assert.doesNotMatch(inspect(error, { depth: 10 }), /secret/);
      return true;
    });
  });

  test(`${name}: a timeout, or closing the registry, ends the wait for a silent proxy`, async (t) => {
    using proxy = await startProxy("silent");
    t.after(setGlobalProxyFromEnv({ HTTP_PROXY: proxy.url }));
    for (const end of ["timeout", "close"]) {
      const clock = fakeClock();
      const tunnels = proxy.ports.length;
      await using registry = open({ clock });
      const failed = assert.rejects(registry.list("quotes"), end === "timeout" ? /No answer from registry/ : /closed/);
      await until(() => proxy.ports.length > tunnels);
      const sockets = [...proxy.sockets];
      if (end === "close") await registry.close();
      await until(
        async () => (await clock.advance(end === "timeout" ? 1000 : 0), sockets.every(({ closed }) => closed)),
      );
      await failed;
    }
  });
}

test("a process that gives Node only a proxy for HTTPS sends its TLS connections through that proxy", async (t) => {
  connectOnlyToLoopback(t);
  using proxy = await startProxy("refusing");
  await using server = createServer().handle(Echo, { say: (text) => text });
  const { port } = await server.listen({ transport: http() });
  t.after(setGlobalProxyFromEnv({ HTTPS_PROXY: proxy.url }));
  await using client = createClient({ target: `192.0.2.1:${port}`, transport: http({ tls: true }) });
  await assert.rejects(client.service(Echo).say("hi"), /through the proxy .* HTTP status 403/);
  await using registry = registries.Consul({ agent: `https://192.0.2.1:${port}` });
  await assert.rejects(registry.list("quotes"), /through the proxy .* HTTP status 403/);
});

test("a malformed client certificate leaves no tunnel of a registry open", async (t) => {
  using proxy = await startProxy();
  using server = await listenOnLoopback(createTcpServer((socket) => socket.resume()));
  t.after(setGlobalProxyFromEnv({ HTTPS_PROXY: proxy.url }));
  const tls = { cert: "-----BEGIN CERTIFICATE-----\ntruncated" };
  const address = `registry.test:${server.port}`;
  for (const [name, options] of [
    ["Consul", { agent: `https://${address}` }],
    ["Nacos", { servers: [address], grpcPortOffset: 0 }],
  ] as const) {
    const tunnels = proxy.ports.length;
    await using registry = registries[name]({ ...options, tls, clock: fakeClock() });
    await assert.rejects(registry.list("quotes"), /PEM/);
    assert.equal(proxy.ports.length, tunnels + 1);
    await until(() => proxy.sockets.size === 0);
  }
});

/** Makes every socket connect to 127.0.0.1, so that a test can give its server another machine's address. */
function connectOnlyToLoopback(t: TestContext): void {
  const connect = Reflect.get(Socket.prototype, "connect") as unknown as (this: Socket, args: [object]) => Socket;
  // `net.connect` passes its arguments on as one array.
  t.mock.method(Socket.prototype, "connect", function (this: Socket, args: [object]) {
    args[0] = { ...args[0], host: "127.0.0.1" };
    return connect.call(this, args);
  });
}

test("secrets that need no TLS on loopback do not go through the proxy", async (t) => {
  using proxy = await startProxy();
  using consul = await startFakeConsul(false);
  await using server = createServer().handle(Echo, { say: (text) => text });
  const { port } = await server.listen({ transport: http() });
  t.after(setGlobalProxyFromEnv({ HTTP_PROXY: proxy.url }));
  for (const host of ["127.0.0.1", "localhost"]) {
    await using registry = consulRegistry({ agent: `http://${host}:${consul.port}`, token: "secret" });
    await registry.list("quotes");
    assert.deepEqual(proxy.ports, []);
    const credentials = { metadata: () => ({ authorization: "Bearer secret" }) };
    await using client = createClient({ target: `${host}:${port}`, transport: http(), credentials });
    assert.equal(await client.service(Echo).say("hi"), "hi");
  }
});

test("a registry obeys a CIDR range in NO_PROXY", async (t) => {
  connectOnlyToLoopback(t);
  using proxy = await startProxy("refusing");
  using consul = await startFakeConsul(false);
  t.after(setGlobalProxyFromEnv({ HTTP_PROXY: proxy.url, NO_PROXY: "192.0.2.0/24" }));
  await using registry = consulRegistry({ agent: `http://192.0.2.1:${consul.port}` });
  assert.deepEqual([(await registry.list("quotes")).instances, proxy.ports], [[], []]);
});

test("a name in NO_PROXY exempts the addresses to which a DNS registry resolves it", async (t) => {
  connectOnlyToLoopback(t);
  using proxy = await startProxy();
  await using server = createServer().handle(Echo, { say: (text) => text });
  const { port } = await server.listen({ transport: http() });
  const resolver = {
    resolve4: async () => [{ address: "192.0.2.1", ttl: 60 }],
    resolve6: async () => [],
    resolveSrv: async () => [],
  };
  await using registry = dnsRegistry({ names: { Echo: `echo.shop.test:${port}` }, resolver });
  for (const [exempt, ports] of [
    [".shop.test", []],
    [".other.test", [port]],
  ] as const) {
    using _restore = { [Symbol.dispose]: setGlobalProxyFromEnv({ HTTP_PROXY: proxy.url, NO_PROXY: exempt }) };
    await using client = createClient({ target: { registry }, transport: http() });
    assert.equal(await client.service(Echo).say("hi"), "hi");
    assert.deepEqual(proxy.ports, ports);
  }
});
