import assert from "node:assert/strict";
import { test } from "node:test";
import type { Registry } from "@pipit/core";
import { consulRegistry } from "../consul/index.ts";
import { etcdRegistry } from "../etcd/index.ts";
import { kubernetesRegistry } from "../kubernetes/index.ts";
import { nacosRegistry } from "../nacos/index.ts";

type Open = (host: string, options?: { readonly allowPlaintext?: boolean; readonly tls?: object }) => Registry;

// A registry connects only when it is used.
const registries: Readonly<Record<string, Open>> = {
  token: (host, options) =>
    consulRegistry({ agent: `${options?.tls ? "https" : "http"}://${host}:1`, token: "secret", ...options }),
  password: (host, options) =>
    nacosRegistry({ servers: ["127.0.0.1:1", `${host}:1`], user: "ada", password: "secret", ...options }),
};

for (const [option, open] of Object.entries(registries)) {
  test(`a registry's ${option} needs TLS or allowPlaintext for other machines`, async () => {
    for (const host of ["127.0.0.1", "[::1]", "localhost"]) await open(host).close();
    for (const host of ["registry.invalid", "127.invalid"]) {
      assert.throws(() => open(host), new RegExp(`Option ${option} is not sent over plaintext to ${host}`));
      await open(host, { allowPlaintext: true }).close();
      await open(host, { tls: {} }).close();
    }
  });
}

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
