import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../tooling/repository.ts";

/** An interface of options, with its file. */
export interface OptionSource {
  /** The heading: the call or option that takes it. */
  readonly heading: string;
  readonly file: string;
  readonly name: string;
  /** An interface in the same file that this one extends, and whose options come first. */
  readonly base?: string;
  /** The options to list, if the others are of no use in an application. */
  readonly only?: readonly string[];
  /** A constant in the same file that has the defaults, if the comments do not state them. */
  readonly defaults?: string;
}

/** One row of a table. */
export interface OptionRow {
  readonly name: string;
  readonly type: string;
  readonly text: string;
}

/** Every interface of options for users, in the order of the page. */
const sources: readonly OptionSource[] = [
  { heading: "createServer(options)", file: "packages/server/src/options.ts", name: "ServerOptions" },
  {
    heading: "server.handle(contract, handlers, options)",
    file: "packages/server/src/call/handle-options.ts",
    name: "HandleOptions",
  },
  { heading: "server.listen(options)", file: "packages/server/src/options.ts", name: "ServerListenOptions" },
  { heading: "server.close(options)", file: "packages/server/src/create-server.ts", name: "CloseOptions" },
  {
    heading: "forward(client, contract, options)",
    file: "packages/server/src/forward/forward.ts",
    name: "ForwardOptions",
  },
  { heading: "createClient(options)", file: "packages/client/src/options/options.ts", name: "ClientOptions" },
  {
    heading: "createClient({ connection })",
    file: "packages/client/src/endpoints/connection-options.ts",
    name: "ConnectionOptions",
  },
  {
    heading: "createClient({ connection: { backoff } })",
    file: "packages/core/src/system/backoff.ts",
    name: "BackoffOptions",
  },
  {
    heading: "Resilience options",
    file: "packages/client/src/options/resilience-options.ts",
    name: "ResilienceOptions",
  },
  { heading: "Resilience: retry", file: "packages/client/src/policies/retry-options.ts", name: "RetryOptions" },
  {
    heading: "Resilience: retry.budget",
    file: "packages/client/src/policies/retry-budget.ts",
    name: "RetryBudgetOptions",
  },
  { heading: "Resilience: hedge", file: "packages/client/src/policies/hedging.ts", name: "HedgeOptions" },
  {
    heading: "Resilience: concurrency",
    file: "packages/client/src/policies/concurrency-limit.ts",
    name: "ConcurrencyOptions",
  },
  { heading: "Resilience: ejection", file: "packages/balancer/src/pool/ejection.ts", name: "EjectionOptions" },
  {
    heading: "Resilience: ejection.successRate",
    file: "packages/balancer/src/pool/ejection.ts",
    name: "SuccessRateOptions",
  },
  {
    heading: "Resilience: ejection.failurePercentage",
    file: "packages/balancer/src/pool/ejection.ts",
    name: "FailurePercentageOptions",
  },
  { heading: "Resilience: breaker", file: "packages/client/src/endpoints/breaker.ts", name: "BreakerOptions" },
  {
    heading: "client.service(contract, options)",
    file: "packages/client/src/options/service-options.ts",
    name: "MethodCallOptions",
  },
  { heading: "A call", file: "packages/core/src/contract/call-options.ts", name: "CallOptions" },
  { heading: "A method of a contract", file: "packages/core/src/contract/contract.ts", name: "MethodOptions" },
  {
    heading: "limits, of client and server",
    file: "packages/core/src/transport/limits.ts",
    name: "ConnectionLimits",
  },
  { heading: "limits, of the native protocol", file: "packages/core/src/transport/limits.ts", name: "SessionLimits" },
  { heading: "tcp(options)", file: "packages/transport-tcp/src/tcp.ts", name: "TcpOptions" },
  { heading: "tcp({ tls })", file: "packages/transport-tcp/src/tls/tls-options.ts", name: "TlsOptions" },
  { heading: "udp(options)", file: "packages/transport-udp/src/udp.ts", name: "UdpOptions" },
  { heading: "grpc(options)", file: "packages/grpc/src/grpc.ts", name: "GrpcOptions" },
  { heading: "http(options)", file: "packages/http/src/http.ts", name: "HttpOptions" },
  {
    heading: "http(options) of a server, and httpHandler(server, options)",
    file: "packages/http/src/server/options.ts",
    name: "HttpHandlerOptions",
  },
  {
    heading: "httpHandler(server, options)",
    file: "packages/http/src/server/adapters/http-handler.ts",
    name: "MountOptions",
  },
  {
    heading: "http(options) of a client",
    file: "packages/http/src/transport/http-client.ts",
    name: "ConnectClientOptions",
    base: "HttpClientOptions",
  },
  { heading: "dubbo(options)", file: "packages/dubbo/src/transport/dubbo.ts", name: "DubboOptions" },
  { heading: "thrift(options)", file: "packages/thrift/src/transport/thrift.ts", name: "ThriftOptions" },
  { heading: "thriftHttp(options)", file: "packages/thrift/src/http/thrift-http.ts", name: "ThriftHttpOptions" },
  { heading: "thriftUdp(options)", file: "packages/thrift/src/udp/thrift-udp.ts", name: "ThriftUdpOptions" },
  {
    heading: "dubboRegistry(options)",
    file: "packages/dubbo/src/registry/zookeeper/dubbo-registry.ts",
    name: "DubboRegistryOptions",
  },
  {
    heading: "Shared by Dubbo's registries",
    file: "packages/dubbo/src/registry/provider-options.ts",
    name: "DubboServiceOptions",
  },
  {
    heading: "gossipRegistry(options)",
    file: "packages/registry/src/gossip-shell/gossip-options.ts",
    name: "GossipRegistryOptions",
  },
  {
    heading: "gossipRegistry({ emptyProtection })",
    file: "packages/registry/src/instances/empty-protection.ts",
    name: "EmptyProtectionOptions",
  },
  {
    heading: "gossipRegistry({ timing })",
    file: "packages/registry/src/gossip/interface/config.ts",
    name: "GossipTiming",
    only: ["probePeriodMs", "ackTimeoutMs", "probeTimeoutMs", "suspicionMult", "frozenTimeoutMs", "maxRecords"],
    defaults: "defaultTiming",
  },
  { heading: "dnsRegistry(options)", file: "packages/registry/src/dns/dns-registry.ts", name: "DnsRegistryOptions" },
  {
    heading: "kubernetesRegistry(options)",
    file: "packages/registry/src/kubernetes/index.ts",
    name: "KubernetesRegistryOptions",
  },
  { heading: "etcdRegistry(options)", file: "packages/registry/src/etcd/index.ts", name: "EtcdRegistryOptions" },
  {
    heading: "zookeeperRegistry(options)",
    file: "packages/registry/src/zookeeper/index.ts",
    name: "ZookeeperRegistryOptions",
  },
  {
    heading: "ZooKeeper, for zookeeperRegistry and dubboRegistry",
    file: "packages/registry/src/zookeeper/open-client.ts",
    name: "ZooKeeperServerOptions",
  },
  { heading: "consulRegistry(options)", file: "packages/registry/src/consul/index.ts", name: "ConsulRegistryOptions" },
  { heading: "nacosRegistry(options)", file: "packages/registry/src/nacos/index.ts", name: "NacosRegistryOptions" },
  {
    heading: "Nacos, for nacosRegistry and dubboNacosRegistry",
    file: "packages/registry/src/nacos/open-client.ts",
    name: "NacosServerOptions",
  },
  {
    heading: "Shared by the registries with a server",
    file: "packages/registry/src/remote/options.ts",
    name: "RemoteRegistryOptions",
  },
  { heading: "Registry TLS", file: "packages/registry/src/remote/tls.ts", name: "RegistryTlsOptions" },
  { heading: "Balancer policies", file: "packages/balancer/src/selection/policy-balancer.ts", name: "BalancerOptions" },
  { heading: "Balancer pool", file: "packages/balancer/src/pool/pool.ts", name: "PoolOptions" },
  { heading: "Balancer latency estimate", file: "packages/balancer/src/pool/latency.ts", name: "LatencyOptions" },
];

