import { parseArgs } from "node:util";

/** What `pipit help` prints. */
export const usage = `Usage: pipit COMMAND [options]

  call ADDRESS METHOD [JSON …]   makes a call and prints each reply as a line of JSON. METHOD is
                                 SERVICE/NAME; "-" takes messages from standard input
  template ADDRESS METHOD        prints a request of the method as JSON, to fill in
  describe ADDRESS [SERVICE]     prints what a server serves, as a contract in TypeScript
  health ADDRESS [SERVICE]       prints whether a server takes calls; fails when it drains
  stats ADDRESS                  prints a server's connections, running calls and counts of calls
  members SEED                   prints the members of a gossip cluster; SEED is one's gossip address
  instances SEED [SERVICE]       prints the instances of a service, or of all services
  import FILE                    prints the services of a .proto or .thrift as contracts in TypeScript
  import ADDRESS [SERVICE]       the same for a server that speaks gRPC, if it has reflection
  export CONTRACT FILE           writes contracts into such a file, or makes one; numbers never change
  check CONTRACT FILE            fails if contracts do not fit such a file

ADDRESS is HOST:PORT or unix:PATH. gossip:SEED finds the servers of the service or method that is named.

Options
  --contract FILE       the contract, for servers without \`reflection: true\`; also in place of ADDRESS for
                        describe and template
  --idl FILE            the .proto of a server that speaks gRPC, or the .thrift of one that speaks Thrift, in
                        the same places
  --thrift STYLE        how the latter speaks, if not framed and binary: compact, buffered, multiplexed, or
                        several with commas
  --metadata NAME=VALUE sent with the call; may be repeated
  --timeout-ms N        longest time of a call (default 10000, for streams none)
  --watch               for health: goes on, and prints each change
  --verbose             prints metadata, trailers and the record of the call, as JSON on standard error
  --tls                 TLS with the authorities that Node trusts
  --ca FILE             the authorities to trust instead; this and the next three mean TLS, too
  --cert FILE, --key FILE   this client's certificate, where the server asks for one
  --server-name NAME    the name that the server's certificate must be for
  --optional            for import: fields may be left out when they are sent, as in Protobuf
  --against REF         for check: also fails if the file breaks clients of its version in git at REF
  --cluster NAME        the gossip cluster's name (default pipit). Its key is taken from GOSSIP_KEY, in base64
  --host IP             address to bind for gossip (default 127.0.0.1: only members on this machine)
  --version             prints the version of this command

Fails with 1 when a call does, and with 2 for a wrong command line.`;

/** Thrown for a command line that is wrong or does not fit what the server offers. The message says why. */
export class UsageError extends Error {}

/** Makes something of arguments. @throws UsageError if they are malformed, such as an address without a port */
export function ofArguments<T>(make: () => T): T {
  try {
    return make();
  } catch (error) {
    throw new UsageError((error as Error).message, { cause: error });
  }
}

/** Options that several commands share. */
export interface CommandOptions {
  readonly contract: string | undefined;
  /** The `.proto` of a server that speaks gRPC, or the `.thrift` of one that speaks Thrift. */
  readonly idl: string | undefined;
  /** How a server speaks Thrift. */
  readonly thrift: string | undefined;
  readonly metadata: Readonly<Record<string, string>>;
  readonly timeoutMs: number | undefined;
  readonly verbose: boolean;
  /** Whether to go on checking the health. */
  readonly watch: boolean;
  /** The files for TLS; undefined without it. */
  readonly tls: TlsFiles | undefined;
  readonly cluster: string | undefined;
  readonly host: string | undefined;
  /** Whether imported fields may be left out when they are sent. */
  readonly optional: boolean;
  /** The version in git whose clients must go on working. */
  readonly against: string | undefined;
}

/** File names of a client's certificates, and the server's name. */
export interface TlsFiles {
  readonly ca: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
  readonly serverName: string | undefined;
}

