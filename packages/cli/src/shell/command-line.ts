import { parseArgs } from "node:util";
import { checkedTag } from "@pipit/core/internal";
import { isRegistry, type RegistryOptions } from "./registries.ts";
import { UsageError, withUsageErrors } from "../support/usage-error.ts";

/** The output of `pipit help`. */
export const usage = `Usage: pipit COMMAND [options]

  call ADDRESS METHOD [JSON …]   call METHOD (SERVICE/NAME) and print each response as a line of JSON;
                                 "-" reads the messages from standard input
  template ADDRESS METHOD        print a JSON request template for the method
  describe ADDRESS [SERVICE]     print the server's services as TypeScript contracts
  openapi ADDRESS [SERVICE]      print the server's services as an OpenAPI 3.1 document
  health ADDRESS [SERVICE]       print the server's health status; fails unless it is serving
  stats ADDRESS                  print the server's connections, active calls and call counts
  stats REGISTRY SERVICE         print them for each instance of the service
  status REGISTRY [SERVICE]      print each instance's state, calls, latency, callees and ejected peers
  status ADDRESS [SERVICE]       print them for one server, without a registry
  offline ADDRESS [SERVICE]      take a server, or one of its services, out of rotation
  online ADDRESS [SERVICE]       put it back; like status, these use the admin service and PIPIT_ADMIN_TOKEN
  members SEED                   list the members of a gossip cluster; SEED is a member's gossip address
  instances REGISTRY [SERVICE]   list the instances of a service, or of all services
  generate FILE …                generate a TypeScript module from .proto or .thrift files, a folder, or a descriptor set
  generate JAR … INTERFACE …     generate the module from Java interfaces in jars or class folders, for Dubbo
  generate ADDRESS [SERVICE …]   generate the module from a gRPC server, using server reflection
  import FILE                    print the services of a .proto or .thrift file as TypeScript contracts
  import ADDRESS [SERVICE]       print the services of a gRPC server as contracts, using server reflection
  export CONTRACT FILE           create or update a .proto or .thrift file; field numbers never change
  check CONTRACT FILE            fail if the contracts are incompatible with a .proto or .thrift file
  export CONTRACT FILE.json      write a snapshot of the contracts
  check CONTRACT FILE.json       fail if the snapshot is stale, or with --against, if old Pipit clients break
  help check                     explain the output of check, and list what it cannot judge

ADDRESS is HOST:PORT, unix:PATH, or a REGISTRY, to discover the servers of the named service or method. Put
pipit://, grpc://, thrift://, dubbo:// or tri:// in front to choose the protocol; the last two take ?version=V&group=G.
ADDRESS may also be the http:// or https:// URL of an http() server or a mounted handler, with its path prefix.
HTTP hides reflection, so pass --contract FILE, unless the server has http({ services: [Reflection, …] }).

Messages are JSON, also for Zod, Valibot and ArkType: dates are RFC 3339, bigints are strings, and bytes are base64.

REGISTRY is one of these, with commas between several addresses:
  gossip:HOST:PORT      a member's gossip address; the cluster's key is GOSSIP_KEY, in base64
  etcd:HOST:PORT        or etcd:https://HOST:PORT
  zookeeper:HOST:PORT
  consul:HOST:PORT      one agent; or consul:https://HOST:PORT
  nacos:HOST:PORT       the HTTP port
  kubernetes:NAME       a Kubernetes Service, as NAME[.NAMESPACE][:PORT]
Credentials are PIPIT_REGISTRY_USER, _PASSWORD and _TOKEN; the PEM texts _CA, _CERT and _KEY turn on TLS. Each of
these variables may instead be read from a file: GOSSIP_KEY_FILE=PATH.

Options; a command refuses those of other commands
  --contract FILE       contract module, for servers without \`reflection: true\`; replaces ADDRESS for
                        describe, openapi and template
  --idl FILE            a gRPC, Thrift or Dubbo server's .proto, .thrift or .jar file; used like --contract
  --protojson           for call over gRPC: print canonical ProtoJSON, as grpcurl does; requests may always use it
  --file FIELD=PATH     for call: send a file in a field, such as photo or pages.0; may be repeated. Add
                        ;type=MEDIA_TYPE to set its type. FIELD is empty if the request is the file
  --thrift STYLE        comma-separated Thrift options: compact, buffered, multiplexed (default binary, framed)
  --metadata NAME=VALUE request metadata; may be repeated, and the last value of a name wins
  --tag TAG             routing tag of the call; with a REGISTRY, prefers instances with this tag
  --timeout-ms N        call timeout (default 10000; 3000 for status; none for streams)
  --watch               for health: keep polling, and print each change
  --json                for status: print each row as a line of JSON
  --allow-plaintext     send PIPIT_ADMIN_TOKEN and a registry's credentials to other machines without TLS, and
                        gossip with other machines without GOSSIP_KEY
  --verbose             for call: print response metadata, trailers and the call record as JSON on standard error
  --tls                 use TLS with Node's default CA certificates; implied by --ca, --cert, --key, --server-name
  --ca FILE             CA certificates to trust instead of the defaults
  --cert FILE           client certificate, for mutual TLS
  --key FILE            private key of the client certificate
  --server-name NAME    host name to verify the server's certificate against
  --out FILE            for generate: the module to write (default: standard output)
  --check               for generate: write nothing, and fail if the --out file is out of date
  -I, --include DIR     folder in which to search for imported IDL files; may be repeated
  --int64 TYPE          for generate and import: bigint, number or string (default for generate: bigint)
  --no-defaults         for generate: an absent field stays absent, although the file declares a default
  --optional            for import: let senders omit fields, as in Protobuf
  --against REF         for check: also fail on changes since the git revision REF that break calls or may lose a value
  --accept NAME         for export: accept a change that fails the check; may be repeated. NAME is a method
                        (SERVICE/NAME) of a snapshot, or a name that the failed check prints
  --service-prefix      for export to a .proto: start new unnamed requests and responses with their service's name
  --cluster NAME        gossip cluster name (default pipit)
  --host IP             address to bind for gossip (default 127.0.0.1, which reaches only local members)
  --prefix PATH         key prefix in etcd (default pipit/), root node in ZooKeeper (default /pipit), or
                        NAMESPACE[/GROUP] in Nacos (default public/DEFAULT_GROUP)
  --login-url URL       for Nacos: where to log in, if TLS covers only its gRPC port
  --api-server URL      Kubernetes API server, outside a pod; for example that of "kubectl proxy"
  --service-label KEY   for Kubernetes: NAME is a value of this label of Services, as with the option serviceLabel
  --version             print the version

Exit code: 0 on success, 1 if a call or check fails, 2 for an invalid command line.`;

