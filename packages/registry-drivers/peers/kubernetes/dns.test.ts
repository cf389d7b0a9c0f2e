// `dnsRegistry` against CoreDNS. rolling-update.test.ts tests it with running pods.
// oxlint-disable-next-line import/no-unassigned-import -- runs this file again in a network of its own
import "../../../registry/peers/machines/own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { after, before, type TestContext, test } from "node:test";
import { dnsRegistry, type Registry } from "pipit";
import { type Cluster, startCluster } from "./cluster.ts";

const timeout = 240_000;
const ports = [{ name: "rpc", port: 50_051 }];
let cluster: Cluster;

before(async () => {
  cluster = await startCluster();
});
after(() => cluster?.close());

test("the short names of a headless Service give its ready pods, without an upstream DNS server", {
  timeout,
}, async (t) => {
  await addService("default", "quotes", [
    { addresses: ["10.2.0.1"], conditions: { ready: true } },
    { addresses: ["10.2.0.2"], conditions: { ready: false } },
    { addresses: ["10.2.0.3"], conditions: { ready: true } },
  ]);
  const registry = open(t);
  const hosts = ["quotes", "quotes.default.svc", "quotes.default.svc.cluster.local"];
  for (const name of [...hosts.map((host) => `${host}:50051`), "_rpc._tcp.quotes"]) {
    assert.deepEqual(await firstAddresses(registry, name), ["10.2.0.1:50051", "10.2.0.3:50051"], name);
  }
});

test("the addresses of an SRV target share its weight", { timeout }, async (t) => {
  const hostnames = ["one", "many", "many"];
  const endpoints = hostnames.map((hostname, index) => ({ hostname, addresses: [`10.2.1.${index + 1}`] }));
  await addService("default", "orders", endpoints);
  const registry = open(t);
  await firstAddresses(registry, "_rpc._tcp.orders");
  const [one = 0, ...many] = (await registry.list("_rpc._tcp.orders")).instances.map(({ weight }) => weight);
  assert.deepEqual(many, [one / 2, one / 2]);
});

test("a name whose Service has no pods does not move to a later search domain", { timeout }, async (t) => {
  // "db.shop" is the pod "db" of the Service "shop", and in the next domain the Service "db" of the namespace "shop".
  await cluster.api.request("POST", "/api/v1/namespaces", { metadata: { name: "shop" } });
  await addService("shop", "db", [{ addresses: ["10.2.2.9"] }]);
  await addService("default", "shop", [{ hostname: "db", addresses: ["10.2.2.1"] }]);
  const registry = open(t);
  await firstAddresses(registry, "db.shop.svc.cluster.local:1");
  await firstAddresses(registry, "db.shop.default.svc.cluster.local:1");
  const seen: string[] = [];
  for await (const { instances } of registry.watch("db.shop:1")) {
    if (seen.push(instances.map(({ host }) => host).join()) === 2) break;
    await cluster.api.request("DELETE", `${slicesIn("default")}/shop`);
  }
  assert.deepEqual(seen, ["10.2.2.1", ""]);
});

function open(t: TestContext): Registry {
  // CoreDNS may not know a Service yet, which is no cause for a warning.
  const registry = dnsRegistry({ onEvent: () => undefined });
  t.after(() => registry.close());
  return registry;
}

async function addService(namespace: string, name: string, endpoints: readonly object[]): Promise<void> {
  const spec = { clusterIP: "None", ports };
  await cluster.api.request("POST", `/api/v1/namespaces/${namespace}/services`, { metadata: { name }, spec });
  const metadata = { name, labels: { "kubernetes.io/service-name": name } };
  await cluster.api.request("POST", slicesIn(namespace), { metadata, addressType: "IPv4", ports, endpoints });
}

function slicesIn(namespace: string): string {
  return `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`;
}

/** Waits until a name has addresses. */
async function firstAddresses(registry: Registry, name: string): Promise<string[]> {
  for await (const { instances } of registry.watch(name)) {
    if (instances.length > 0) return instances.map(({ id }) => id);
  }
  return [];
}
