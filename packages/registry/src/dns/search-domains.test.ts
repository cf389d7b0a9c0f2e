import assert from "node:assert/strict";
import { test } from "node:test";
import { fullNames, parseSearchDomains } from "./search-domains.ts";

const pod = `# written by the kubelet
search default.svc.cluster.local svc.cluster.local cluster.local.
nameserver 10.96.0.10
options ndots:5 timeout:1
`;

test("the file of a pod gives its search domains", () => {
  assert.deepEqual(parseSearchDomains(pod), {
    domains: ["default.svc.cluster.local", "svc.cluster.local", "cluster.local"],
    ndots: 5,
  });
});

test("the last search or domain line counts, and comments do not", () => {
  for (const [text, domains, ndots] of [
    ["", [], 1],
    ["search\n", [], 1],
    ["search .\n", [], 1],
    ["domain a.test\r\nsearch b.test c.test\r\n", ["b.test", "c.test"], 1],
    ["search b.test\ndomain a.test more", ["a.test"], 1],
    ["search a.test ; b.test\n# search c.test\noptions ndots:0", ["a.test"], 0],
    ["\tsearch\ta.test\noptions rotate ndots:x", ["a.test"], 1],
  ] as const) {
    assert.deepEqual(parseSearchDomains(text), { domains, ndots }, JSON.stringify(text));
  }
});

test("a name is first queried as it is if it has ndots dots, ends in a search domain, or may be a full host name", () => {
  const search = parseSearchDomains("search a.test b.test\noptions ndots:5");
  for (const [name, expected] of [
    ["quotes", ["quotes.a.test", "quotes.b.test", "quotes"]],
    ["quotes.shop", ["quotes.shop.a.test", "quotes.shop.b.test", "quotes.shop"]],
    ["_rpc._tcp.quotes", ["_rpc._tcp.quotes.a.test", "_rpc._tcp.quotes.b.test", "_rpc._tcp.quotes"]],
    ["db.example.com", ["db.example.com", "db.example.com.a.test", "db.example.com.b.test"]],
    ["a.b.c.d.e.f", ["a.b.c.d.e.f", "a.b.c.d.e.f.a.test", "a.b.c.d.e.f.b.test"]],
    ["db.b.test", ["db.b.test", "db.b.test.a.test", "db.b.test.b.test"]],
    ["quotes.", ["quotes."]],
  ] as const) {
    assert.deepEqual(fullNames(name, search), expected);
  }
  assert.deepEqual(fullNames("quotes", parseSearchDomains("")), ["quotes"]);
});
