import { test } from "node:test";
import { dubboRegistry } from "@pipit/dubbo/zookeeper";
import { startFakeZooKeeper } from "../../registry-drivers/test/remote/fake-zookeeper.ts";
import { untilListed } from "../../registry-drivers/test/remote/reader-suite.ts";

const service = "org.acme.Users";

test("a change while a watch is being added does not hide existing providers", { timeout: 20_000 }, async (t) => {
  const zooKeeper = await startFakeZooKeeper(false, { isBusy: true });
  const options = { servers: [`127.0.0.1:${zooKeeper.port}`], registerMode: "instance" } as const;
  const [writer, reader] = [dubboRegistry(options), dubboRegistry(options)];
  t.after(() => Promise.all([writer.close(), reader.close()]).then(() => zooKeeper[Symbol.dispose]()));
  await writer.register({ id: "a", service, host: "127.0.0.1", port: 1, protocols: ["tri"] });
  await untilListed(reader, "a up", undefined, service);
});