/** A command with its arguments. */
export type Command =
  | { readonly type: "help" }
  | { readonly type: "version" }
  | { readonly type: "call"; readonly address: string; readonly method: string; readonly messages: readonly string[] }
  | { readonly type: "template"; readonly address: string | undefined; readonly method: string }
  | { readonly type: "stats"; readonly address: string; readonly service: string | undefined }
  | { readonly type: "describe"; readonly address: string | undefined; readonly service: string | undefined }
  | { readonly type: "health"; readonly address: string; readonly service: string | undefined }
  | { readonly type: "members"; readonly seed: string }
  | { readonly type: "instances"; readonly seed: string; readonly service: string | undefined }
  /** `file` may be the address of a server. */
  | { readonly type: "import"; readonly file: string; readonly service: string | undefined }
  | { readonly type: "export" | "check"; readonly contract: string; readonly file: string };

/** @throws UsageError for an unknown command, argument or option, or a missing one */
export function readCommandLine(args: readonly string[]): { command: Command; options: CommandOptions } {
  const { values, positionals } = parse(args);
  const tls = { ca: values.ca, cert: values.cert, key: values.key, serverName: values["server-name"] };
  const options: CommandOptions = {
    contract: values.contract,
    idl: values.idl,
    thrift: values.thrift,
    metadata: Object.fromEntries((values.metadata ?? []).map(readPair)),
    timeoutMs: values["timeout-ms"] === undefined ? undefined : readTimeout(values["timeout-ms"]),
    verbose: values.verbose === true,
    watch: values.watch === true,
    tls: values.tls === true || Object.values(tls).some((file) => file !== undefined) ? tls : undefined,
    cluster: values.cluster,
    host: values.host,
    optional: values.optional === true,
    against: values.against,
  };
  if (values.help === true) return { command: { type: "help" }, options };
  if (values.version === true) return { command: { type: "version" }, options };
  return { command: readCommand(positionals, options), options };
}

/** Whether this is no file: `HOST:PORT` or `unix:PATH`. */
export function isAddress(text: string): boolean {
  return /:\d+$|^unix:/.test(text);
}

type Parsed = ReturnType<typeof parse>;

function parse(args: readonly string[]) {
  const text = { type: "string" } as const;
  const flag = { type: "boolean" } as const;
  try {
    return parseArgs({
      args: [...args],
      allowPositionals: true,
      options: {
        help: { ...flag, short: "h" },
        version: flag,
        contract: text,
        idl: text,
        thrift: text,
        metadata: { ...text, multiple: true },
        "timeout-ms": text,
        verbose: flag,
        watch: flag,
        tls: flag,
        ca: text,
        cert: text,
        key: text,
        "server-name": text,
        cluster: text,
        host: text,
        optional: flag,
        against: text,
      },
    });
  } catch (error) {
    // The first sentence names the option; the rest is about arguments that begin with a dash.
    throw new UsageError((error as Error).message.split(". ")[0]);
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
    if (rest.length > 0) throw new UsageError(`${name} takes no argument "${rest[0]}"`);
    return command;
  };
  // With a file there is no server to ask; an address beside it, as `call` takes one, does no harm.
  const addressUnlessFile = (): string | undefined => {
    if (!hasFile) return nextArgument("an address, or --contract FILE");
    if (isAddress(rest[0] ?? "")) rest.shift();
    return undefined;
  };
  switch (name) {
    case undefined:
    case "help":
      return { type: "help" };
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
    case "describe": {
      const address = addressUnlessFile();
      return noMoreArguments({ type: name, address, service: rest.shift() });
    }
    case "stats": {
      const address = nextArgument("an address");
      return noMoreArguments({
        type: name,
        address,
        service: address.startsWith("gossip:") ? rest.shift() : undefined,
      });
    }
    case "health":
      return noMoreArguments({ type: name, address: nextArgument("an address"), service: rest.shift() });
    case "members":
      return noMoreArguments({ type: name, seed: nextArgument("the gossip address of a member") });
    case "instances":
      return noMoreArguments({
        type: name,
        seed: nextArgument("the gossip address of a member"),
        service: rest.shift(),
      });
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
        contract: nextArgument("a file with contracts, and a .proto or .thrift file"),
        file: nextArgument("a .proto or .thrift file after the one with contracts"),
      });
    default:
      throw new UsageError(`There is no command "${name}"`);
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
