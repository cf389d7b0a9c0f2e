// Request streams are not taken for lossy where every item arrives.
import assert from "node:assert/strict";
import { test } from "node:test";
import { startEnvoy } from "../../../../tooling/envoy.ts";
import { freePort } from "../../../../tooling/free-port.ts";
import { ReverseProxy } from "../../../grpc/peers/proxies/proxies.ts";
import { assertIntact, callRows, serveRows } from "./rows.ts";

for (const httpVersion of ["1.1", "2"] as const) {
  test(`all items of a direct call arrive over HTTP/${httpVersion}`, async (t) => {
    await assertIntact(callRows(t, `127.0.0.1:${await serveRows(t)}`, httpVersion));
  });
}

for (const [name, section] of [
  ["nginx", "HTTP/1.1 load balancer"],
  ["HAProxy", "HTTP/1.1 behind HAProxy"],
] as const) {
  test(`all items arrive through ${name}`, async (t) => {
    await using proxy = await ReverseProxy.start(section, [await serveRows(t), await serveRows(t)]);
    await assertIntact(callRows(t, `127.0.0.1:${proxy.ports.plain}/rpc`, "1.1"));
  });

  test(`an early error reaches the sender of a long upload through ${name}`, async (t) => {
    await using proxy = await ReverseProxy.start(section, [await serveRows(t), await serveRows(t)]);
    const { deny } = callRows(t, `127.0.0.1:${proxy.ports.plain}/rpc`, "1.1");
    for (let round = 0; round < 30; round++) await assert.rejects(deny(), { code: "permission_denied" });
  });
}

test("all items arrive through Envoy", async (t) => {
  const [port, backend] = [await freePort(), await serveRows(t)];
  const envoy = await startEnvoy(`
static_resources:
  listeners:
    - address: { socket_address: { address: 127.0.0.1, port_value: ${port} } }
      filter_chains:
        - filters:
            - name: http
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: rows
                route_config:
                  virtual_hosts:
                    - name: rows
                      domains: ["*"]
                      routes: [{ match: { prefix: / }, route: { cluster: rows, timeout: 0s } }]
                http_filters:
                  - name: router
                    typed_config: { "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router }
  clusters:
    - name: rows
      load_assignment:
        cluster_name: rows
        endpoints:
          - lb_endpoints:
              - endpoint: { address: { socket_address: { address: 127.0.0.1, port_value: ${backend} } } }
`);
  t.after(() => envoy.stop());
  await assertIntact(callRows(t, `127.0.0.1:${port}`, "1.1"));
});
