import assert from "node:assert/strict";
import { test } from "node:test";
import { dubboRegistry } from "pipit/dubbo/zookeeper";
import { startFakeZooKeeper } from "../../../packages/registry-drivers/test/remote/fake-zookeeper.ts";

test("a Dubbo provider that leaves late keeps the znode of its successor at the same address", async () => {
  using zooKeeper = await startFakeZooKeeper(false);
  const open = () => {
    const servers = [`127.0.0.1:${zooKeeper.port}`];
    return dubboRegistry({ servers, application: "shop", registerMode: "instance" });
  };
  const [old, successor, consumer] = [open(), open(), open()];
  try {
    const instance = { service: "t.Shop", host: "127.0.0.1", port: 20_880, protocols: ["dubbo"] };
    const registration = await old.register({ ...instance, id: "old" });
    await successor.register({ ...instance, id: "new" });
    await registration.release();
    assert.equal((await consumer.list(instance.service)).instances.length, 1);
  } finally {
    await Promise.all([old.close(), successor.close(), consumer.close()]);
  }
});
