import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { any, string } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { dubbo } from "@pipit/dubbo";
import { dubboNacosRegistry } from "@pipit/dubbo/nacos";
import { nacosRegistry } from "@pipit/registry-drivers/nacos";
import { createServer } from "@pipit/server";
import { FakeNacos } from "../../registry-drivers/test/remote/fake-nacos.ts";

const MetadataService = service("org.apache.dubbo.metadata.MetadataService", { getMetadataInfo: unary(string, any) });
const users = { name: "org.acme.Users", protocol: "tri" };

/** Registers an instance of one revision for each reply of `MetadataService`, and counts the providers found. */
async function countProviders(t: TestContext, replies: unknown[], application = "shop"): Promise<number> {
  const server = createServer().handle(MetadataService, { getMetadataInfo: () => replies.shift() });
  const { port } = await server.listen({ transport: dubbo() });
  const nacos = new FakeNacos();
  const options = { ...(await nacos.listen()), onEvent: () => {} };
  const [writer, reader] = [nacosRegistry(options), dubboNacosRegistry(options)];
  t.after(() => Promise.all([writer.close(), reader.close(), server.close({ graceMs: 0 })]).then(() => nacos.close()));
  const metadata = {
    "dubbo.metadata.revision": "r1",
    "dubbo.metadata-service.url-params": JSON.stringify({ protocol: "tri", port }),
  };
  nacos.write("mapping", users.name, application);
  for (const i of replies.keys())
    await writer.register({ id: `p${i}`, service: application, host: "127.0.0.1", port: i + 1, metadata });
  for await (const { instances } of reader.watch(users.name)) return instances.length;
  throw new Error("The watch has ended");
}

test("an instance that does not know its revision does not hide the other instances", async (t) => {
  assert.equal(await countProviders(t, [null, { services: { users } }]), 2);
});

test("a lone surrogate in a provider's parameter does not end the process", { timeout: 20_000 }, async (t) => {
  assert.equal(await countProviders(t, [{ services: { users: { ...users, params: { owner: "\ud83d" } } } }]), 1);
});

test("an application name that Triple cannot send does not end the process", { timeout: 20_000 }, async (t) => {
  assert.equal(await countProviders(t, [{ services: { users } }], "商店"), 0);
});
