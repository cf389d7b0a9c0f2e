import assert from "node:assert/strict";
import { test } from "node:test";
import { dubboRegistry } from "@pipit/dubbo/zookeeper";
import { operations, ZooKeeperConnection } from "../../registry/src/zookeeper/connection.ts";
import { startFakeZooKeeper } from "../../registry/test/remote/fake-zookeeper.ts";

const service = "org.acme.Users";

test("a change while a watch is being added does not hide the providers that were there before", async (t) => {
  const zooKeeper = await startFakeZooKeeper(false);
  const options = { servers: [`127.0.0.1:${zooKeeper.port}`], registerMode: "instance" } as const;
  const [writer, reader] = [dubboRegistry(options), dubboRegistry(options)];
  t.after(() => Promise.all([writer.close(), reader.close()]).then(() => zooKeeper[Symbol.dispose]()));
  const register = (port: number) =>
    writer.register({ id: `p${port}`, service, host: "127.0.0.1", port, protocols: ["tri"] });
  await register(1);
  const { request } = ZooKeeperConnection.prototype;
  async function requestDuringChange(this: ZooKeeperConnection, ...args: Parameters<typeof request>) {
    const response = await request.apply(this, args);
    if (args[0] === operations.addWatch && args[1] === "/services/pipit") await register(2);
    return response;
  }
  t.mock.method(ZooKeeperConnection.prototype, "request", requestDuringChange);
  for await (const { instances } of reader.watch(service)) {
    assert.ok(instances.some(({ port }) => port === 1));
    break;
  }
});
