import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { proxyFor } from "./choose-proxy.ts";

test("a proxy is opt-in, and grpc_proxy comes before https_proxy and http_proxy", () => {
  const hostOf = (option: Parameters<typeof proxyFor>[0]): string | undefined => proxyFor(option, "shop", 1)?.host;
  for (const option of [undefined, false, "", {}, { HTTP_PROXY: "a" }]) assert.equal(hostOf(option), undefined);
  assert.equal(hostOf({ grpc_proxy: "a", https_proxy: "b", http_proxy: "c" }), "a");
  assert.equal(hostOf({ grpc_proxy: "", HTTPS_PROXY: "b", http_proxy: "c" }), "b");
  assert.deepEqual(proxyFor("http://[::1]", "shop", 1), { host: "::1", port: 80, isSecure: false, authorization: "" });
  assert.deepEqual(proxyFor("https://a", "shop", 1), { host: "a", port: 443, isSecure: true, authorization: "" });
});

test("no_proxy matches domains, ports, addresses and their ranges", () => {
  const isDirect = (host: string, list: string): boolean =>
    proxyFor({ https_proxy: "proxy:3128", no_proxy: list }, host, 443) === undefined;
  for (const [host, matching, others] of [
    [
      "A.shop.example",
      ["*", "shop.example", ".SHOP.example", "*.example", "x, a.shop.example:443"],
      ["", ",", "hop.example", "shop.example:80"],
    ],
    ["shop.example.", ["shop.example", "example."], ["."]],
    ["bücher.example", ["xn--bcher-kva.example", "bücher.example"], ["bucher.example"]],
    [
      "10.1.2.3",
      ["*", "10.1.2.3", "10.1.2.3:443", "10.0.0.0/8", "10.1.2.3/32", "10.1.2.0-10.1.2.3"],
      [
        "2.3",
        "10.1.2.2",
        "10.1.2.30",
        "10.0.0.0/16",
        "10.0.0.0/33",
        "10.0.0.0/x",
        "::/0",
        "10.1.2.4-10.1.2.9",
        "10.1.2.9-10.1.2.0",
        "10.1.2.3-x",
      ],
    ],
    ["fd00::443", ["fd00::443", "[fd00:0::443]:443", "fd00::/8"], ["fd00::", "fd00::442", "fd00::/129", "0.0.0.0/0"]],
  ] as const) {
    for (const list of matching) assert.ok(isDirect(host, list), `${host} in ${list}`);
    for (const list of others) assert.ok(!isDirect(host, list), `${host} not in ${list}`);
  }
});

test("proxy: true reads the environment of the process", (t) => {
  const { env } = process;
  t.after(() => (process.env = env));
  process.env = { https_proxy: "a" };
  assert.equal(proxyFor(true, "shop", 1)?.host, "a");
});

test("no_grpc_proxy comes before no_proxy and NO_PROXY", () => {
  const isDirect = (env: Record<string, string>): boolean =>
    proxyFor({ http_proxy: "a", ...env }, "shop", 1) === undefined;
  const envs = [
    { no_grpc_proxy: "shop" },
    { NO_PROXY: "shop" },
    { no_grpc_proxy: "x", no_proxy: "shop" },
    { no_proxy: "x", NO_PROXY: "shop" },
  ];
  assert.deepEqual(
    envs.map((env) => isDirect(env as never)),
    [true, true, false, false],
  );
});

test("the credentials of a proxy URL are unescaped, and sent as basic authentication", () => {
  const authorization = `Proxy-Authorization: Basic ${btoa("ann:p@ss")}\r\n`;
  assert.deepEqual(proxyFor("ann:p%40ss@proxy:3128", "shop", 1), {
    host: "proxy",
    port: 3128,
    isSecure: false,
    authorization,
  });
});

test("a malformed proxy URL is an error that does not show it", () => {
  for (const url of ["socks5://ann:secret@a", "http://ann:secret@", "http://secret:1/2@a"]) {
    assert.throws(
      () => proxyFor({ https_proxy: url }, "shop", 1),
      (error: Error) => error.message.startsWith("https_proxy must be a URL") && !inspect(error).includes("secret"),
    );
  }
});
