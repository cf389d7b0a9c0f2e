// The name of a row starts with that of its registry's function, by which registries.test.ts finds missing rows.
import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import net, { createServer, type TcpNetConnectOpts } from "node:net";
import { dubbo } from "@pipit/dubbo";
import { dubboNacosRegistry } from "@pipit/dubbo/nacos";
import { dubboRegistry } from "@pipit/dubbo/zookeeper";
import { dnsRegistry, gossipRegistry, type GossipRegistryOptions, type Registry } from "@pipit/registry";
import { consulRegistry } from "@pipit/registry-drivers/consul";
import { etcdRegistry } from "@pipit/registry-drivers/etcd";
import { kubernetesRegistry } from "@pipit/registry-drivers/kubernetes";
import { nacosRegistry, type NacosRegistryOptions } from "@pipit/registry-drivers/nacos";
import { zookeeperRegistry, type ZookeeperRegistryOptions } from "@pipit/registry-drivers/zookeeper";
import { any, createServer as createPipitServer, service as defineService, string, unary } from "pipit";
import { freePort } from "../../../tooling/free-port.ts";
import { eventually } from "../../../tooling/until.ts";
import { clientTls } from "../../../packages/registry-drivers/peers/servers/certificates.ts";
import { answerQuery } from "../../../packages/registry/test/dns-server.ts";
import { quickTiming } from "../../../packages/registry/test/gossip-nodes.ts";
import { startFakeConsul } from "../../../packages/registry-drivers/test/remote/fake-consul.ts";
import { startFakeEtcd } from "../../../packages/registry-drivers/test/remote/fake-etcd.ts";
import { startFakeKubernetes } from "../../../packages/registry-drivers/test/remote/fake-kubernetes.ts";
import { FakeNacos } from "../../../packages/registry-drivers/test/remote/fake-nacos.ts";
import { startFakeZooKeeper } from "../../../packages/registry-drivers/test/remote/fake-zookeeper.ts";
import {
  listenOnLoopback,
  type LoopbackServer,
  serverTls,
} from "../../../packages/registry-drivers/test/remote/loopback-server.ts";
import { untilListed } from "../../../packages/registry-drivers/test/remote/reader-suite.ts";
import { gossipLife, type LifeOptions, type Open, readerLife, service, writerLife } from "./registry-lives.ts";
import { polling, type ResetRow } from "./reset-table.ts";

const tls = { ca: clientTls.ca, serverName: "localhost" };
const login = { user: "ada", password: "secret" };

/** The rows of `npm test`: the HTTP client's requests and streams. */
export const quickRegistryRows: readonly ResetRow[] = [etcdRow(false), kubernetesRow(false)];

/** All other rows. */
export const longRegistryRows: readonly ResetRow[] = [
  etcdRow(true),
  kubernetesRow(true),
  consulRow("consulRegistry", false),
  consulRow("consulRegistry that polls", true, 0),
  zooKeeperRow("zookeeperRegistry", zookeeperRegistry, false),
  zooKeeperRow(
    "zookeeperRegistry that rotates its password",
    (options) => zookeeperRegistry({ ...options, previousPasswords: ["old"] }),
    true,
  ),
  nacosRow("nacosRegistry", nacosRegistry, false),
  nacosRow("nacosRegistry", nacosRegistry, true),
  zooKeeperRow("dubboRegistry", dubboRegistry, false),
  nacosRow("dubboNacosRegistry", dubboNacosRegistry, false),
  metadataServiceRow("dubbo"),
  metadataServiceRow("tri"),
  dnsRow(),
  gossipRow(),
];

function titleOf(name: string, isSecure: boolean): string {
  return isSecure ? `${name} over TLS` : name;
}

function urlOf(port: number, isSecure: boolean): string {
  return `${isSecure ? "https" : "http"}://127.0.0.1:${port}`;
}

