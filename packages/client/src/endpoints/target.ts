import type { InstanceView, Registry } from "@pipit/core";
import { describeValue, formatAddress, syncResult } from "@pipit/core/internal";
import type { ResolvedEndpoint } from "./route.ts";

/** The servers that a client calls: an address, a list of addresses, or a registry that resolves service names. */
export type Target = string | readonly string[] | RegistryTarget;

interface RegistryTarget {
  readonly registry: Registry;
  /**
   * Restricts the client to the instances for which it returns true, for example by `version` or `metadata`. Called
   * when the instances change. If it throws, the instance is left out. Default: all instances.
   */
  readonly filter?: ((instance: InstanceView) => boolean) | undefined;
}

/** A client's validated `target` option: a list of addresses, or a service registry. */
export type ParsedTarget =
  | {
      readonly type: "addresses";
      readonly endpoints: readonly ResolvedEndpoint[];
      readonly text: string;
      readonly registry?: undefined;
    }
  | (RegistryTarget & { readonly type: "registry"; readonly text: string });

/** Matches a server address: `host:port`, `[v6]:port` or `unix:/path`. */
const addressPattern = /^(?:unix:.+|\[[0-9a-fA-F:.%]+\]:\d{1,5}|[^\s:[\]/]+:\d{1,5})$/;

const needsHttp = "only transports that run on HTTP support this";

const urlWithoutHttp =
  'expected "host:port", not a URL, because the transport does not run on HTTP. Remove the scheme and the path, ' +
  "or pass the server's transport, such as transport: http() from pipit/http or grpc() from pipit/grpc";

/** The client options that say which servers to call. */
interface TargetOptions {
  readonly target: Target;
  readonly serverName?: ((instance: InstanceView) => string | undefined) | undefined;
  readonly authority?: string | undefined;
}

/**
 * Validates and normalizes a client's `target` option.
 *
 * @param isHttp whether the client's protocol runs on HTTP
 * @param toHttpUrl translates the targets that only the client's transport knows
 * @throws TypeError for a malformed target or authority
 */
export function parseTarget(
  { target, serverName, authority }: TargetOptions,
  isHttp: boolean,
  toHttpUrl?: (target: string) => string,
): ParsedTarget {
  if (authority !== undefined && !(isHttp && typeof authority === "string" && /^[^\s/@]+$/.test(authority))) {
    throw new TypeError(`createClient({ authority }): ${isHttp ? 'expected "host" or "host:port"' : needsHttp}`);
  }
  if (typeof target === "string" || Array.isArray(target)) {
    const texts = [...new Set([target as string | readonly string[]].flat())];
    if (texts.length === 0) throw new TypeError("Client target: expected at least one address, got an empty list");
    const endpoints = texts.map((text) => withName(parseEndpoint(text, isHttp, toHttpUrl), serverName));
    return { type: "addresses", endpoints, text: texts.join(",") };
  }
  const { registry, filter } = (target ?? {}) as Partial<RegistryTarget>;
  if (typeof registry?.watch !== "function") {
    throw new TypeError(`Client target: expected "host:port", a list of them, or { registry }, got ${typeof target}`);
  }
  if (filter !== undefined && typeof filter !== "function") {
    throw new TypeError(`Option target.filter: expected a function, got ${describeValue(filter)}`);
  }
  return { type: "registry", registry, filter, text: "registry" };
}

/**
 * `host:port`, with brackets around an IPv6 host. A `host` that is a whole address (`unix:/path`) is returned as it is.
 */
export function addressOf(host: string, port: number): string {
  return host.startsWith("unix:") ? host : formatAddress(host, port);
}

/** Parses an address, a URL, or a gRPC name such as `dns:///host:port`, whose port defaults to 443. */
function parseEndpoint(id: string, isHttp: boolean, toHttpUrl?: (target: string) => string): ResolvedEndpoint {
  const url = typeof id === "string" ? (toHttpUrl?.(id) ?? id) : "";
  if (!/^https?:\/\//i.test(url)) {
    const name = /^dns:(?:\/\/\/|(?!\d+$))(.+)/.exec(id)?.[1];
    const address = name === undefined ? id : name.replace(/(?<!:\d+)$/, ":443");
    const port = Number(/:(\d+)$/.exec(address)?.[1] ?? 0);
    if (typeof address === "string" && addressPattern.test(address) && port <= 65_535) return { id, address };
    throw malformed(id, 'expected "host:port", "[v6]:port" or "unix:/path", such as "127.0.0.1:50051"');
  }
  if (!isHttp && toHttpUrl === undefined) throw malformed(id, urlWithoutHttp);
  if (/[@?#]/.test(url) || !URL.canParse(url)) throw malformed(id, 'expected a URL such as "https://host:port/prefix"');
  const { protocol, hostname, port, pathname, href } = new URL(url);
  // Over HTTP the path is a prefix. A WebSocket opens the path itself, and proxies tell `/rpc/` from `/rpc`.
  const slash = isHttp || pathname === "/" ? "" : "/";
  return { id, address: `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`, url: href.replace(/\/+$/, slash) };
}

/** Applies the option `serverName` to an address, which it sees as an instance with default values. */
function withName(endpoint: ResolvedEndpoint, serverName: TargetOptions["serverName"]): ResolvedEndpoint {
  if (serverName === undefined) return endpoint;
  const { id, address } = endpoint;
  const [, host = address, port = 0] = /^(?!unix:)\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  const defaults = { generation: 0, service: "", weight: 1, zone: "", version: "", metadata: {}, state: "up" } as const;
  const name = serverName({ ...defaults, id, host, port: Number(port) });
  return { ...endpoint, serverName: syncResult("Option serverName", name) };
}

function malformed(target: string, problem: string): TypeError {
  // A URL may contain a password, or a token in its query.
  const shown = JSON.stringify(target)
    ?.replace(/^("(?:[^@]*?\/\/)?).*@/, "$1…@")
    .replace(/\?.*"/, '?…"');
  return new TypeError(`Client target ${shown}: ${problem}`);
}
