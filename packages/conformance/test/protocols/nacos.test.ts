import assert from "node:assert/strict";
import { test } from "node:test";
import { dubboRegistry } from "@pipit/dubbo/zookeeper";
import { gossipRegistry } from "@pipit/registry";
import { etcdRegistry } from "@pipit/registry-drivers/etcd";
import { zookeeperRegistry } from "@pipit/registry-drivers/zookeeper";
import { createClient } from "pipit";

test("a nacos:// address is refused by name wherever an address is accepted", () => {
  const address = "nacos://user:secret@127.0.0.1:8848";
  for (const use of [
    () => createClient({ target: address }),
    () => dubboRegistry({ servers: [address] }),
    () => zookeeperRegistry({ servers: [address] }),
    () => etcdRegistry({ endpoints: [address] }),
    () => gossipRegistry({ seeds: [address] }),
  ]) {
    assert.throws(use, /^TypeError: Nacos is not supported(?!.*secret)/);
  }
});