function writerRow(
  name: string,
  isSecure: boolean,
  start: (isSecure: boolean) => Promise<LoopbackServer>,
  open: (port: number, options: LifeOptions & { readonly tls: typeof tls | undefined }) => Registry,
): ResetRow {
  const openAt =
    (port: number): Open =>
    (options) =>
      open(port, { ...options, tls: isSecure ? tls : undefined });
  return {
    name: titleOf(name, isSecure),
    async life(relay) {
      using server = await start(isSecure);
      await writerLife(relay, openAt(await relay.to(server.port)), openAt(server.port));
    },
  };
}

function etcdRow(isSecure: boolean): ResetRow {
  return writerRow("etcdRegistry", isSecure, startFakeEtcd, (port, options) =>
    etcdRegistry({ ...options, ...login, endpoints: [urlOf(port, isSecure)] }),
  );
}

function consulRow(name: string, isSecure: boolean, maxBlockingQueries?: number): ResetRow {
  return writerRow(name, isSecure, startFakeConsul, (port, options) =>
    consulRegistry({ ...options, maxBlockingQueries, agent: urlOf(port, isSecure) }),
  );
}

function zooKeeperRow(
  name: string,
  open: (options: ZookeeperRegistryOptions) => Registry,
  isSecure: boolean,
): ResetRow {
  return writerRow(name, isSecure, startFakeZooKeeper, (port, options) =>
    open({ ...options, ...login, servers: [`127.0.0.1:${port}`] }),
  );
}

function nacosRow(name: string, open: (options: NacosRegistryOptions) => Registry, isSecure: boolean): ResetRow {
  const openAt =
    (port: number, grpcPort: number): Open =>
    (options) =>
      open({
        ...options,
        ...login,
        tls: isSecure ? tls : undefined,
        servers: [`127.0.0.1:${port}`],
        grpcPortOffset: grpcPort - port,
      });
  return {
    name: titleOf(name, isSecure),
    async life(relay) {
      const nacos = new FakeNacos();
      try {
        const { servers, grpcPortOffset } = await nacos.listen(isSecure ? serverTls : undefined);
        const port = Number(servers[0]?.split(":")[1]);
        const grpcPort = port + grpcPortOffset;
        await writerLife(relay, openAt(await relay.to(port), await relay.to(grpcPort)), openAt(port, grpcPort));
      } finally {
        nacos.close();
      }
    },
  };
}

function kubernetesRow(isSecure: boolean): ResetRow {
  return {
    name: titleOf("kubernetesRegistry", isSecure),
    async life(relay) {
      using api = await startFakeKubernetes(isSecure);
      const server = urlOf(await relay.to(api.port), isSecure);
      const open: Open = (options) =>
        kubernetesRegistry({ ...options, server, namespace: "shop", tls: isSecure ? tls : undefined });
      const pods: string[] = [];
      await readerLife(relay, open, () => {
        const pod = `pod-${pods.length}`;
        pods.push(pod);
        api.setPods(pods);
        return pod;
      });
    },
  };
}

/** Every response over UDP is truncated, so the resolver repeats each query over TCP (RFC 7766). */
function dnsRow(): ResetRow {
  return {
    name: "dnsRegistry over TCP",
    async life(relay) {
      const addresses: string[] = [];
      const records = { "quotes.test A": addresses };
      const answerAll = (socket: net.Socket): void => {
        let received = Buffer.alloc(0);
        socket.on("data", (bytes: Buffer) => {
          received = Buffer.concat([received, bytes]);
          while (received.length >= 2 && received.length >= 2 + received.readUInt16BE()) {
            const end = 2 + received.readUInt16BE();
            const answer = answerQuery(records, received.subarray(2, end));
            socket.write(Buffer.concat([Buffer.of(answer.length >> 8, answer.length), answer]));
            received = received.subarray(end);
          }
        });
      };
      using server = await listenOnLoopback(createServer(answerAll));
      const port = await relay.to(server.port);
      await using udp = createSocket("udp4", (query, from) => {
        const truncated = answerQuery({}, query);
        truncated.writeUInt16BE(0x8380, 2);
        udp.send(truncated, from.port, from.address);
      });
      await once(udp.bind(port, "127.0.0.1"), "listening");
      const resolver = new Resolver({ timeout: 1_000, tries: 2 });
      resolver.setServers([`127.0.0.1:${port}`]);
      const open: Open = ({ clock, onEvent }) =>
        dnsRegistry({ clock, onEvent, resolver, names: { [service]: "quotes.test:1" } });
      await readerLife(relay, open, () => {
        addresses.push(`127.0.0.${addresses.length + 1}`);
        return `${addresses.at(-1)}:1`;
      });
    },
  };
}