export { UsageError, withUsageErrors };

const int64Types = ["bigint", "number", "string"] as const;

const text = { type: "string" } as const;
const flag = { type: "boolean" } as const;

/** All options, in the form of `parseArgs`. A command takes only those that {@link optionsOfCommands} lists for it. */
const optionTypes = {
  help: { ...flag, short: "h" },
  version: flag,
  contract: text,
  idl: text,
  thrift: text,
  metadata: { ...text, multiple: true },
  tag: text,
  "timeout-ms": text,
  verbose: flag,
  protojson: flag,
  file: { ...text, multiple: true },
  watch: flag,
  json: flag,
  "allow-plaintext": flag,
  tls: flag,
  ca: text,
  cert: text,
  key: text,
  "server-name": text,
  cluster: text,
  host: text,
  prefix: text,
  "login-url": text,
  "api-server": text,
  "service-label": text,
  optional: flag,
  against: text,
  accept: { ...text, multiple: true },
  "service-prefix": flag,
  out: text,
  check: flag,
  include: { ...text, short: "I", multiple: true },
  int64: text,
  "no-defaults": flag,
} as const;

type OptionName = keyof typeof optionTypes;

/** How to reach a server or registry. Each command that connects takes all of them, so that a script can share them. */
const connectionOptions: readonly OptionName[] = [
  ...(["contract", "idl", "include", "thrift", "metadata", "tag", "timeout-ms", "allow-plaintext"] as const),
  ...(["tls", "ca", "cert", "key", "server-name"] as const),
  ...(["cluster", "host", "prefix", "login-url", "api-server", "service-label"] as const),
];

const optionsOfCommands: Readonly<Record<Exclude<Command["type"], "help" | "version">, readonly OptionName[]>> = {
  call: [...connectionOptions, "protojson", "verbose", "file"],
  template: connectionOptions,
  describe: connectionOptions,
  openapi: connectionOptions,
  health: [...connectionOptions, "watch"],
  stats: connectionOptions,
  status: [...connectionOptions, "json"],
  offline: connectionOptions,
  online: connectionOptions,
  members: connectionOptions,
  instances: connectionOptions,
  generate: [...connectionOptions, "out", "check", "int64", "no-defaults"],
  import: [...connectionOptions, "int64", "optional"],
  export: ["include", "accept", "service-prefix"],
  check: ["include", "against"],
};

