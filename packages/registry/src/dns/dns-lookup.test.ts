import assert from "node:assert/strict";
import { test } from "node:test";
import { fakeClock } from "../../test/fake-clock.ts";
import { fakeResolver } from "../../test/fake-resolver.ts";
import { DnsLookup, type DnsResolver, parseDnsQuery } from "./dns-lookup.ts";
import { ResolvedNames } from "./resolved-names.ts";
import { fullNames } from "./search-domains.ts";

test("SRV targets above the limit give one warning, and the best priority is kept", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  const resolver = fakeResolver();
  const lookup = lookupOf("_a", resolver);
  const backups = Array.from({ length: 128 }, (_, i) => ({ name: "h", port: i + 1, priority: 1, weight: 1 }));
  resolver.v4.set("h", ["127.0.0.1"]);
  resolver.srv.set("_a", backups);
  await lookup.run();
  assert.equal(warn.mock.callCount(), 0);
  resolver.srv.set("_a", [...backups, { name: "h", port: 999, priority: 0, weight: 1 }]);
  await lookup.run();
  const { endpoints = [] } = await lookup.run();
  assert.deepEqual([endpoints.length, endpoints[0]?.port, warn.mock.callCount()], [128, 999, 1]);
  assert.match(String(warn.mock.calls[0]?.arguments[0]), /"_a" has 129 SRV targets/);
});

test("in a pod whose upstream DNS server fails, short and full names resolve", async () => {
  const resolver = resolverInPod();
  const host = "orders.shop.svc.cluster.local";
  for (const name of ["orders.shop.svc", "db.orders.shop", `${host}.node.test`, "db.example.com.node.test"]) {
    resolver.v4.set(name, "ESERVFAIL");
  }
  resolver.v4.set(host, ["127.0.0.1"]).set(`db.${host}`, ["127.0.0.1"]).set("db.example.com", ["127.0.0.1"]);
  resolver.srv.set("_rpc._tcp.orders", "ESERVFAIL");
  resolver.srv.set(`_rpc._tcp.${host}`, [{ name: host, port: 1, priority: 0, weight: 1 }]);
  const hosts = ["orders", "orders.shop.svc", "db.orders.shop", host, "db.example.com"];
  for (const name of [...hosts.map((each) => `${each}:1`), "_rpc._tcp.orders"]) {
    const { endpoints } = await lookupOf(name, resolver).run();
    assert.deepEqual(
      endpoints?.map(({ id }) => id),
      ["127.0.0.1:1"],
      name,
    );
  }
});

test("in a pod, a wildcard record in the node's search domain does not answer for a full name", async () => {
  for (const [answer, expected] of [
    [["127.0.0.1"], "127.0.0.1"],
    ["ESERVFAIL", undefined],
  ] as const) {
    const resolver = resolverInPod();
    resolver.v4.set("db.example.com", answer).set("db.example.com.node.test", ["127.0.0.9"]);
    assert.equal((await lookupOf("db.example.com:1", resolver).run()).endpoints?.[0]?.host, expected);
  }
});

test("after a failed query, a short name is not taken for a public name", async () => {
  const resolver = fakeResolver();
  resolver.fullNames = (name) => fullNames(name, { domains: ["svc.cluster.local"], ndots: 5 });
  resolver.v4.set("orders.shop.svc.cluster.local", "ESERVFAIL").set("orders.shop", ["127.0.0.9"]);
  assert.equal((await lookupOf("orders.shop:1", resolver).run()).endpoints, undefined);
});

test("the addresses of an SRV target share its weight", async () => {
  const resolver = fakeResolver();
  const lookup = lookupOf("_a", resolver);
  const weights = async (): Promise<number[] | undefined> =>
    (await lookup.run()).endpoints?.map(({ weight }) => weight);
  resolver.srv.set("_a", [
    { name: "big", port: 1, priority: 0, weight: 90 },
    { name: "small", port: 2, priority: 0, weight: 10 },
  ]);
  resolver.v4.set("big", ["127.0.0.1"]).set("small", ["127.0.0.2", "127.0.0.3", "127.0.0.4"]);
  resolver.v6.set("small", ["::1"]);
  assert.deepEqual(await weights(), [90, 2.5, 2.5, 2.5, 2.5]);
  resolver.v4.set("big", ["127.0.0.0", "127.0.0.1"]).set("small", ["127.0.0.2"]);
  assert.deepEqual(await weights(), [90, 90, 10, 10], "targets with as many addresses keep their weights");
});

function resolverInPod(): ReturnType<typeof fakeResolver> {
  const domains = ["shop.svc.cluster.local", "svc.cluster.local", "cluster.local", "node.test"];
  const resolver = fakeResolver();
  resolver.fullNames = (name) => fullNames(name, { domains, ndots: 5 });
  return resolver;
}

function lookupOf(name: string, resolver: DnsResolver): DnsLookup {
  const options = { resolver, clock: fakeClock(), timeoutMs: 1000, resolvedNames: new ResolvedNames() };
  return new DnsLookup(parseDnsQuery(name), options);
}
