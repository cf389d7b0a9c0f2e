// The commands find servers in a real etcd, ZooKeeper, Consul and Kubernetes API server.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { consulRegistry } from "pipit/registry/consul";
import { etcdRegistry } from "pipit/registry/etcd";
import { zookeeperRegistry } from "pipit/registry/zookeeper";
import { freePort } from "../../../../tooling/free-port.ts";
import { adminToken, createApiServer, KubernetesApi } from "../../../registry-drivers/peers/kubernetes/api-server.ts";
import { certificateFile } from "../../../registry-drivers/peers/servers/certificates.ts";
import { startConsul } from "../../../registry-drivers/peers/servers/consul-server.ts";
import { startEtcd } from "../../../registry-drivers/peers/servers/etcd-server.ts";
import { startZooKeeper } from "../../../registry-drivers/peers/servers/zookeeper-server.ts";
import { pipit } from "../../test/pipit.ts";
import { checkCommands, serveName } from "../../test/registry-commands.ts";

const timeout = 240_000;
const folder = mkdtempSync(join(tmpdir(), "pipit-cli-"));
after(() => rmSync(folder, { recursive: true }));

const login = { user: "root", password: "correct horse" };
writeFileSync(join(folder, "password"), `${login.password}\n`);
const loginVariables = { PIPIT_REGISTRY_USER: login.user, PIPIT_REGISTRY_PASSWORD_FILE: join(folder, "password") };
const tlsVariables = {
  PIPIT_REGISTRY_CA_FILE: certificateFile("authority.pem"),
  PIPIT_REGISTRY_CERT_FILE: certificateFile("client.pem"),
  PIPIT_REGISTRY_KEY_FILE: certificateFile("client.key"),
};

async function assertRefused(
  args: readonly string[],
  environment: Record<string, string>,
  reason: RegExp,
): Promise<void> {
  const { code, errors } = await pipit(["instances", ...args], "", environment);
  assert.equal(code, 1);
  assert.match(errors, reason);
  assert.doesNotMatch(errors, /battery/);
}

test("etcd, with a prefix, a member that is down, TLS, and a password from a file", { timeout }, async (t) => {
  const etcd = await startEtcd();
  t.after(() => etcd.process.close());
  const registry = etcdRegistry({ endpoints: [`http://127.0.0.1:${etcd.port}`], prefix: "shop/", ...login });
  await etcd.call("/v3/auth/user/add", { name: login.user, password: login.password });
  await etcd.call("/v3/auth/user/grant", { user: "root", role: "root" });
  await using _registry = { [Symbol.asyncDispose]: () => registry.close() };
  await using _a = await serveName("a", registry);
  await using _b = await serveName("b", registry);
  await etcd.call("/v3/kv/put", { key: btoa("shop/%zz/foreign"), value: btoa("1") });
  const [address, prefix] = [`etcd:127.0.0.1:${etcd.port}`, ["--prefix", "shop/"]];
  await checkCommands(`${address},127.0.0.1:${await freePort()}`, prefix);
  await checkCommands(`etcd:localhost:${etcd.securePort}`, prefix, tlsVariables);
  assert.equal((await pipit(["instances", address])).errors, "No services are registered");
  await etcd.call("/v3/auth/enable", {});
  await checkCommands(address, prefix, loginVariables);
  await assertRefused(
    [address, ...prefix],
    { ...loginVariables, PIPIT_REGISTRY_PASSWORD: "battery" },
    /authentication failed/,
  );
});

test("ZooKeeper, with a server that is down, TLS, and a password from a file", { timeout }, async (t) => {
  const zooKeeper = await startZooKeeper();
  t.after(() => zooKeeper.process.close());
  const registry = zookeeperRegistry({ servers: [`127.0.0.1:${zooKeeper.port}`], ...login });
  await using _registry = { [Symbol.asyncDispose]: () => registry.close() };
  await using _a = await serveName("a", registry);
  await using _b = await serveName("b", registry);
  const address = `zookeeper:127.0.0.1:${zooKeeper.port}`;
  await checkCommands(`${address},127.0.0.1:${await freePort()}`, [], loginVariables);
  // Each entry gets a try, and a busy machine's JVM may time out in its first TLS handshakes.
  await checkCommands(`zookeeper:${Array(6).fill(`localhost:${zooKeeper.securePort}`).join()}`, [], {
    ...loginVariables,
    ...tlsVariables,
  });
  await assertRefused([address], { ...loginVariables, PIPIT_REGISTRY_PASSWORD: "battery" }, /missing rights/);
});