/** Options that several commands share. */
export interface CommandOptions extends RegistryOptions {
  readonly contract: string | undefined;
  /** The `.proto` file of a gRPC server, or the `.thrift` file of a Thrift server. */
  readonly idl: string | undefined;
  /** Comma-separated options for the Thrift protocol and transport, such as `compact,buffered`. */
  readonly thrift: string | undefined;
  readonly metadata: Readonly<Record<string, string>>;
  readonly tag: string | undefined;
  readonly timeoutMs: number | undefined;
  readonly verbose: boolean;
  /** Whether `call` prints responses as ProtoJSON, and takes requests in no other form. */
  readonly protojson: boolean;
  /** The files that `call` sends, each as `FIELD=PATH`. */
  readonly files: readonly string[];
  /** Whether `health` keeps polling. */
  readonly watch: boolean;
  /** Whether `status` prints JSON instead of a table. */
  readonly json: boolean;
  /** The TLS settings; undefined for a plaintext connection. */
  readonly tls: TlsFiles | undefined;
  /** The `--optional` flag: `pipit import` generates contracts in which senders may omit zero-valued fields. */
  readonly optional: boolean;
  /** The git revision against which `check` looks for breaking changes. */
  readonly against: string | undefined;
  /** The methods, or the declarations of an IDL file, whose breaking changes `export` records as deliberate. */
  readonly accept: readonly string[];
  /** Whether `export` starts the names of new unnamed requests and responses with their service's name. */
  readonly servicePrefix: boolean;
  /** The file that `generate` writes, or with `check` compares. */
  readonly out: string | undefined;
  readonly check: boolean;
  /** The folders of `-I`. */
  readonly includePaths: readonly string[];
  readonly int64: (typeof int64Types)[number] | undefined;
  /** Whether `generate` applies the defaults that Protobuf fields declare. */
  readonly defaults: boolean;
}

/** The paths of the client's PEM files, and the name to verify the server's certificate against. */
export interface TlsFiles {
  readonly ca: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
  readonly serverName: string | undefined;
}

/** A command with its arguments. */
export type Command =
  /** `topic` is the command that the user asked about. */
  | { readonly type: "help"; readonly topic: string | undefined }
  | { readonly type: "version" }
  | { readonly type: "call"; readonly address: string; readonly method: string; readonly messages: readonly string[] }
  | { readonly type: "template"; readonly address: string | undefined; readonly method: string }
  | {
      readonly type: "describe" | "openapi";
      readonly address: string | undefined;
      readonly service: string | undefined;
    }
  | {
      readonly type: "health" | "stats" | "offline" | "online";
      readonly address: string;
      readonly service: string | undefined;
    }
  | { readonly type: "members"; readonly seed: string }
  | { readonly type: "instances" | "status"; readonly registry: string; readonly service: string | undefined }
  /** The `pipit import` command. `file` is a `.proto` or `.thrift` file, or the address of a gRPC server. */
  | { readonly type: "import"; readonly file: string; readonly service: string | undefined }
  /** The `pipit generate` command. The first input is a file, or the address of a gRPC server. */
  | { readonly type: "generate"; readonly inputs: readonly [string, ...string[]] }
  | { readonly type: "export" | "check"; readonly contract: string; readonly file: string };

/** Parses the arguments. @throws UsageError for an unknown or missing command, argument or option */
export function readCommandLine(args: readonly string[]): { command: Command; options: CommandOptions } {
  const { values, positionals } = parse(args);
  const tls = { ca: values.ca, cert: values.cert, key: values.key, serverName: values["server-name"] };
  const options: CommandOptions = {
    contract: values.contract,
    idl: values.idl,
    thrift: values.thrift,
    metadata: Object.fromEntries((values.metadata ?? []).map(readPair)),
    tag: withUsageErrors(() => checkedTag("--tag", values.tag)),
    timeoutMs: values["timeout-ms"] === undefined ? undefined : readTimeout(values["timeout-ms"]),
    verbose: values.verbose === true,
    protojson: values.protojson === true,
    files: values.file ?? [],
    watch: values.watch === true,
    json: values.json === true,
    allowPlaintext: values["allow-plaintext"] === true,
    tls: values.tls === true || Object.values(tls).some((file) => file !== undefined) ? tls : undefined,
    cluster: values.cluster,
    host: values.host,
    prefix: values.prefix,
    loginUrl: values["login-url"],
    apiServer: values["api-server"],
    serviceLabel: values["service-label"],
    optional: values.optional === true,
    against: values.against,
    accept: values.accept ?? [],
    servicePrefix: values["service-prefix"] === true,
    out: values.out,
    check: values.check === true,
    includePaths: values.include ?? [],
    int64: int64Types.find((type) => type === values.int64),
    defaults: values["no-defaults"] !== true,
  };
  if (options.int64 !== values.int64)
    throw new UsageError(`--int64 takes ${int64Types.join(", ")}, got "${values.int64}"`);
  if (values.help === true) return { command: { type: "help", topic: positionals[0] }, options };
  if (values.version === true) return { command: { type: "version" }, options };
  const command = readCommand(positionals, options);
  assertOwnOptions(command, values);
  if (options.check && options.out === undefined) throw new UsageError("--check needs --out FILE, the module to check");
  if (options.servicePrefix && !(command.type === "export" && command.file.toLowerCase().endsWith(".proto"))) {
    throw new UsageError('--service-prefix is an option of "pipit export CONTRACT FILE.proto"');
  }
  return { command, options };
}

