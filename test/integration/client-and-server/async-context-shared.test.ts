// Runs in its own process: async context tracking is process-wide.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import {
  createClient,
  createServer,
  dnsRegistry,
  forward,
  gossipRegistry,
  Health,
  type PipitClient,
  type Registry,
  service,
  shutdownOnSignals,
  string,
  tcp,
  unary,
} from "pipit";
import { Admin, serveAdmin } from "pipit/server/admin";
import { consulRegistry } from "@pipit/registry/consul";
import { etcdRegistry } from "@pipit/registry/etcd";
import { kubernetesRegistry } from "@pipit/registry/kubernetes";
import { nacosRegistry } from "@pipit/registry/nacos";
import { zookeeperRegistry } from "@pipit/registry/zookeeper";
import { functions, place, Seen, type Whose } from "../../../packages/conformance/test/support/async-context.ts";

/*
 * Functions of what many calls share. Each test makes it in one context, and uses it in another.
 */

const pem = (name: string): string =>
  readFileSync(new URL(`../../../packages/transport-tcp/test/certificates/${name}`, import.meta.url), "utf8");

/** Checks that each function of these options has run, and where it was given. */
function check({ places }: Seen, whose: Whose, ...interfaces: readonly string[]): void {
  const names = Object.keys(functions).filter((name) => interfaces.includes(name.split(".")[0] ?? ""));
  assert.ok(names.length > 0);
  const ran = Object.fromEntries([...places].map(([name, where]) => [name, [...where]]));
  assert.deepEqual(ran, Object.fromEntries(names.map((name) => [name, [whose]])));
}

test("functions of a DNS registry run where it was made", async () => {
  const seen = new Seen();
  const registry = place.run("registry", () =>
    dnsRegistry({
      names: () => (seen.note("DnsRegistryOptions.names"), "greeter.example.com:1"),
      resolver: seen.noting("DnsRegistryOptions.resolver", {
        resolve4: async () => [],
        resolve6: async () => [],
        resolveSrv: async () => [],
      }),
      onEvent: () => seen.note("DnsRegistryOptions.onEvent"),
    }),
  );
  await place.run("alice", () => registry.list("Greeter"));
  await registry.close();
  check(seen, "registry", "DnsRegistryOptions");
});

test("functions of a gossip registry run where it was made", async () => {
  const seen = new Seen();
  const registry = place.run("registry", () =>
    gossipRegistry({
      seeds: () => (seen.note("GossipRegistryOptions.seeds"), ["seed.example.com:1"]),
      lookup: async () => (seen.note("GossipRegistryOptions.lookup"), []),
      onEvent: () => seen.note("GossipRegistryOptions.onEvent"),
      joinTimeoutMs: 10,
    }),
  );
  await place.run("alice", () => registry.list("Greeter"));
  await registry.close();
  check(seen, "registry", "GossipRegistryOptions");
});

test("functions of registries that a server keeps run where they were made", async () => {
  const seen = new Seen();
  const note = (name: string, text: string) => () => (seen.note(name), text);
  const server = createHttpServer((_, response) => response.writeHead(503).end());
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const user = "pipit";
  const tls = {
    ca: note("RegistryTlsOptions.ca", pem("authority.pem")),
    cert: note("RegistryTlsOptions.cert", pem("client.pem")),
    key: note("RegistryTlsOptions.key", pem("client.key")),
  };
  const kubernetes = {
    server: `http://${address}`,
    namespace: "default",
    names: note("KubernetesRegistryOptions.names", "greeter"),
    token: note("KubernetesRegistryOptions.token", "secret"),
  };
  const etcdPassword = note("EtcdRegistryOptions.password", "secret");
  const zookeeperPassword = note("ZooKeeperServerOptions.password", "secret");
  const consul = {
    names: note("ConsulRegistryOptions.names", "greeter"),
    token: note("ConsulRegistryOptions.token", "secret"),
  };
  const nacos = {
    names: note("NacosRegistryOptions.names", "greeter"),
    password: note("NacosServerOptions.password", "secret"),
  };
  type OnEvent = () => void;
  const registries: readonly ((onEvent: OnEvent) => Registry)[] = [
    (onEvent) => etcdRegistry({ endpoints: [`http://${address}`], user, password: etcdPassword, onEvent }),
    (onEvent) => etcdRegistry({ endpoints: [`https://${address}`], tls, onEvent }),
    (onEvent) => consulRegistry({ ...consul, agent: `http://${address}`, onEvent }),
    (onEvent) => nacosRegistry({ ...nacos, servers: [address], grpcPortOffset: 0, user, onEvent }),
    (onEvent) => kubernetesRegistry({ ...kubernetes, onEvent }),
    (onEvent) => zookeeperRegistry({ servers: [address], user, password: zookeeperPassword, onEvent }),
  ];
  for (const make of registries) {
    // The server refuses, which is an event.
    let registry: Registry | undefined;
    await new Promise<void>((resolve) => {
      const onEvent = (): void => (seen.note("RemoteRegistryOptions.onEvent"), resolve());
      registry = place.run("registry", () => make(onEvent));
      void place.run("alice", () => registry?.list("Greeter"))?.catch(() => undefined);
    });
    await registry?.close();
  }
  server.close();
  const own = ["EtcdRegistryOptions", "KubernetesRegistryOptions", "ZooKeeperServerOptions"];
  own.push("ConsulRegistryOptions", "NacosRegistryOptions", "NacosServerOptions");
  check(seen, "registry", "RemoteRegistryOptions", "RegistryTlsOptions", ...own);
});