/** The relay's port for each member's port. */
const gossipRoutes = new Map<number, number>();
const { connect } = net;

/** Members learn each other's addresses, which have one port for UDP and TCP, so only `net.connect` can lead to a relay. */
function routeThroughRelay(memberPort: number, relayPort: number): Disposable {
  gossipRoutes.set(memberPort, relayPort);
  net.connect = ((options: TcpNetConnectOpts) =>
    connect({ ...options, port: gossipRoutes.get(options.port) ?? options.port })) as typeof connect;
  return {
    [Symbol.dispose]() {
      gossipRoutes.delete(memberPort);
      if (gossipRoutes.size === 0) net.connect = connect;
    },
  };
}

function gossipRow(): ResetRow {
  return {
    name: "gossipRegistry",
    async life(relay) {
      const [seedPort, port] = [await freePort(), await freePort()];
      using _toSeed = routeThroughRelay(seedPort, await relay.to(seedPort));
      using _toMember = routeThroughRelay(port, await relay.to(port));
      const seeds = [`127.0.0.1:${seedPort}`];
      // The system clock, because joining ends with a peer timeout.
      const openWith =
        (role: GossipRegistryOptions): Open =>
        ({ onEvent, emptyProtection }) =>
          gossipRegistry({ ...role, onEvent, emptyProtection, timing: quickTiming });
      await gossipLife(
        relay,
        openWith({ port: seedPort }),
        openWith({ port, seeds }),
        openWith({ member: false, seeds }),
      );
    },
  };
}

/** A provider that keeps its metadata to itself, as Java does by default. Only its `MetadataService` is relayed. */
function metadataServiceRow(scheme: "dubbo" | "tri"): ResetRow {
  const MetadataService = defineService("org.apache.dubbo.metadata.MetadataService", {
    getMetadataInfo: unary(string, any),
  });
  const info = { services: { [service]: { name: service, protocol: scheme } } };
  return {
    name: `dubboNacosRegistry that calls a MetadataService over ${scheme}://`,
    async life(relay) {
      const nacos = new FakeNacos();
      const options = { ...(await nacos.listen()), onEvent: () => {} };
      const [provider, consumer] = [nacosRegistry(options), dubboNacosRegistry(options)];
      const server = createPipitServer().handle(MetadataService, { getMetadataInfo: () => info });
      try {
        const transport = dubbo({ protocol: scheme === "tri" ? "triple" : "dubbo", version: "1.0.0", group: "shop" });
        const port = await relay.to((await server.listen({ host: "127.0.0.1", transport })).port);
        const metadata = {
          "dubbo.metadata-service.url-params": JSON.stringify({ protocol: scheme, port }),
          "dubbo.metadata.revision": "1",
        };
        await provider.register({ id: "provider", service: "shop", host: "127.0.0.1", port, metadata });
        nacos.write("mapping", service, "shop");
        await untilListed(consumer, `${port}`, (instance) => `${instance.port}`, service);
        await eventually(() => assert.ok(relay.isIdle, "The connection for the metadata is still open"), polling);
      } finally {
        await Promise.all([provider.close(), consumer.close(), server.close({ graceMs: 0 })]);
        nacos.close();
      }
    },
  };
}
