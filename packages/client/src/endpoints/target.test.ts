import assert from "node:assert/strict";
import { test } from "node:test";
import { addressOf, parseTarget } from "./target.ts";

const endpointsOf = (options: Parameters<typeof parseTarget>[0], isHttp = true) => {
  const parsed = parseTarget(options, isHttp);
  return parsed.type === "addresses" ? parsed.endpoints : [];
};

test("addresses of hosts, IPv6 and Unix sockets are valid, alone or in lists, which lose duplicates", () => {
  for (const address of ["127.0.0.1:50051", "localhost:1", "[::1]:8080", "unix:/run/a.sock", "a.b-c:65535", "dns:53"]) {
    const target = parseTarget({ target: address }, false);
    assert.deepEqual(target, { type: "addresses", endpoints: [{ id: address, address }], text: address });
  }
  assert.deepEqual(
    endpointsOf({ target: ["a:1", "b:2", "a:1"] }).map(({ address }) => address),
    ["a:1", "b:2"],
  );
});

test("gRPC names and URLs are addresses, with default ports", () => {
  for (const [target, address, url] of [
    ["dns:///shop:50051", "shop:50051"],
    ["dns:shop:1", "shop:1"],
    ["dns:///shop", "shop:443"],
    ["dns:///[::1]", "[::1]:443"],
    ["https://Shop.example", "shop.example:443", "https://shop.example"],
    ["http://shop/", "shop:80", "http://shop"],
    ["https://[::1]:8443/a b/v1/", "[::1]:8443", "https://[::1]:8443/a%20b/v1"],
  ] as const) {
    assert.deepEqual(endpointsOf({ target }), [{ id: target, address, ...(url === undefined ? {} : { url }) }]);
  }
});

test("the error for an invalid target shows it without a password, and what was expected", () => {
  for (const target of ["", "host", ":1", "host:", "host:65536", "http://host:1", "a b:1", "dns://ns/a:1", "dns:///"]) {
    assert.throws(() => endpointsOf({ target }, false), { name: "TypeError", message: /expected "host:port"/ });
  }
  for (const target of ["https://", "https://a?b", "https://a:70000", "https://ann:secret@a"]) {
    assert.throws(() => endpointsOf({ target }), { name: "TypeError", message: /^(?!.*secret).*expected a URL/ });
  }
  assert.throws(() => endpointsOf({ target: "ann:secret@a:1" }), /Client target "…@a:1"/);
  assert.throws(() => endpointsOf({ target: [] }), /at least one address/);
  assert.throws(() => endpointsOf({ target: "a:1", authority: "a/b" }), /authority.*expected "host"/);
  assert.throws(() => endpointsOf({ target: "a:1", authority: "a" }, false), /authority.*run on HTTP/);
});

test("serverName sees the host and port of each address", () => {
  const target = ["a:1", "[::1]:2", "unix:/run/a:3", "https://b"];
  const endpoints = endpointsOf({ target, serverName: ({ host, port }) => `${host} ${port}` });
  assert.deepEqual(
    endpoints.map(({ serverName }) => serverName),
    ["a 1", "::1 2", "unix:/run/a:3 0", "b 443"],
  );
});

test("an address is built with brackets around IPv6 hosts, and complete addresses stay the same", () => {
  assert.equal(addressOf("::1", 80), "[::1]:80");
  assert.equal(addressOf("host", 80), "host:80");
  assert.equal(addressOf("unix:/a", 0), "unix:/a");
});

test("a URL for a transport that does not run on HTTP is rejected with both remedies", () => {
  assert.throws(() => endpointsOf({ target: "http://localhost:50051" }, false), {
    name: "TypeError",
    message: /"host:port", not a URL, .* not run on HTTP\. Remove the scheme .* transport: http\(\) from pipit\/http/,
  });
});

test("a WebSocket's URL keeps the slash after its path", () => {
  const target = parseTarget({ target: ["ws://a/rpc/", "ws://a/rpc", "ws://a/"] }, false, (url) =>
    url.replace("ws", "http"),
  );
  assert.deepEqual(target.type === "addresses" && target.endpoints.map(({ url }) => url), [
    "http://a/rpc/",
    "http://a/rpc",
    "http://a",
  ]);
});

test("serverName sees an address as an instance with default values", () => {
  const seen: unknown[] = [];
  endpointsOf({ target: "a:1", authority: "a:2", serverName: (instance) => void seen.push(instance) });
  const defaults = { generation: 0, service: "", weight: 1, zone: "", version: "", metadata: {}, state: "up" };
  assert.deepEqual(seen, [{ ...defaults, id: "a:1", host: "a", port: 1 }]);
});