test("functions of a transport run where it was made", async () => {
  const seen = new Seen();
  const note = (name: string, file: string) => () => (seen.note(`TlsOptions.${name}`), pem(file));
  const cert = note("cert", "server.pem");
  const key = note("key", "server.key");
  const server = createServer();
  let client: PipitClient | undefined;
  let target = "";
  await new Promise<void>((resolve) => {
    const onTlsError = (): void => (seen.note("TlsOptions.onTlsError"), resolve());
    const names = { "other.example.com": { cert: () => (seen.note("TlsOptions.names"), cert()), key } };
    const ca = note("ca", "authority.pem");
    const transport = place.run("transport", () => tcp({ tls: { ca, cert, key, names, onTlsError } }));
    void place
      .run("alice", () => server.listen({ transport }))
      .then(({ port }) => {
        // Speaks no TLS.
        client = createClient({ target: (target = `127.0.0.1:${port}`) });
        return place.run("bob", () => client?.call(Health.methods.check, {}));
      })
      .catch(() => undefined);
  });
  await client?.close();
  const verifyServer = (): boolean => (seen.note("TlsOptions.verifyServer"), true);
  const transport = place.run("transport", () => tcp({ tls: { ca: pem("authority.pem"), verifyServer } }));
  await using verifying = createClient({ target, transport });
  await place.run("bob", () => verifying.call(Health.methods.check, {}));
  await server.close();
  check(seen, "transport", "TlsOptions");
});

test("the admin service's log runs where its handler does", async () => {
  const seen = new Seen();
  await using server = createServer().use((request, next) => place.run("admin", () => next(request)));
  serveAdmin(server, { authorize: () => true, log: () => seen.note("AdminOptions.log") });
  await using client = createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
  await place.run("alice", () => client.service(Admin).offline({}));
  check(seen, "admin", "AdminOptions");
});

test("the functions given to forward run where its handler does", async () => {
  const seen = new Seen();
  const Echo = service("test.Echo", { say: unary(string, string) });
  await using backend = createServer().handle(Echo, { say: (text) => text });
  await using toBackend = createClient({ target: `127.0.0.1:${(await backend.listen()).port}` });
  const metadata = () => (seen.note("ForwardOptions.metadata"), {});
  const hashKey = () => (seen.note("ForwardOptions.hashKey"), "key");
  await using gateway = createServer().use((request, next) => place.run("forwarding", () => next(request)));
  gateway.handle(Echo, forward(toBackend, Echo, { metadata, hashKey }));
  await using client = createClient({ target: `127.0.0.1:${(await gateway.listen()).port}` });
  await place.run("alice", () => client.service(Echo).say(""));
  check(seen, "forwarding", "ForwardOptions");
});

test("onClosed of shutdownOnSignals runs where that was called", async () => {
  const seen = new Seen();
  await new Promise<void>((resolve) => {
    const onClosed = (): void => (seen.note("ShutdownOptions.onClosed"), resolve());
    place.run("process", () => shutdownOnSignals(createServer(), { signals: ["SIGTERM"], onClosed }));
    place.run("alice", () => process.emit("SIGTERM"));
  });
  check(seen, "process", "ShutdownOptions");
});
