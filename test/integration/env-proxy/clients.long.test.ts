// Node reads NODE_USE_ENV_PROXY when it starts, so the clients run in a child process.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { certificateFile } from "../../../packages/registry-drivers/peers/servers/certificates.ts";
import { type ForwardProxy, startProxy } from "./proxy.ts";

const httpClients = [
  "http1",
  "http2",
  "grpc",
  "triple",
  "thriftHttp",
  "webSocket",
  "fetch",
  "command line",
  "consul",
  "etcd",
  "kubernetes",
  "nacos login",
  "nacos",
];

/** A name that the test certificate covers. With its final dot, it does not count as loopback. */
const remote = "localhost.";

/** Runs every client, and returns the names of those that went through the proxy. */
async function proxiedClients(proxy: ForwardProxy, env: NodeJS.ProcessEnv, ...args: string[]): Promise<string[]> {
  const program = fileURLToPath(new URL("clients-program.ts", import.meta.url));
  const { stdout } = await promisify(execFile)(process.execPath, ["--conditions=pipit-source", program, ...args], {
    env: { ...env, NODE_EXTRA_CA_CERTS: certificateFile("authority.pem") },
  });
  // `pipit health` connects twice: for the health service, and for `/readyz`.
  const isProxied = ([name, port]: [string, number]): boolean =>
    proxy.ports.filter((used) => used === port).length >= (name === "command line" ? 2 : 1);
  return Object.entries(JSON.parse(stdout) as Record<string, number>)
    .filter(isProxied)
    .map(([name]) => name);
}

for (const kind of ["plain", "secure"] as const) {
  test(`every client that speaks HTTP, and no other, uses the ${kind} proxy in HTTP_PROXY`, async () => {
    using proxy = await startProxy(kind);
    const env = { NODE_USE_ENV_PROXY: "1", HTTP_PROXY: proxy.url };
    assert.deepEqual(await proxiedClients(proxy, env, remote), httpClients);
  });

  test(`with TLS, these clients use the ${kind} proxy in HTTPS_PROXY, also by the flag --use-env-proxy`, async () => {
    using proxy = await startProxy(kind);
    const env = { NODE_OPTIONS: "--use-env-proxy", HTTPS_PROXY: proxy.url };
    assert.deepEqual(await proxiedClients(proxy, env, remote, "tls"), httpClients);
  });
}

test("no client uses the proxy for a host in NO_PROXY, or without NODE_USE_ENV_PROXY", async () => {
  using proxy = await startProxy();
  const proxies = { HTTP_PROXY: proxy.url, HTTPS_PROXY: proxy.url };
  await proxiedClients(
    proxy,
    { ...proxies, NODE_USE_ENV_PROXY: "1", NO_PROXY: "other.example,shop.test" },
    "shop.test",
  );
  await proxiedClients(proxy, proxies, "shop.test");
  assert.deepEqual(proxy.ports, []);
});

test("only Node's own clients use the proxy for loopback", async () => {
  using proxy = await startProxy();
  const env = { NODE_USE_ENV_PROXY: "1", HTTP_PROXY: proxy.url };
  assert.deepEqual(await proxiedClients(proxy, env, "127.0.0.1"), ["webSocket", "fetch"]);
});
