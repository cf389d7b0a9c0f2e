// Dubbo 3.3 providers that serve dubbo:// and tri://, and register by application only.
import { TestRegistry, servedBy } from "./test-registry.ts"; // before everything else
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../../tooling/repository.ts";
import { trusting } from "../../transport-tcp/test/fixtures.ts";
import { JavaPeer } from "./java-peer.ts";

const timeout = 300_000;
const zooKeeper = new TestRegistry();
const byApplication = { "dubbo.application.register-mode": "instance" };

for (const [where, group, ports, settings] of [
  ["its dubbo:// port", "default", "20880,50051", {}],
  ["its Triple port", "tri", "20881,50052", { "dubbo.application.metadata-service-protocol": "tri" }],
] as const) {
  test(`a client finds a provider with two protocols whose metadata service is on ${where}`, { timeout }, async (t) => {
    const provider = new JavaPeer({ settings: { ...byApplication, ...settings } });
    t.after(() => provider.stop());
    await provider.ask(`provide dubbo,tri ${ports} ${zooKeeper.url} 1.0.0 ${group}`);
    for (const protocol of ["dubbo", "triple"] as const) {
      const client = zooKeeper.connect(protocol, { version: "1.0.0", group });
      t.after(() => client.close());
      assert.equal(await servedBy(client), "java", protocol);
    }
  });
}

test("a client finds a provider with TLS", { timeout }, async (t) => {
  const certificates = join(root, "packages/transport-tcp/test/certificates");
  const settings = {
    ...byApplication,
    "dubbo.protocol.ssl-enabled": "true",
    "dubbo.ssl.server-key-cert-chain-path": join(certificates, "server.pem"),
    "dubbo.ssl.server-private-key-path": join(certificates, "server.key"),
  };
  const provider = new JavaPeer({ settings });
  t.after(() => provider.stop());
  await provider.ask(`provide tri 50053 ${zooKeeper.url} 1.0.0 tls`);
  const client = zooKeeper.connect("triple", { version: "1.0.0", group: "tls", providerTls: trusting });
  t.after(() => client.close());
  assert.equal(await servedBy(client), "java");
});
