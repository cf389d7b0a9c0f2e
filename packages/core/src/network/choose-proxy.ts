// Decides whether a connection goes through an HTTP CONNECT proxy.
// Tested in:
// - packages/conformance/test/protocols/http-proxy.test.ts
// - packages/conformance/test/protocols/proxy-environment.long.test.ts
import { toBase64 } from "@pipit/codec/internal";
import { isLoopback } from "../support/ip-address.ts";
import type { ByteConnectOptions } from "../transport/byte-stream.ts";
import { certificateHost } from "./host-name.ts";
import { builtin } from "./node-modules.ts";

/** An HTTP CONNECT proxy. */
export interface HttpProxy {
  readonly host: string;
  readonly port: number;
  /** Whether the connection to the proxy itself has TLS. */
  readonly isSecure: boolean;
  /** The `Proxy-Authorization` header line, or the empty string. Keep it out of errors. */
  readonly authorization: string;
}

/**
 * The proxy that a client's option `proxy` selects for a server, or undefined to connect directly.
 *
 * @throws Error for a malformed proxy URL
 */
export function proxyFor(option: ByteConnectOptions["proxy"], host: string, port: number): HttpProxy | undefined {
  if (!option) return undefined;
  if (typeof option === "string") return parseProxy("option proxy", option);
  const env = option === true ? builtin("node:process").env : option;
  // Not `HTTP_PROXY`, which a request header can set in CGI programs (CVE-2016-5385).
  const name = ["grpc_proxy", "https_proxy", "HTTPS_PROXY", "http_proxy"].find((variable) => env[variable]);
  if (name === undefined || isExempt(env["no_grpc_proxy"] || env["no_proxy"] || env["NO_PROXY"], host, port)) return;
  return parseProxy(name, env[name] as string);
}

/**
 * The proxy that Node was told to use for HTTP, or undefined to connect directly. `NODE_USE_ENV_PROXY`,
 * `--use-env-proxy` and `http.setGlobalProxyFromEnv` all give their variables to Node's global agents.
 *
 * Loopback is exempt, as in Go and unlike in Node. A proxy would connect to its own machine, and would see the secrets
 * that need no TLS on loopback.
 *
 * @param dnsName the name that the client has resolved to `host`. `no_proxy` may list either of them.
 * @throws Error for a malformed proxy URL
 */
export function nodeProxyFor(
  host: string,
  port: number,
  hasTls: boolean,
  dnsName: string = host,
): HttpProxy | undefined {
  if (host === "localhost" || (isLoopback(host) && builtin("node:net").isIP(host) !== 0)) return undefined;
  // `setGlobalProxyFromEnv` replaces only the agent of a protocol that has a proxy.
  const env = builtin(hasTls ? "node:https" : "node:http").globalAgent?.options?.proxyEnv ?? {};
  const name = (hasTls ? ["https_proxy", "HTTPS_PROXY"] : ["http_proxy", "HTTP_PROXY"]).find(
    (variable) => env[variable],
  );
  const exempt = env["no_proxy"] || env["NO_PROXY"];
  if (name === undefined || isExempt(exempt, host, port) || isExempt(exempt, dnsName, port)) return undefined;
  return parseProxy(name, env[name] as string);
}

/** Like {@link nodeProxyFor}, for the server of an HTTP or HTTPS URL. */
export function nodeProxyForUrl(url: URL): HttpProxy | undefined {
  const { host, port, isSecure } = serverOf(url);
  return nodeProxyFor(host, port, isSecure);
}

/** The host and port of an HTTP or HTTPS URL, as a socket takes them. */
export function serverOf({ protocol, hostname, port }: URL): Omit<HttpProxy, "authorization"> {
  const isSecure = protocol === "https:";
  return { host: hostname.replace(/[[\]]/gu, ""), port: Number(port || (isSecure ? 443 : 80)), isSecure };
}

function isExempt(list: string | undefined, host: string, port: number): boolean {
  const entries = (list ?? "").toLowerCase().split(/[\s,]+/u);
  return entries.some((entry) => matches(entry, certificateHost(host), port));
}

/** Whether a `no_proxy` entry matches: `*`, an IP address or a range of them, or a domain with its subdomains. */
function matches(entry: string, host: string, port: number): boolean {
  const { BlockList, isIP } = builtin("node:net");
  const pattern = isIP(entry) ? entry : entry.replace(new RegExp(`:${port}$`, "u"), "").replace(/^\*?\.|[[\]]/gu, "");
  const family = isIP(host);
  if (pattern === "*") return true;
  if (family === 0) return pattern !== "" && `.${host}`.endsWith(`.${certificateHost(pattern)}`);
  const type = family === 4 ? "ipv4" : "ipv6";
  const [, first = "", bits, last = first] = /^([^/-]+)(?:\/(\d+)|-(.+))?$/u.exec(pattern) ?? [];
  if (isIP(first) !== family) return false;
  const range = new BlockList();
  try {
    if (bits === undefined) range.addRange(first, last, type);
    else range.addSubnet(first, Number(bits), type);
  } catch {
    // Other programs read the list too, so a malformed entry is skipped.
    return false;
  }
  return range.check(host, type);
}

function parseProxy(source: string, text: string): HttpProxy {
  const url = URL.parse(text.includes("://") ? text : `http://${text}`);
  // The error must not quote the text. An unescaped "/", "?" or "#" in a password would make the user the host.
  if (url === null || !/^https?:$/u.test(url.protocol) || `${url.pathname}${url.search}${url.hash}` !== "/") {
    throw new Error(`${source} must be a URL of the form http[s]://[user:password@]host[:port]`);
  }
  const credentials = builtin("node:querystring").unescape(`${url.username}:${url.password}`);
  const authorization =
    credentials === ":" ? "" : `Proxy-Authorization: Basic ${toBase64(new TextEncoder().encode(credentials))}\r\n`;
  return { ...serverOf(url), authorization };
}
