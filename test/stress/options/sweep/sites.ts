// Where each interface of the table of options is used. A new option of a listed interface needs no entry.
import { callLog, createClient, dnsRegistry, gossipRegistry, tcp } from "pipit";
import { boundedLoad, peakEwma, ringHash, roundRobin, weightedRoundRobin } from "pipit/balancer";
import { loadProto } from "pipit/grpc";
import { createFetchClient, webSocket } from "pipit/http/client";
import { callDurations, startTelemetry } from "pipit/opentelemetry";
import { consulRegistry } from "pipit/registry/consul";
import { etcdRegistry } from "pipit/registry/etcd";
import { kubernetesRegistry } from "pipit/registry/kubernetes";
import { nacosRegistry } from "pipit/registry/nacos";
import { zookeeperRegistry } from "pipit/registry/zookeeper";
import { loadThrift, thrift } from "pipit/thrift";
import { udp } from "pipit/transport-udp";
import { serverTls } from "../../../../packages/registry-drivers/test/remote/loopback-server.ts";
import type { Option } from "./table.ts";
import type { Use } from "./trial.ts";
import { balancing } from "./uses/balancers.ts";
import { calls, type Protocol } from "./uses/calls.ts";
import { failures, outage, resume, strategies } from "./uses/failures.ts";
import { ca, idl, proto, Unary } from "./uses/fixtures.ts";
import * as registries from "./uses/registries.ts";
import * as stores from "./uses/reply-stores.ts";
import { admin, gateway, listening, method, mounted, overThriftUdp, shutdown } from "./uses/servers.ts";
import { channelItems, creating, frames, json, openApi, queries, thriftBytes } from "./uses/standalone.ts";

type Sites = Readonly<Record<string, Use>>;

/** Passes the options to `use` under a path such as `client.connection`, together with `base`. */
function at(use: Use, path: string, base?: object): Use {
  return (options, trial) =>
    use(
      path.split(".").reduceRight<object>((inner, key) => ({ [key]: inner }), { ...base, ...options }),
      trial,
    );
}

function clientOf(protocol: Protocol): Use {
  return (clientTransport, trial) => calls({ protocol, clientTransport }, trial);
}

function serverOf(protocol: Protocol): Use {
  return (serverTransport, trial) => calls({ protocol, serverTransport }, trial);
}

function bothEnds(protocol: Protocol): Sites {
  return { [`${protocol} client`]: clientOf(protocol), [`${protocol} server`]: serverOf(protocol) };
}

function limitsOf(protocol: Protocol): Use {
  return (limits, trial) => {
    const isDistant = protocol !== "udp" && trial.option.name.endsWith("Ms");
    return calls({ protocol, isDistant, server: { limits }, client: { limits } }, trial);
  };
}

const protocols = ["tcp", "grpc", "http", "http2", "dubbo", "thrift", "udp"] as const;
const limits: Sites = Object.fromEntries(protocols.map((protocol) => [protocol, limitsOf(protocol)]));
const overTls: Use = (options, trial) =>
  calls(
    { serverTransport: { tls: { ...serverTls, ca, ...options } }, clientTransport: { tls: { ca, ...options } } },
    trial,
  );
const rotating = balancing(roundRobin);

