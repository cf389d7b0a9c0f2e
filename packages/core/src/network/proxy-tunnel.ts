// Opens tunnels through an HTTP CONNECT proxy (RFC 9110, section 9.3.6).
import { messageOf } from "../errors/rpc-error.ts";
import { formatAddress } from "../support/ip-address.ts";
import type { HttpProxy } from "./choose-proxy.ts";
import { certificateHost } from "./host-name.ts";
import { builtin, type NodeSocket } from "./node-modules.ts";

/** The most bytes that a proxy may send before its response headers end. */
const maxResponseBytes = 16 * 1024;

/** Matches the 1xx responses that may precede the final one (RFC 9110, section 15.2). */
const interimResponses = /^(?:HTTP\/1\.[01] 1\d\d.*?\n\r?\n)+/su;

/**
 * Connects to the proxy, and resolves with a paused `net.Socket` that leads to the server.
 *
 * @param signal ends the attempt. It does not affect an open tunnel.
 * @throws Error that names the proxy, or the signal's reason
 */
export async function connectThrough(
  proxy: HttpProxy,
  { host, port }: { readonly host: string; readonly port: number },
  signal: AbortSignal,
): Promise<NodeSocket> {
  signal.throwIfAborted();
  const socket = builtin("node:net").connect({ host: proxy.host, port: proxy.port, noDelay: true });
  const aborted = Promise.withResolvers<never>();
  const abort = (): void => aborted.reject(signal.reason);
  signal.addEventListener("abort", abort);
  try {
    return await Promise.race([openTunnel(socket, proxy, host, port), aborted.promise]);
  } catch (cause) {
    socket.destroy();
    signal.throwIfAborted();
    const route = `${formatAddress(host, port)} through the proxy ${formatAddress(proxy.host, proxy.port)}`;
    throw new Error(`Cannot connect to ${route}: ${messageOf(cause)}`, { cause });
  } finally {
    signal.removeEventListener("abort", abort);
  }
}

/**
 * Asks the proxy at the other end of `connection` for a tunnel. Resolves with a paused socket that leads to the server:
 * `connection` itself or, for a proxy with TLS, a `TLSSocket` on it.
 */
export function openTunnel(connection: NodeSocket, proxy: HttpProxy, host: string, port: number): Promise<NodeSocket> {
  const socket = proxy.isSecure ? startTls(connection, proxy.host) : connection;
  // An international name is sent as Punycode. Other names keep a trailing dot, which turns off DNS search lists.
  const target = formatAddress(/^[!-~]+$/u.test(host) ? host : certificateHost(host), port);
  socket.write(`CONNECT ${target} HTTP/1.1\r\nHost: ${target}\r\n${proxy.authorization}\r\n`);
  return new Promise((resolve, reject) => {
    let response = "";
    const onEnd = (): void => reject(new Error("the proxy closed the connection"));
    const onData = (chunk: { toString(encoding: "latin1"): string }): void => {
      response = (response + chunk.toString("latin1")).replace(interimResponses, "");
      const end = /\r?\n\r?\n/u.exec(response);
      if (end === null && response.length <= maxResponseBytes) return;
      socket.pause().off("data", onData).off("end", onEnd).off("error", reject);
      // Only the status is reported, since the rest may repeat the credentials.
      const status = /^HTTP\/1\.[01] (\d{3})\b/u.exec(response)?.[1];
      if (end === null || status === undefined) return reject(new Error("the proxy's response is malformed"));
      if (!status.startsWith("2")) return reject(new Error(`the proxy responded with HTTP status ${status}`));
      // The server's first bytes may have arrived with the response.
      socket.unshift(response.slice(end.index + end[0].length), "latin1");
      resolve(socket);
    };
    // A socket without an `error` listener could crash the process before its next owner has added one.
    socket.on("error", ignoreError).on("error", reject).on("data", onData).on("end", onEnd).resume();
  });
}

/** Verifies the proxy's certificate with Node's CAs, to which `NODE_EXTRA_CA_CERTS` adds. */
function startTls(socket: NodeSocket, host: string): NodeSocket {
  // RFC 6066, section 3, allows no IP address in SNI.
  const name = builtin("node:net").isIP(host) ? {} : { servername: host };
  return builtin("node:tls").connect({ socket, host, ...name, rejectUnauthorized: true });
}

function ignoreError(): void {}