/** Types of the options that the introduction explains once, instead of a row in each table. */
const typesForTests = new Set(["`Clock`", "`Random`"]);

/** A first sentence that says only whose options these are, as the heading does. */
const repeatsHeading =
  /^(?:Options of (?:`|a method)|Options shared|(?:The|Connection and) (?:\w+ )?options).*?\.(?: |$)/;

/** Nested options whose summary only repeats the row of the option that takes them. */
const describedByParent = new Set([
  "ConnectionOptions",
  "BackoffOptions",
  "RetryBudgetOptions",
  "HedgeOptions",
  "ConcurrencyOptions",
  "BreakerOptions",
  "EmptyProtectionOptions",
  "GossipTiming",
]);

const introduction = `# Options

\`npm run options\` generates this page from the doc comments. Names that end in \`Ms\` are milliseconds, and in \`Bytes\` bytes.
For [tests](testing.md), clients, servers, \`tcp\` and network registries also take a \`clock\`, and most a \`random\` number generator. With gossip
\`keys\`, that generator must be cryptographically secure.`;

/** The text of `docs/options.md`. */
export function optionsPage(): string {
  const parts = sources.map((source) => {
    const code = readFileSync(join(root, source.file), "utf8");
    const { summary, rows } = readOptions(code, source.name);
    const table = [...(source.base === undefined ? [] : readOptions(code, source.base).rows), ...rows]
      .filter(({ type }) => !typesForTests.has(type))
      .filter(({ name }) => source.only?.includes(name) ?? true)
      .map((row) => (source.defaults === undefined ? row : withDefault(row, code, source.defaults)))
      .map(({ name, type, text }) => `| \`${name}\` | ${type} | ${withoutUnit(name, text)} |`);
    const head = `## ${source.heading.replace(/^[\w.]+\(.*\)$/, "`$&`")}\n\n\`${source.name}\`.`;
    const lead = describedByParent.has(source.name) ? "" : ` ${summary.replace(repeatsHeading, "")}`.trimEnd();
    const rest = source.only === undefined ? "" : " The type documents further fields, which rarely need a change.";
    return `${head}${lead}${rest}\n\n| option | type | description |\n|---|---|---|\n${table.join("\n")}\n`;
  });
  return `${introduction}\n\n${parts.join("\n")}`;
}

/** Appends the option's default, which must be a number literal in the object `constant`. */
function withDefault(row: OptionRow, source: string, constant: string): OptionRow {
  const value = new RegExp(`const ${constant}\\b[^}]*\\b${row.name}: ([\\d_]+),`).exec(source)?.[1];
  if (value === undefined) throw new Error(`No number for ${row.name} in ${constant}`);
  return { ...row, text: `${row.text} Default ${value.replaceAll("_", ",")}.` };
}

/** Removes a unit that the option's name already states. Tooltips keep it. */
function withoutUnit(name: string, text: string): string {
  return /(?:Ms|Bytes)$/.test(name) ? text.replace(/, in (?:milliseconds|ms|bytes)(?=[.;,])/, "") : text;
}

/** The members of the interface `name` with their comments, and the comment above it. Expects the layout of our formatter. */
export function readOptions(source: string, name: string): { summary: string; rows: OptionRow[] } {
  const at = new RegExp(
    `(?<doc>/\\*\\*(?:(?!\\*/)[\\s\\S])*\\*/\\n)?export interface ${name}\\b[^\\n]*\\{\\n(?<body>[\\s\\S]*?)\\n\\}`,
  );
  const { doc = "", body } = at.exec(source)?.groups ?? {};
  if (body === undefined) throw new Error(`No interface ${name} in this source`);
  const member =
    /(?<doc>^ {2}\/\*\*(?:(?!\*\/)[\s\S])*\*\/\n)?^ {2}(?:readonly )?(?<name>\w+)\??:\s+(?<type>[\s\S]*?);$(?!\n {3})/gm;
  const members = [...body.matchAll(member)].filter(([text]) => !text.includes("@internal"));
  const rows = members.map(({ groups = {} }) => ({
    name: groups["name"] ?? "",
    type: typeText(groups["type"] ?? ""),
    text: prose(groups["doc"] ?? ""),
  }));
  return { summary: prose(doc), rows };
}

function typeText(type: string): string {
  const flat = type
    .replaceAll(/\s+/g, " ")
    .replaceAll(/(?<=^|: )\| /g, "")
    .replace(/ \| undefined$/, "");
  return `\`${flat.replace(/^\((.*)\)$/, "$1").replaceAll("|", "\\|")}\``;
}

/** A doc comment as one line of Markdown, without its tags. */
function prose(comment: string): string {
  return comment
    .replaceAll(/^\s*\/\*\*|\s*\*\/\s*$|^\s*\* ?/gm, "")
    .replace(/^@[\s\S]*/m, "")
    .replaceAll(/\{@link (\w+(?:\.\w+)?)\}/g, "`$1`")
    .replaceAll(/\s+/g, " ")
    .replaceAll("|", "\\|")
    .trim();
}
