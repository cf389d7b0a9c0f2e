import type { Socket } from "node:net";
import type { ByteConnectOptions } from "@pipit/core";
import { formatAddress } from "@pipit/core/internal";
import { builtin } from "../support/builtin.ts";
import { certificateHost } from "../support/host-name.ts";

/** An HTTP CONNECT proxy. */
export interface HttpProxy {
  readonly host: string;
  readonly port: number;
  /** The `Proxy-Authorization` header line, or the empty string. Keep it out of errors. */
  readonly authorization: string;
}

/** The most bytes that a proxy may send before its response headers end. */
const maxResponseBytes = 16 * 1024;

/** Matches the 1xx responses that may precede the final one (RFC 9110, section 15.2). */
const interimResponses = /^(?:HTTP\/1\.[01] 1\d\d.*?\n\r?\n)+/su;

/** The proxy to use for a server, or undefined to connect directly. @throws Error for a malformed proxy URL */
export function proxyFor(option: ByteConnectOptions["proxy"], host: string, port: number): HttpProxy | undefined {
  if (!option) return undefined;
  if (typeof option === "string") return parseProxy("option proxy", option);
  const env = option === true ? process.env : option;
  // Not `HTTP_PROXY`, which a request header can set in CGI programs (CVE-2016-5385).
  const name = ["grpc_proxy", "https_proxy", "HTTPS_PROXY", "http_proxy"].find((variable) => env[variable]);
  const exempt = (env["no_grpc_proxy"] || env["no_proxy"] || env["NO_PROXY"] || "").toLowerCase().split(/[\s,]+/u);
  if (name === undefined || exempt.some((entry) => matches(entry, certificateHost(host), port))) return undefined;
  return parseProxy(name, env[name] as string);
}

/** Whether a `no_proxy` entry matches: `*`, a CIDR range, an IP address, or a domain with its subdomains. */
function matches(entry: string, host: string, port: number): boolean {
  const { BlockList, isIP } = builtin("node:net");
  const pattern = isIP(entry) ? entry : entry.replace(new RegExp(`:${port}$`, "u"), "").replace(/^\*?\.|[[\]]/gu, "");
  const family = isIP(host);
  if (pattern === "*") return true;
  if (family === 0) return pattern !== "" && `.${host}`.endsWith(`.${certificateHost(pattern)}`);
  const [type, maxBits] = family === 4 ? (["ipv4", 32] as const) : (["ipv6", 128] as const);
  const [, network = "", bits = maxBits] = /^([^/]+)(?:\/(\d+))?$/u.exec(pattern) ?? [];
  if (isIP(network) !== family || Number(bits) > maxBits) return false;
  const range = new BlockList();
  range.addSubnet(network, Number(bits), type);
  return range.check(host, type);
}

function parseProxy(source: string, text: string): HttpProxy {
  const href = text.includes("://") ? text : `http://${text}`;
  const url = URL.canParse(href) ? new URL(href) : undefined;
  // The error must not quote the text. An unescaped "/", "?" or "#" in a password would make the user the host.
  if (url?.protocol !== "http:" || `${url.pathname}${url.search}${url.hash}` !== "/") {
    throw new Error(`${source} must be a URL of the form http://[user:password@]host[:port]`);
  }
  const credentials = builtin("node:querystring").unescape(`${url.username}:${url.password}`);
  const authorization =
    credentials === ":" ? "" : `Proxy-Authorization: Basic ${Buffer.from(credentials).toString("base64")}\r\n`;
  return { host: url.hostname.replace(/[[\]]/gu, ""), port: Number(url.port || 80), authorization };
}

/** Asks the proxy at the other end of `socket` for a tunnel (RFC 9110, section 9.3.6). Leaves the socket paused. */
export function openTunnel(socket: Socket, proxy: HttpProxy, host: string, port: number): Promise<void> {
  // An international name is sent as Punycode. Other names keep a trailing dot, which turns off DNS search lists.
  const target = formatAddress(/^[!-~]+$/u.test(host) ? host : certificateHost(host), port);
  socket.write(`CONNECT ${target} HTTP/1.1\r\nHost: ${target}\r\n${proxy.authorization}\r\n`);
  return new Promise((resolve, reject) => {
    let response = "";
    const onEnd = (): void => reject(new Error("the proxy closed the connection"));
    const onData = (chunk: Buffer): void => {
      response = (response + chunk.toString("latin1")).replace(interimResponses, "");
      const end = /\r?\n\r?\n/u.exec(response);
      if (end === null && response.length <= maxResponseBytes) return;
      socket.pause().off("data", onData).off("end", onEnd).off("error", reject);
      // Only the status is reported, since the rest may repeat the credentials.
      const status = /^HTTP\/1\.[01] (\d{3})\b/u.exec(response)?.[1];
      if (end === null || status === undefined) return reject(new Error("the proxy's response is malformed"));
      if (!status.startsWith("2")) return reject(new Error(`the proxy responded with HTTP status ${status}`));
      // The server's first bytes may have arrived with the response.
      socket.unshift(Buffer.from(response.slice(end.index + end[0].length), "latin1"));
      resolve();
    };
    socket.on("data", onData).on("end", onEnd).on("error", reject).resume();
  });
}
