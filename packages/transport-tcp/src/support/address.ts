import { RpcError } from "@pipit/core";
import { markFromCall } from "@pipit/core/internal";
import { builtin } from "./builtin.ts";

const highestPort = 65_535;

/** A parsed address: host and port, or the path of a Unix socket. */
export type TcpAddress =
  | { readonly type: "tcp"; readonly host: string; readonly port: number }
  | { readonly type: "unix"; readonly path: string };

/**
 * Parses `host:port`, `[v6]:port` or `unix:/path`.
 *
 * @throws RpcError `invalid_argument` that shows the address and what was expected
 */
export function parseAddress(address: string): TcpAddress {
  if (address.startsWith("unix:")) {
    // gRPC writes a named pipe as a URI with an empty authority: `unix:////./pipe/name`.
    const path = address.replace(/^unix:(?:\/\/(?=\/\/[.?]\/))?/u, "");
    if (path === "") throw malformed(address, "expected a path after unix:");
    return { type: "unix", path };
  }
  const colon = address.lastIndexOf(":");
  if (colon <= 0) throw malformed(address, "expected host:port, [v6]:port or unix:/path");
  const port = parsePort(address, address.slice(colon + 1));
  const host = address.slice(0, colon);
  if (/[\s/@]/u.test(host))
    throw malformed(address, "expected a host name or IP address, without a scheme, user or path");
  if (host.startsWith("[") && host.endsWith("]")) {
    const inner = host.slice(1, -1);
    if (!builtin("node:net").isIPv6(inner)) throw malformed(address, "expected an IPv6 address between the brackets");
    return { type: "tcp", host: inner, port };
  }
  if (host.includes(":")) throw malformed(address, "expected brackets around an IPv6 address, as in [::1]:50051");
  return { type: "tcp", host, port };
}

function parsePort(address: string, text: string): number {
  const port = /^\d{1,5}$/u.test(text) ? Number(text) : 0;
  if (port < 1 || port > highestPort)
    throw malformed(address, `expected a port between 1 and ${highestPort} after the last colon`);
  return port;
}

function malformed(address: string, problem: string): RpcError {
  const text = `Address ${JSON.stringify(address)}: ${problem}`;
  return markFromCall(new RpcError("invalid_argument", text, { handled: "no" }));
}
