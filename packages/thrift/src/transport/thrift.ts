import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { Transport } from "@pipit/core";
import { checkOptions, describeValue, type OptionNames } from "@pipit/core/internal";
import { tcpStreams, type TlsOptions } from "@pipit/transport-tcp";
import type { Thrift } from "../idl/model.ts";
import { readThrift } from "../idl/read-thrift.ts";
import { createThriftTransport } from "./create-thrift-transport.ts";
import { IdlFormats } from "./idl-formats.ts";

/** A `.thrift`: the path or URL of a file, or what `parseThrift` has made of one. */
export type ThriftSource = string | URL | Thrift;

/** Options of {@link thrift}. */
export interface ThriftOptions {
  /** The `.thrift` files of the services. What they include is found beside them or in a folder above. */
  readonly idl: ThriftSource | readonly ThriftSource[];
  /** Client: how values are written. Servers take both. Default `binary`. */
  readonly protocol?: "binary" | "compact" | undefined;
  /** Client: sends the length of each message before it, as `TFramedTransport` does. Servers take both. Default true. */
  readonly framed?: boolean | undefined;
  /** Client: names the service in each call, for servers with `TMultiplexedProcessor`. Pipit's servers take both. Default false. */
  readonly multiplexed?: boolean | undefined;
  /** Uses TLS with these options. `true` is TLS with all defaults, for clients of servers whose certificate Node trusts. Default: no TLS. */
  readonly tls?: Omit<TlsOptions, "alpn"> | true | undefined;
}

const optionNames: OptionNames<ThriftOptions> = { idl: 1, protocol: 1, framed: 1, multiplexed: 1, tls: 1 };

/**
 * A transport that speaks Apache Thrift, with structs as the `.thrift` files describe them. Contracts stay as they are: their names and types
 * are matched with those of the `.thrift`.
 *
 * @example
 * const client = createClient({ target: "127.0.0.1:9090", transport: thrift({ idl: "shop.thrift" }) });
 * @throws Error if a file does not exist, SyntaxError with line and column for one that is no `.thrift`
 */
export function thrift(options: ThriftOptions): Transport {
  checkOptions("thrift", options, optionNames);
  const { idl, protocol = "binary", framed = true, multiplexed = false, tls } = options;
  if (protocol !== "binary" && protocol !== "compact") {
    throw new TypeError(`thrift({ protocol }): expected binary or compact, got ${describeValue(protocol)}`);
  }
  for (const [name, value] of Object.entries({ framed, multiplexed })) {
    if (typeof value !== "boolean") {
      throw new TypeError(`thrift({ ${name} }): expected true or false, got ${describeValue(value)}`);
    }
  }
  const sources = Array.isArray(idl) ? (idl as readonly ThriftSource[]) : [idl as ThriftSource];
  if (sources.length === 0) throw new TypeError("thrift({ idl }): expected at least one .thrift");
  const streams = tcpStreams(tls === undefined ? {} : { tls: tls === true ? {} : tls });
  return createThriftTransport(streams, new IdlFormats(sources.map(load), multiplexed), { protocol, framed });
}

function load(source: ThriftSource): Thrift {
  if (typeof source === "string") return readThrift(source, readIfThere);
  if (source instanceof URL) return readThrift(fileURLToPath(source), readIfThere);
  if (typeof source === "object" && source !== null && "files" in source) return source;
  throw new TypeError(`thrift({ idl }): expected a path, a URL or a parsed .thrift, got ${describeValue(source)}`);
}

function readIfThere(path: string): Uint8Array | undefined {
  try {
    return readFileSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}
