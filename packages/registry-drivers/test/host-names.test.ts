import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import { createServer } from "node:net";
import { type TestContext, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { createServer as createTlsServer } from "node:tls";
import { consulRegistry } from "../src/consul/index.ts";
import { etcdRegistry } from "../src/etcd/index.ts";
import { nacosRegistry } from "../src/nacos/index.ts";
import { zookeeperRegistry } from "../src/zookeeper/index.ts";
import { fakeClock } from "../../registry/test/fake-clock.ts";
import { identity, trusting } from "../../transport-tcp/test/fixtures.ts";
import { listenOnLoopback } from "./remote/loopback-server.ts";

const skip = process.platform === "darwin" && "macOS has one loopback address";

for (const [name, open, portOffset] of [
  ["ZooKeeper", zookeeperRegistry, 0],
  ["Nacos", nacosRegistry, 1000],
] as const) {
  test(`${name} tries a host's next address if the first accepts connections and closes them`, { skip }, async (t) => {
    using first = await listenOnLoopback(createServer((socket) => socket.once("data", () => socket.destroy())));
    const second = createServer((socket) => socket.destroy());
    const onConnection = t.mock.fn();
    await once(second.on("connection", onConnection).listen(first.port, "127.0.0.2"), "listening");
    t.after(() => second.close());
    resolveTo(t, ["127.0.0.1", "127.0.0.2"]);
    const clock = fakeClock();
    const registry = open({ servers: [`registry.test:${first.port - portOffset}`], clock, onEvent() {} });
    void registry.watch("quotes")[Symbol.asyncIterator]().next();
    for (let step = 0; step < 500 && onConnection.mock.callCount() === 0; step++) {
      await setTimeout(5);
      await clock.advance(500);
    }
    await registry.close();
    assert.ok(onConnection.mock.callCount() > 0);
  });
}

test("ZooKeeper's TLS handshake names the host, unless it is no valid SNI name or serverName is set", async (t) => {
  const names = new Set<string>();
  using server = await listenOnLoopback(
    createTlsServer({
      SNICallback(name, done) {
        names.add(name);
        done(new Error("no certificate"));
      },
    }),
  );
  resolveTo(t, ["127.0.0.1"]);
  for (const [host, serverName] of [["a.test"], ["127.0.0.1"], ["d.test."], ["zoo_1"], ["b.test", "c.test"]]) {
    const registry = zookeeperRegistry({ servers: [`${host}:${server.port}`], tls: { serverName }, onEvent() {} });
    await assert.rejects(registry.list("quotes"));
    await registry.close();
  }
  assert.deepEqual([...names], ["a.test", "c.test"]);
});

for (const [name, open] of Object.entries({
  Consul: (port, options) => consulRegistry({ agent: `https://127.0.0.1:${port}`, ...options }),
  etcd: (port, options) => etcdRegistry({ endpoints: [`https://127.0.0.1:${port}`], ...options }),
  ZooKeeper: (port, options) => zookeeperRegistry({ servers: [`127.0.0.1:${port}`], ...options }),
  Nacos: (port, options) => nacosRegistry({ servers: [`127.0.0.1:${port - 1000}`], ...options }),
} satisfies Record<string, (port: number, options: object) => unknown>)) {
  test(`${name} verifies a serverName that is an IP address, in place of the host`, async () => {
    // The first certificate names 10.0.0.7, and the second 127.0.0.1 and ::1.
    for (const [owner, serverName, isValid] of [
      ["client", "10.0.0.7", true],
      ["server", "::1", true],
      ["server", "10.0.0.7", false],
    ] as const) {
      let hasRequest = false;
      using server = await listenOnLoopback(
        createTlsServer({ ...identity(owner), ALPNProtocols: ["h2", "http/1.1"] }, (socket) =>
          socket.on("error", () => {}).once("data", () => ((hasRequest = true), socket.destroy())),
        ),
      );
      const registry = open(server.port, { tls: { ...trusting, serverName }, onEvent() {} });
      await assert.rejects(registry.list("quotes"));
      await registry.close();
      assert.equal(hasRequest, isValid, `${owner}.pem as ${serverName}`);
    }
  });
}

function resolveTo(t: TestContext, addresses: string[]): void {
  const found = addresses.map((address) => ({ address, family: 4 }));
  t.mock.method(dns.promises, "lookup", async () => found);
}
