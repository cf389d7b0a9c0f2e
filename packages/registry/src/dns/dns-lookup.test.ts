import assert from "node:assert/strict";
import { test } from "node:test";
import { fakeClock } from "../../test/fake-clock.ts";
import { fakeResolver } from "../../test/fake-resolver.ts";
import { DnsLookup } from "./dns-lookup.ts";
import { fullNames, isShortName } from "./search-domains.ts";

test("SRV targets above the limit give one warning, and the best priority is kept", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  const resolver = fakeResolver();
  const lookup = new DnsLookup({ type: "srv", name: "_a" }, { resolver, clock: fakeClock(), timeoutMs: 1000 });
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

test("a failed bare name ends the search, unless it is an SRV name that the system would have tried last", async () => {
  for (const [type, ndots, expected] of [
    ["srv", 5, ["127.0.0.1:1"]],
    ["srv", 2, undefined],
    ["host", 5, undefined],
  ] as const) {
    const search = { domains: ["cluster.local"], ndots };
    const resolver = fakeResolver();
    resolver.fullNames = (name) => fullNames(name, search);
    resolver.isShortName = (name) => isShortName(name, search);
    resolver.v4.set("orders.shop.svc", "ESERVFAIL").set("orders.shop.svc.cluster.local", ["127.0.0.1"]);
    const target = { name: "127.0.0.1", port: 1, priority: 0, weight: 1 };
    resolver.srv.set("_rpc._tcp.orders", "ESERVFAIL").set("_rpc._tcp.orders.cluster.local", [target]);
    const query = { type, name: type === "srv" ? "_rpc._tcp.orders" : "orders.shop.svc", port: 1 };
    const { endpoints } = await new DnsLookup(query, { resolver, clock: fakeClock(), timeoutMs: 1000 }).run();
    assert.deepEqual(
      endpoints?.map(({ id }) => id),
      expected,
    );
  }
});