test("Consul, with a token and TLS", { timeout }, async (t) => {
  const consul = await startConsul();
  t.after(() => consul.process.close());
  const { SecretID: token } = await consul.createToken();
  const registry = consulRegistry({ agent: `http://127.0.0.1:${consul.port}`, token });
  await using _registry = { [Symbol.asyncDispose]: () => registry.close() };
  await using _a = await serveName("a", registry);
  await using _b = await serveName("b", registry);
  await checkCommands(`consul:localhost:${consul.securePort}`, [], { ...tlsVariables, PIPIT_REGISTRY_TOKEN: token });
  await assertRefused([`consul:127.0.0.1:${consul.port}`], { PIPIT_REGISTRY_TOKEN: "battery" }, /ACL not found/);
  // This address leads to the same agent, but does not count as local.
  const [remote, environment] = [`consul:0.0.0.0:${consul.port}`, { PIPIT_REGISTRY_TOKEN: token }];
  assert.match((await pipit(["instances", remote], "", environment)).errors, /token is not sent over plaintext/);
  assert.equal((await pipit(["instances", remote, "--allow-plaintext"], "", environment)).code, 0);
});

test("Consul, with servers that register under other names", { timeout }, async (t) => {
  const consul = await startConsul();
  t.after(() => consul.process.close());
  const { SecretID: token } = await consul.createToken();
  const registry = consulRegistry({ agent: `http://127.0.0.1:${consul.port}`, token, names: () => "directory" });
  await using _registry = { [Symbol.asyncDispose]: () => registry.close() };
  await using _a = await serveName("a", registry);
  await using _b = await serveName("b", registry);
  const [address, environment] = [`consul:127.0.0.1:${consul.port}`, { PIPIT_REGISTRY_TOKEN: token }];
  await checkCommands(address, [], environment);
  assert.match((await pipit(["instances", address], "", environment)).out, /"service":"directory"/);
  assert.match((await pipit(["status", address, "directory"], "", environment)).out, /example\.Names/);
});

test("Kubernetes, with a token: an unready pod is listed, but not called", { timeout }, async (t) => {
  const [etcd, port] = [await startEtcd(), await freePort()];
  const server = createApiServer({ port, etcdPort: etcd.port, folder });
  const api = new KubernetesApi(port, folder);
  t.after(async () => {
    api.close();
    await server.close();
    await etcd.process.close();
  });
  await server.start();
  await using a = await serveName("a");
  await using b = await serveName("b");
  for (const [name, pod] of Object.entries({ a, b })) {
    await api.request("POST", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", {
      metadata: { name, labels: { "kubernetes.io/service-name": "names" } },
      // The API server rejects loopback addresses, but not names.
      addressType: "FQDN",
      endpoints: [{ addresses: ["127.0.0.1"], conditions: { ready: name === "a" }, targetRef: { name } }],
      ports: [{ name: "rpc", port: pod.port }],
    });
  }
  const [address, options] = ["kubernetes:names.default:rpc", ["--api-server", `https://127.0.0.1:${port}`]];
  const environment = { PIPIT_REGISTRY_TOKEN: adminToken, PIPIT_REGISTRY_CA_FILE: join(folder, "apiserver.crt") };
  await checkCommands(address, options, environment);
  for (let count = 0; count < 10; count++) {
    assert.equal((await pipit(["call", address, "Names/get", '""', ...options], "", environment)).out, '"a"');
  }
  await assertRefused([address, ...options], { ...environment, PIPIT_REGISTRY_TOKEN: "battery" }, /Unauthorized/);
});
