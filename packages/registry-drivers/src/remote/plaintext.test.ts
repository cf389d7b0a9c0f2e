import assert from "node:assert/strict";
import { test } from "node:test";
import type { Registry } from "@pipit/core";
import { consulRegistry } from "../consul/index.ts";
import { etcdRegistry } from "../etcd/index.ts";
import { kubernetesRegistry } from "../kubernetes/index.ts";
import { nacosRegistry } from "../nacos/index.ts";
import { zookeeperRegistry } from "../zookeeper/index.ts";

type Open = (host: string, options?: { readonly allowPlaintext?: boolean; readonly tls?: object }) => Registry;

const login = { user: "ada", password: "secret" };
const urlOf: (...args: Parameters<Open>) => string = (host, options) =>
  `${options?.tls ? "https" : "http"}://${host}:1`;
const serversWith = (host: string): string[] => ["127.0.0.1:1", `${host}:1`];

// A registry connects only when it is used.
const registries: readonly (readonly [name: string, option: string, open: Open])[] = [
  ["Consul", "token", (host, options) => consulRegistry({ agent: urlOf(host, options), token: "secret", ...options })],
  [
    "Kubernetes",
    "token",
    (host, options) =>
      kubernetesRegistry({ server: urlOf(host, options), namespace: "a", token: "secret", ...options }),
  ],
  [
    "etcd",
    "password",
    (host, options) =>
      etcdRegistry({ endpoints: ["127.0.0.1", host].map((each) => urlOf(each, options)), ...login, ...options }),
  ],
  ["ZooKeeper", "password", (host, options) => zookeeperRegistry({ servers: serversWith(host), ...login, ...options })],
  ["Nacos", "password", (host, options) => nacosRegistry({ servers: serversWith(host), ...login, ...options })],
  [
    "Nacos",
    "password's access token",
    (host, options) =>
      nacosRegistry({ servers: serversWith(host), loginUrls: ["https://login.invalid"], ...login, ...options }),
  ],
];

for (const [name, option, open] of registries) {
  test(`the ${option} for ${name} needs TLS or allowPlaintext for other machines`, async () => {
    for (const host of ["127.0.0.1", "[::1]", "localhost"]) await open(host).close();
    for (const host of ["registry.invalid", "127.invalid"]) {
      assert.throws(() => open(host), new RegExp(`Option ${option} is not sent over plaintext to ${host}`));
      await open(host, { allowPlaintext: true }).close();
      await open(host, { tls: {} }).close();
    }
  });
}

test("a registry without a secret needs no TLS, and neither does a Unix socket", async () => {
  await etcdRegistry({ endpoints: ["http://registry.invalid:1"] }).close();
  await kubernetesRegistry({ server: "http://registry.invalid:1", namespace: "shop" }).close();
  await zookeeperRegistry({ servers: ["registry.invalid:1"] }).close();
  await nacosRegistry({ servers: ["registry.invalid:1"] }).close();
  await zookeeperRegistry({ servers: ["unix:/nowhere/zookeeper"], ...login }).close();
});

const withUrls: Readonly<Record<string, (url: string, tls?: object) => Registry>> = {
  etcdRegistry: (url, tls) =>
    etcdRegistry({ endpoints: ["https://127.0.0.1:2", url], user: "ada", password: "secret", tls }),
  kubernetesRegistry: (server, tls) => kubernetesRegistry({ server, namespace: "shop", token: "secret", tls }),
};

for (const [name, open] of Object.entries(withUrls)) {
  test(`${name} refuses tls beside an http: URL, and shows no secret`, async () => {
    const message = `${name}: the option tls needs https: URLs, got http://127.0.0.1:1`;
    assert.throws(() => open("http://127.0.0.1:1/secret?key=secret", {}), { name: "TypeError", message });
    await open("https://127.0.0.1:1", {}).close();
    await open("http://127.0.0.1:1").close();
  });
}