const byInterface: Readonly<Record<string, Use | Sites>> = {
  ServerOptions: at(calls, "server"),
  HandleOptions: at(calls, "handle"),
  ServerListenOptions: { tcp: listening(tcp()), udp: listening(udp()) },
  CloseOptions: { server: at(calls, "serverClose"), client: at(calls, "clientClose"), shutdown },
  ForwardOptions: gateway,
  ShutdownOptions: shutdown,
  AdminOptions: creating(admin),
  OperatorRules: creating(admin),
  MemoryReplyStoreOptions: stores.memory,
  PostgresReplyStoreOptions: stores.postgres,
  DatabaseReplyStoreOptions: stores.database,
  TransactionGuardOptions: creating(stores.guard),

  ClientOptions: at(calls, "client"),
  ConnectionOptions: at(calls, "client.connection"),
  BackoffOptions: { client: at(outage, "client.connection.backoff"), resumeStream: at(resume, "backoff") },
  ResilienceOptions: failures,
  RetryOptions: at(failures, "retry"),
  RetryBudgetOptions: at(failures, "retry.budget"),
  HedgeOptions: at(failures, "hedge", { initialDelayMs: 100 }),
  ConcurrencyOptions: at(calls, "client.concurrency", { max: 3 }),
  BreakerOptions: at(failures, "breaker"),
  MethodCallOptions: at(calls, "service"),
  ServiceOptions: at(calls, "service"),
  CallOptions: { call: at(calls, "call"), defaults: at(calls, "client.defaults") },
  BroadcastOptions: strategies.broadcast,
  ForkingOptions: strategies.forking,
  FailsafeOptions: strategies.failsafe,
  FailbackOptions: strategies.failback,
  ResumeOptions: resume,
  FetchClientOptions: at(mounted, "client"),
  QueriesOptions: queries,

  MethodOptions: method,
  ChannelOptions: channelItems,
  CallLogOptions: creating(callLog),
  TelemetryOptions: creating((options, trial) => trial.defer(startTelemetry(options))),
  CallDurationsOptions: creating(callDurations),
  FrameOptions: frames,
  ProtoJsonOptions: json,
  ThriftCodecOptions: thriftBytes,

  ConnectionLimits: limits,
  SessionLimits: limits,
  TcpOptions: bothEnds("tcp"),
  TlsOptions: overTls,
  UdpOptions: bothEnds("udp"),
  TransportOptions: bothEnds("custom"),
  GrpcOptions: bothEnds("grpc"),
  LoadProtoOptions: creating((options) => loadProto(proto, options)),
  HttpOptions: bothEnds("http"),
  HttpHandlerOptions: { listening: serverOf("http"), mounted: at(mounted, "handler") },
  MountOptions: at(mounted, "handler"),
  ConnectClientOptions: clientOf("http"),
  WebSocketOptions: creating((options) => webSocket({ WebSocket: EventTarget as never, ...options })),
  OpenApiOptions: openApi,
  DubboOptions: { ...bothEnds("dubbo"), ...bothEnds("triple") },
  ThriftOptions: { ...bothEnds("thrift"), ...bothEnds("thriftHttp") },
  SaslOptions: creating((options) => thrift({ idl, sasl: { username: "ada", password: "secret", ...options } })),
  LoadThriftOptions: creating((options) => loadThrift(idl, options)),
  ThriftHttpOptions: bothEnds("thriftHttp"),
  ThriftUdpOptions: overThriftUdp,

  DubboRegistryOptions: registries.dubbo,
  DubboServiceOptions: registries.dubbo,
  GossipRegistryOptions: registries.gossip,
  GossipTiming: at(registries.gossip, "timing"),
  EmptyProtectionOptions: at(registries.remote, "emptyProtection"),
  DnsRegistryOptions: registries.dns,
  KubernetesRegistryOptions: registries.kubernetes,
  EtcdRegistryOptions: registries.etcd,
  ZookeeperRegistryOptions: registries.zookeeper,
  ZooKeeperServerOptions: registries.zookeeper,
  ConsulRegistryOptions: registries.consul,
  NacosRegistryOptions: registries.nacos,
  NacosServerOptions: registries.nacos,
  RemoteRegistryOptions: registries.remote,
  RegistryTlsOptions: registries.etcdOverTls,
  MemoryRegistryOptions: registries.memory,
  WatchOptions: registries.watch,

  BalancerOptions: balancing(peakEwma),
  LatencyOptions: balancing(peakEwma),
  PoolOptions: rotating,
  EjectionOptions: at(rotating, "ejection"),
  SuccessRateOptions: at(rotating, "ejection.successRate"),
  FailurePercentageOptions: at(rotating, "ejection.failurePercentage"),
  ZoneOptions: at(rotating, "zone", { local: "a" }),
  SubsetOptions: at(rotating, "subset", { size: 4 }),
  SlowStartOptions: at(rotating, "slowStart"),
  RingHashOptions: balancing(ringHash),
  BoundedLoadOptions: balancing(boundedLoad),
  WeightedRoundRobinOptions: balancing(weightedRoundRobin),
  ReportedWeightOptions: at(balancing(weightedRoundRobin), "reported"),
};

const idleClient = creating((options, trial) => trial.own(createClient({ target: "memory:1", ...options })));
const idleKubernetes = creating((options) =>
  kubernetesRegistry({ server: "https://api.test", namespace: "test", ...options }),
);

/** The options for which the use of their interface is unsuitable. */
const byOption: Readonly<Record<string, Use | Sites>> = {
  "CallOptions.waitForReady": { call: at(outage, "call"), defaults: at(outage, "client.defaults") },
  // `thriftHttp` does not have it.
  "ThriftOptions.framed": bothEnds("thrift"),
  // The fake ZooKeeper throws at a TLS handshake.
  "ZooKeeperServerOptions.tls": creating(zookeeperRegistry),
  // Nagle's algorithm waits in real time.
  "TcpOptions.noDelay": creating(tcp),
  // Another value, or the default, would lead to an address, a resolver or a file that is not this test's.
  "ClientOptions.target": idleClient,
  "ClientOptions.proxy": idleClient,
  "FetchClientOptions.fetch": creating((options) => createFetchClient(Unary, { url: "/", ...options })),
  "GossipRegistryOptions.seeds": creating(gossipRegistry),
  "GossipRegistryOptions.port": creating(gossipRegistry),
  "GossipRegistryOptions.host": creating(gossipRegistry),
  "GossipRegistryOptions.advertise": creating(gossipRegistry),
  "GossipRegistryOptions.lookup": creating(gossipRegistry),
  "DnsRegistryOptions.resolver": creating(dnsRegistry),
  "KubernetesRegistryOptions.server": idleKubernetes,
  "KubernetesRegistryOptions.namespace": idleKubernetes,
  "EtcdRegistryOptions.endpoints": creating(etcdRegistry),
  "ZooKeeperServerOptions.servers": creating(zookeeperRegistry),
  "ConsulRegistryOptions.agent": creating(consulRegistry),
  "NacosServerOptions.servers": creating(nacosRegistry),
  "NacosServerOptions.grpcPortOffset": creating(nacosRegistry),
  "NacosServerOptions.loginUrls": creating(nacosRegistry),
};

const setByUses = new Set([
  "CallOptions.idempotencyKey",
  "CallOptions.signal",
  "DnsRegistryOptions.names",
  "DubboOptions.protocol",
  "GrpcOptions.proto",
  "HedgeOptions.initialDelayMs",
  "PoolOptions.now",
  "RegistryTlsOptions.ca",
  "ResilienceOptions.balancer",
  "ServerOptions.registry",
  "SubsetOptions.size",
  "TlsOptions.ca",
  "ZoneOptions.local",
]);

/** The uses of an option, by a name that tells them apart. */
export function usesOf({ owner, name }: Option): Sites {
  const sites = byOption[`${owner}.${name}`] ?? byInterface[owner] ?? {};
  return typeof sites === "function" ? { "": sites } : sites;
}

/** Whether a use gives the option a value of its own, which `undefined` removes. */
export function isSetByUse({ owner, name }: Option): boolean {
  return setByUses.has(`${owner}.${name}`);
}