/** Whether the file of `export` or `check` is a snapshot rather than an IDL file. */
export function isSnapshot(path: string): boolean {
  return path.toLowerCase().endsWith(".json");
}

/** Whether an argument is an address (`HOST:PORT`, `unix:PATH` or a registry) rather than a file. */
export function isAddress(text: string): boolean {
  return /:\d+$|^unix:|^[a-z]+:\/\//.test(text) || isRegistry(text);
}

type Parsed = ReturnType<typeof parse>;

function parse(args: readonly string[]) {
  try {
    return parseArgs({ args: [...args], allowPositionals: true, options: optionTypes });
  } catch (error) {
    // The first sentence names the option. The rest is irrelevant advice on arguments that start with a dash.
    throw new UsageError((error as Error).message.split(". ")[0]);
  }
}

/** Refuses the options of other commands, which this command would ignore. */
function assertOwnOptions({ type }: Command, given: Parsed["values"]): void {
  if (type === "help" || type === "version") return;
  for (const name of Object.keys(given) as OptionName[]) {
    if (optionsOfCommands[type].includes(name)) continue;
    const owners = Object.entries(optionsOfCommands).flatMap(([owner, names]) => (names.includes(name) ? owner : []));
    throw new UsageError(`--${name} is an option of ${owners.join(", ")}, but not of ${type}`);
  }
}

function readCommand([name, ...rest]: Parsed["positionals"], { contract, idl }: CommandOptions): Command {
  const hasFile = contract !== undefined || idl !== undefined;
  const nextArgument = (what: string): string => {
    const value = rest.shift();
    if (value === undefined) throw new UsageError(`${name} needs ${what}`);
    return value;
  };
  const noMoreArguments = <C extends Command>(command: C): C => {
    if (rest.length > 0) throw new UsageError(`Unexpected argument "${rest[0]}" for ${name}`);
    return command;
  };
  // A contract file replaces the server. An address is still accepted, for symmetry with `call`, and ignored.
  const addressUnlessFile = (): string | undefined => {
    if (!hasFile) return nextArgument("an address, or --contract FILE");
    if (isAddress(rest[0] ?? "")) rest.shift();
    return undefined;
  };
  switch (name) {
    case undefined:
    case "help":
      return { type: "help", topic: rest[0] };
    case "call":
      return {
        type: name,
        address: nextArgument("an address"),
        method: nextArgument("a method, SERVICE/NAME"),
        messages: rest,
      };
    case "template": {
      const address = addressUnlessFile();
      return noMoreArguments({ type: name, address, method: nextArgument("a method, SERVICE/NAME") });
    }
    case "describe":
    case "openapi": {
      const address = addressUnlessFile();
      return noMoreArguments({ type: name, address, service: rest.shift() });
    }
    case "stats":
    case "health":
    case "offline":
    case "online":
      return noMoreArguments({ type: name, address: nextArgument("an address"), service: rest.shift() });
    case "members":
      return noMoreArguments({ type: name, seed: nextArgument("the gossip address of a member") });
    case "instances":
    case "status":
      return noMoreArguments({
        type: name,
        registry: nextArgument("a registry, such as gossip:HOST:PORT"),
        service: rest.shift(),
      });
    case "generate":
      return { type: name, inputs: [nextArgument("an IDL file, or an address"), ...rest] };
    case "import":
      return noMoreArguments({
        type: name,
        file: nextArgument("a .proto or .thrift file, or an address"),
        service: rest.shift(),
      });
    case "export":
    case "check":
      return noMoreArguments({
        type: name,
        contract: nextArgument("a contract file and a .json, .proto or .thrift file"),
        file: nextArgument("a .json, .proto or .thrift file after the contract file"),
      });
    default:
      throw new UsageError(`Unknown command "${name}"`);
  }
}

function readPair(text: string): [string, string] {
  const at = text.indexOf("=");
  if (at < 1) throw new UsageError(`--metadata takes NAME=VALUE, got "${text}"`);
  return [text.slice(0, at), text.slice(at + 1)];
}

function readTimeout(text: string): number {
  const timeoutMs = Number(text);
  if (!(timeoutMs > 0)) throw new UsageError(`--timeout-ms takes a number of milliseconds, got "${text}"`);
  return timeoutMs;
}
