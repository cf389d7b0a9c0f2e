// Uses every kind of client once, each with a server of its own, and prints the ports of those servers as JSON.
// The first argument is the host by which the clients name their servers. With the second, `tls`, every server has TLS.
import assert from "node:assert/strict";
import dns from "node:dns";
import {
  type ClientOptions,
  createClient,
  createServer,
  service,
  string,
  struct,
  tcp,
  type Transport,
  unary,
} from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { createFetchClient, webSocket } from "pipit/http/client";
import { parseProto } from "pipit/protobuf";
import type { Registry } from "pipit/registry";
import { consulRegistry } from "pipit/registry/consul";
import { etcdRegistry } from "pipit/registry/etcd";
import { kubernetesRegistry } from "pipit/registry/kubernetes";
import { nacosRegistry } from "pipit/registry/nacos";
import { parseThrift, thrift } from "pipit/thrift";
import { thriftHttp } from "pipit/thrift/http";
import { pipit } from "../../../packages/cli/test/pipit.ts";
import { startFakeConsul } from "../../../packages/registry-drivers/test/remote/fake-consul.ts";
import { startFakeEtcd } from "../../../packages/registry-drivers/test/remote/fake-etcd.ts";
import { startFakeKubernetes } from "../../../packages/registry-drivers/test/remote/fake-kubernetes.ts";
import { FakeNacos } from "../../../packages/registry-drivers/test/remote/fake-nacos.ts";
import { identity, trusting } from "../../../packages/transport-tcp/test/fixtures.ts";

const Text = struct({ text: string });
const Echo = service("Echo", { say: unary(Text, Text) });
const proto = parseProto(
  'syntax = "proto3"; message Text { string text = 1; } service Echo { rpc Say(Text) returns (Text); }',
);
const idl = parseThrift("struct Text { 1: required string text } service Echo { Text say(1: Text request) }");

// Every name resolves to 127.0.0.1, where the servers listen.
for (const api of [dns, dns.promises]) {
  const lookUp = api.lookup as (host: string, ...rest: unknown[]) => unknown;
  Object.assign(api, { lookup: (_host: string, ...rest: unknown[]) => lookUp("127.0.0.1", ...rest) });
}

const host = process.argv[2];
const hasTls = process.argv[3] === "tls";
const [serverTls, tls] = hasTls ? [identity("server"), trusting] : [];
const urlOf = (port: number, scheme = "http"): string => `${scheme}${hasTls ? "s" : ""}://${host}:${port}`;
const ports: Record<string, number> = {};
const stack = new AsyncDisposableStack();

async function listen(name: string, transport: Transport): Promise<number> {
  const server = stack.use(createServer().handle(Echo, { say: (request) => request }));
  return (ports[name] = (await server.listen({ transport })).port);
}

async function say(options: ClientOptions): Promise<void> {
  await using client = createClient(options);
  assert.deepEqual(await client.service(Echo).say({ text: "hi" }, { timeoutMs: 60_000 }), { text: "hi" });
}

async function list(opened: Registry & AsyncDisposable): Promise<void> {
  await using registry = opened;
  assert.deepEqual((await registry.list("quotes")).instances, []);
}

const transports: Readonly<Record<string, (options: object | undefined) => Transport>> = {
  http1: (options) => http({ tls: options }),
  http2: (options) => http({ tls: options, httpVersion: "2" }),
  grpc: (options) => grpc({ proto, tls: options }),
  triple: (options) => dubbo({ protocol: "triple", tls: options }),
  thriftHttp: (options) => thriftHttp({ idl, tls: options }),
  native: (options) => tcp({ tls: options }),
  thrift: (options) => thrift({ idl, tls: options }),
  dubbo: (options) => dubbo({ protocol: "dubbo", tls: options }),
};
for (const [name, transportOf] of Object.entries(transports)) {
  await say({ target: `${host}:${await listen(name, transportOf(serverTls))}`, transport: transportOf(tls) });
}
const serveHttp = (name: string): Promise<number> => listen(name, http({ tls: serverTls, webSocket: true }));
await say({ target: urlOf(await serveHttp("proxy: false")), transport: http(), proxy: false });
await say({ target: urlOf(await serveHttp("webSocket"), "ws"), transport: webSocket() });
await createFetchClient(Echo, { url: urlOf(await serveHttp("fetch")) }).say({ text: "hi" });
const health = await pipit(["health", urlOf(await serveHttp("command line")), "--timeout-ms", "60000"]);
assert.equal(health.code, 0, health.errors);

const consul = (ports["consul"] = stack.use(await startFakeConsul(hasTls)).port);
await list(consulRegistry({ agent: urlOf(consul), tls }));
const etcd = (ports["etcd"] = stack.use(await startFakeEtcd(hasTls)).port);
await list(etcdRegistry({ endpoints: [urlOf(etcd)], tls }));
const kubernetes = (ports["kubernetes"] = stack.use(await startFakeKubernetes(hasTls)).port);
await list(kubernetesRegistry({ server: urlOf(kubernetes), namespace: "shop", tls }));
const nacos = await stack.adopt(new FakeNacos(), (fake) => fake.close()).listen(serverTls);
const login = (ports["nacos login"] = Number(nacos.servers[0]?.split(":")[1]));
ports["nacos"] = login + nacos.grpcPortOffset;
await list(nacosRegistry({ ...nacos, servers: [`${host}:${login}`], tls, allowPlaintext: !hasTls }));

await stack.disposeAsync();
console.log(JSON.stringify(ports));
