import assert from "node:assert/strict";
import { type AddressInfo, createServer } from "node:net";
import { test, type TestContext } from "node:test";
import type { Registry } from "@pipit/core";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { etcdRegistry } from "../etcd/index.ts";
import { zookeeperRegistry } from "../zookeeper/index.ts";
import type { RemoteRegistryOptions } from "./options.ts";

const registries: Readonly<Record<string, (ports: readonly number[], options: RemoteRegistryOptions) => Registry>> = {
  etcd: (ports, options) =>
    etcdRegistry({ ...options, endpoints: ports.map((port) => `http://127.0.0.1:${port}`), ttlMs: 10_000 }),
  ZooKeeper: (ports, options) =>
    zookeeperRegistry({ ...options, servers: ports.map((port) => `127.0.0.1:${port}`), ttlMs: 10_000 }),
};

for (const [name, open] of Object.entries(registries)) {
  test(`processes begin with different servers of ${name}`, async (t) => {
    let onConnection = (_port: number): void => {};
    const ports = [
      await listen(t, (port) => onConnection(port)),
      await listen(t, (port) => onConnection(port)),
      await listen(t, (port) => onConnection(port)),
    ];
    const first = new Set<number>();
    for (let word = 0; word < 6; word += 1) {
      const asked = new Promise<number>((resolve) => (onConnection = resolve));
      const random = { u32: () => word, bytes: (n: number) => new Uint8Array(n) };
      const registry = open(ports, { random, clock: fakeClock(), onEvent: () => {} });
      const listed = registry.list("greeter").catch(() => {});
      first.add(await asked);
      await registry.close();
      await listed;
    }
    assert.deepEqual(first, new Set(ports));
  });
}

/** A server that ends all connections, and tells its port for each. */
test("one address in place of a list is refused, with an example", () => {
  assert.throws(
    () => zookeeperRegistry({ servers: "zk-1:2181" as never }),
    /servers: .*\["zk-1:2181"\], got "zk-1:2181"/,
  );
  assert.throws(
    () => etcdRegistry({ endpoints: "http://etcd-1:2379" as never }),
    /endpoints: .*got "http:\/\/etcd-1:2379"/,
  );
});

async function listen(t: TestContext, onConnection: (port: number) => void): Promise<number> {
  const server = createServer((socket) => {
    socket.destroy();
    onConnection(port);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  return port;
}
