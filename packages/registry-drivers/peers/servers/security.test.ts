import assert from "node:assert/strict";
import { after, before, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import type { Registry } from "@pipit/core";
import { type EtcdRegistryOptions, etcdRegistry, type RegistryTlsOptions } from "../../src/etcd/index.ts";
import { type ZookeeperRegistryOptions, zookeeperRegistry } from "../../src/zookeeper/index.ts";
import { registration, suiteService } from "../../../registry/test/registry-suite.ts";
import { clientTls } from "./certificates.ts";
import { type EtcdServer, startEtcd } from "./etcd-server.ts";
import { startZooKeeper, type ZooKeeperServer } from "./zookeeper-server.ts";

const timeout = 60_000;
const password = "correct horse";
const wrongPassword = "wrong battery";

let etcd: EtcdServer;
let zooKeeper: ZooKeeperServer;

before(async () => {
  [etcd, zooKeeper] = await Promise.all([startEtcd(), startZooKeeper()]);
});
after(() => Promise.all([etcd.process.close(), zooKeeper.process.close()]));

test("certificates of both sides are checked, and secrets stay out of errors", { timeout }, async () => {
  const registries: ((tls: RegistryTlsOptions) => Registry)[] = [
    (tls) => etcdRegistry({ endpoints: [`https://localhost:${etcd.securePort}`], tls, onEvent: assertNoSecret }),
    (tls) => zookeeperRegistry({ servers: [`localhost:${zooKeeper.securePort}`], tls, onEvent: assertNoSecret }),
  ];
  for (const open of registries) {
    await checkRoundTrip(() => open(clientTls));
    // Over TLS 1.2, Java answers a missing client certificate with the alert `handshake_failure` (RFC 5246, section 7.4.6).
    await assertRefused(
      open({ ca: clientTls.ca }),
      /certificate|alert handshake failure|ECONNRESET|closed the connection/,
    );
    await assertRefused(open({ ...clientTls, ca: undefined }), /certificate/);
    await assertRefused(open({ ...clientTls, serverName: "other.example" }), /altnames/);
    assert.throws(() => open({ ca: "authority.pem" }), /Option tls.ca: expected PEM text/);
  }
});

test("a password goes to a host that is not local only with TLS or allowPlaintext", { timeout }, async () => {
  // This address leads to the same servers, but does not count as local.
  const host = "0.0.0.0";
  const login = { user: "ada", password, onEvent: assertNoSecret };
  const registries: ((options: { tls?: RegistryTlsOptions; allowPlaintext?: boolean }) => Registry)[] = [
    (options) => {
      const endpoint = options.tls ? `https://${host}:${etcd.securePort}` : `http://${host}:${etcd.port}`;
      return etcdRegistry({ endpoints: [endpoint], prefix: "remote/", ...login, ...options });
    },
    (options) => {
      const server = `${host}:${options.tls ? zooKeeper.securePort : zooKeeper.port}`;
      return zookeeperRegistry({ servers: [server], root: "/remote", ...login, ...options });
    },
  ];
  for (const open of registries) {
    assert.throws(() => open({}), /Option password is not sent over plaintext to 0\.0\.0\.0/);
    await checkRoundTrip(() => open({ allowPlaintext: true }));
    await checkRoundTrip(() => open({ tls: { ...clientTls, serverName: "localhost" } }));
  }
});

test("etcd asks for a password, which may change", { timeout }, async () => {
  let current = `${password}\n`; // as a file has it
  const open = (options: Partial<EtcdRegistryOptions> = {}): Registry =>
    etcdRegistry({
      endpoints: [`http://127.0.0.1:${etcd.port}`],
      user: "ada",
      password: () => current,
      onEvent: assertNoSecret,
      ...options,
    });
  const early = open();
  await early.register(registration("early"));

  const perm = { permType: "READWRITE", key: base64("pipit/"), range_end: base64("pipit0") };
  for (const [path, body] of [
    ["/v3/auth/user/add", { name: "root", password: "root" }],
    ["/v3/auth/user/grant", { user: "root", role: "root" }],
    ["/v3/auth/role/add", { name: "services" }],
    ["/v3/auth/role/grant", { name: "services", perm }],
    ["/v3/auth/user/add", { name: "ada", password }],
    ["/v3/auth/user/grant", { user: "ada", role: "services" }],
    ["/v3/auth/enable", {}],
  ] as const) {
    await etcd.call(path, body);
  }
  // A process that was there before authentication was turned on.
  await early.register(registration("late"));
  await early.close();
  await checkRoundTrip(open);
  await assertRefused(open({ password: wrongPassword }), /authentication failed.*user "ada"/);
  await assertRefused(open({ user: undefined, password: undefined }), /user name is empty/);
  await assertRefused(open({ prefix: "others/" }), /permission denied/);

  const registry = open();
  await registry.register(registration("a"));
  current = "renewed";
  const { token } = await etcd.call<{ token: string }>("/v3/auth/authenticate", { name: "root", password: "root" });
  await etcd.call("/v3/auth/user/changepw", { name: "ada", password: current }, token);
  await sleep(1_100);
  await registry.register(registration("b"));
  await registry.close();
});

test("nodes in ZooKeeper belong to their user", { timeout }, async () => {
  const open = (options: Partial<ZookeeperRegistryOptions> = {}): Registry =>
    zookeeperRegistry({
      servers: [`127.0.0.1:${zooKeeper.port}`],
      root: "/of-ada",
      user: "ada",
      password: async () => password,
      onEvent: assertNoSecret,
      ...options,
    });
  await checkRoundTrip(open);
  await assertRefused(open({ password: wrongPassword }), /missing rights/);
  await assertRefused(open({ user: undefined, password: undefined }), /missing rights/);
});

test("a ZooKeeper password is rotated by a deployment, and the old one revoked", { timeout }, async (t) => {
  const open = (options: ZookeeperRegistryOptions) => openAsAda(t, { root: "/deployed", ...options });
  const old = open({ password });
  await old.register(registration("old"));
  await old.register({ ...registration("other"), service: "other" });
  await assertRefused(open({ password: "new" }), /missing rights/);

  const both = open({ password: "new", previousPasswords: [password] });
  await both.register(registration("both"));
  for (const registry of [old, both]) await untilListed(registry, "both,old");
  await old.close();

  const revoking = open({ password: "new", previousPasswords: [] });
  await revoking.register(registration("new"));
  await revoking.register({ ...registration("other"), service: "other" });
  await untilListed(revoking, "both,new");
  await assertRefused(open({ password }), /missing rights/);
});

test("a running process follows a new ZooKeeper password, and an unreadable entry hides no other", {
  timeout,
}, async (t) => {
  const current = { a: password, b: password };
  const open = (options: ZookeeperRegistryOptions) => openAsAda(t, { root: "/running", ttlMs: 3_000, ...options });
  for (const id of ["a", "b"] as const) await open({ password: () => current[id] }).register(registration(id));
  current.a = "new";
  const ignored: string[] = [];
  const reader = open({
    password: "new",
    onEvent: (event) => event.type === "entryIgnored" && ignored.push(event.name),
  });
  await untilListed(reader, "a");
  assert.ok(ignored.some((name) => name.startsWith("b:")));
  current.b = "new";
  await untilListed(reader, "a,b");
  await reader.register(registration("c"));
});

function openAsAda(t: TestContext, options: ZookeeperRegistryOptions): Registry {
  const registry = zookeeperRegistry({
    servers: [`127.0.0.1:${zooKeeper.port}`],
    user: "ada",
    onEvent: assertNoSecret,
    ...options,
  });
  t.after(() => registry.close());
  return registry;
}

async function untilListed(registry: Registry, ids: string): Promise<void> {
  let listed = "";
  for await (const { instances } of registry.watch(suiteService, { signal: AbortSignal.timeout(timeout / 2) })) {
    listed = instances.map(({ id }) => id).join();
    if (listed === ids) break;
  }
  assert.equal(listed, ids);
}

/** One process registers, and another one finds it. */
async function checkRoundTrip(open: () => Registry): Promise<void> {
  const [writer, reader] = [open(), open()];
  await writer.register(registration("a"));
  assert.deepEqual(
    (await reader.list(suiteService)).instances.map(({ id }) => id),
    ["a"],
  );
  await reader.close();
  await writer.close();
}

async function assertRefused(registry: Registry, message: RegExp): Promise<void> {
  await assert.rejects(registry.list(suiteService), (error: Error) => {
    assertNoSecret(error);
    assert.match(error.message, message);
    return true;
  });
  await registry.close();
}

function assertNoSecret(value: unknown): void {
  const text = inspect(value, { depth: 20 });
  for (const secret of [password, wrongPassword, "PRIVATE KEY"]) assert.ok(!text.includes(secret), text);
}

function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}
