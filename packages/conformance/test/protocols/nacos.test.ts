import assert from "node:assert/strict";
import { test } from "node:test";
import { dubboRegistry } from "@pipit/dubbo/zookeeper";
import { gossipRegistry } from "@pipit/registry";
import { etcdRegistry } from "@pipit/registry-drivers/etcd";
import { zookeeperRegistry } from "@pipit/registry-drivers/zookeeper";
import { createClient } from "pipit";

test("a nacos:// address is refused by name wherever a registry takes an address, and without its password", () => {
  const address = "nacos://user:secret@127.0.0.1:8848";
  for (const use of [
    () => dubboRegistry({ servers: [address] }),
    () => zookeeperRegistry({ servers: [address] }),
    () => etcdRegistry({ endpoints: [address] }),
    () => gossipRegistry({ seeds: [address] }),
  ]) {
    assert.throws(use, /^TypeError: Nacos is not supported(?!.*secret)/);
  }
  assert.throws(() => createClient({ target: address }), /^TypeError: Client target "nacos:(?!.*secret)/);
});
