// Tested in:
// - packages/conformance/test/protocols/http-proxy.test.ts
// - packages/conformance/test/protocols/verify-server.test.ts
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { ByteConnectOptions, ByteStream, PeerCertificate } from "@pipit/core";
import {
  certificateHost,
  formatAddress,
  type HttpProxy,
  isLoopback,
  lookUp,
  messageOf,
  nodeProxyFor,
  openTunnel,
  proxyFor,
} from "@pipit/core/internal";
import { parseAddress, type TcpAddress } from "../support/address.ts";
import { builtin } from "../support/builtin.ts";
import { type Attempt, happyEyeballs } from "./happy-eyeballs.ts";
import { connectError } from "../support/node-error.ts";
import { peerCertificate } from "../tls/peer-certificate.ts";
import { canShareReads, SharedReads } from "./shared-reads.ts";
import type { SocketOptions } from "./socket-options.ts";
import { TcpStream } from "./tcp-stream.ts";
import type { ClientTls } from "../tls/tls-setup.ts";

/** Connects to an address, with TLS if `tls` is given. @throws RpcError, or the signal's reason */
export async function connect(
  address: string,
  attempt: ByteConnectOptions,
  options: SocketOptions,
  tls: ClientTls | undefined,
): Promise<ByteStream> {
  const { signal, clock, serverName, serverNameOption, onLookup } = attempt;
  signal.throwIfAborted();
  const parsed = parseAddress(address);
  let socket: Socket | undefined;
  let proxy: HttpProxy | undefined;
  try {
    const isUnix = parsed.type === "unix";
    if (!isUnix) proxy = proxyOf(parsed.host, parsed.port, attempt, tls !== undefined);
    const first: TcpAddress = proxy === undefined ? parsed : { type: "tcp", host: proxy.host, port: proxy.port };
    // A TLS socket cannot read into shared memory, and a proxy's response is read through `data` events.
    const sharesReads = tls === undefined && proxy === undefined && canShareReads();
    let targets: readonly string[] = [first.type === "unix" ? first.path : first.host];
    if (first.type === "tcp" && !builtin("node:net").isIP(first.host)) {
      const onFound = onLookup?.(first.host);
      targets = await abortable(lookUp(first.host), signal);
      onFound?.();
    }
    const open = (to: string): Attempt<OpenSocket> =>
      openSocket(first.type === "unix" ? { path: to } : { host: to, port: first.port }, options, sharesReads);
    const opened = await happyEyeballs(targets, open, { signal, clock });
    socket = opened.socket;
    if (proxy !== undefined && !isUnix) {
      socket = (await abortable(openTunnel(socket, proxy, parsed.host, parsed.port), signal)) as Socket;
    }
    // A proxy on this machine may forward to any other.
    const ip = proxy === undefined ? socket.remoteAddress : undefined;
    const local = isUnix || (ip !== undefined && isLoopback(ip));
    if (tls === undefined) return new TcpStream(socket, { address, secure: isUnix, local }, opened.reads);
    const { secured, certificate } = await startTls(socket, parsed, serverName, tls, signal);
    return new TcpStream(secured, { address, secure: true, local, certificate });
  } catch (error) {
    socket?.destroy();
    signal.throwIfAborted();
    const via = proxy === undefined ? "" : ` through the proxy ${formatAddress(proxy.host, proxy.port)}`;
    throw connectError(address + via, error, serverNameOption);
  }
}

/** The proxy that the client's option selects or, without the option, the one that Node uses for HTTP. */
function proxyOf(
  host: string,
  port: number,
  { proxy, isHttp, url }: ByteConnectOptions,
  hasTls: boolean,
): HttpProxy | undefined {
  if (proxy !== undefined || !isHttp) return proxyFor(proxy, host, port);
  return nodeProxyFor(host, port, hasTls, /^\/\/(.+):\d+$/u.exec(url ?? "")?.[1]);
}

interface OpenSocket {
  readonly socket: Socket;
  readonly reads: SharedReads | undefined;
}

/** Opens a socket. It always has an `error` listener, so that a late error cannot crash the process. */
function openSocket(
  to: { host: string; port: number } | { path: string },
  options: SocketOptions,
  sharesReads: boolean,
): Attempt<OpenSocket> {
  const reads = sharesReads ? new SharedReads() : undefined;
  const onread = reads === undefined ? {} : { onread: reads.onread };
  const socket = builtin("node:net").connect({ ...to, ...options, ...onread, allowHalfOpen: true });
  const result = new Promise<OpenSocket>((resolve, reject) => {
    socket.once("connect", () => {
      // Data or a FIN read before the stream has a handler, or before TLS starts, would be lost.
      socket.pause();
      // Replace the `reject` listener, which would retain the promise.
      socket.on("error", ignoreError).off("error", reject);
      resolve({ socket, reads });
    });
    socket.on("error", reject);
  });
  return {
    result,
    cancel: () => {
      socket.destroy();
    },
  };
}

/** The `error` listener for abandoned sockets, and for sockets that no `TcpStream` has taken over yet. */
function ignoreError(): void {}

/** Throws a certificate load error without its `code`, so that `ENOENT` is not reported as a missing Unix socket. */
function throwLoadError(reason: unknown): never {
  throw new Error(`cannot load the certificates of option tls: ${messageOf(reason)}`, { cause: reason });
}

async function startTls(
  socket: Socket,
  address: TcpAddress,
  serverName: string | undefined,
  { options, contexts, assertServer }: ClientTls,
  signal: AbortSignal,
): Promise<{ secured: TLSSocket; certificate: PeerCertificate | undefined }> {
  // Treat an empty name as absent: Node would otherwise accept a certificate for `localhost`.
  const host = serverName || options.serverName || (address.type === "tcp" ? address.host : "localhost");
  const name = certificateHost(host);
  if (name === "") throw new Error(`${JSON.stringify(host)} is not a valid TLS server name`);
  const { main } = await abortable(Promise.resolve(contexts.get()).catch(throwLoadError), signal);
  const secured = builtin("node:tls").connect({
    socket,
    secureContext: main.context,
    rejectUnauthorized: true, // overrides NODE_TLS_REJECT_UNAUTHORIZED
    host: name,
    ...(builtin("node:net").isIP(name) ? {} : { servername: name }), // RFC 6066 allows no IP address in SNI
    // Node skips this hook for resumed sessions, so `verifyServer` runs below instead.
    ...(assertServer === undefined ? {} : { checkServerIdentity: () => undefined }),
    ...(options.alpn === undefined ? {} : { ALPNProtocols: [...options.alpn] }),
  });
  const done = new Promise<TLSSocket>((resolve, reject) => {
    secured.once("secureConnect", () => resolve(secured));
    secured.on("error", reject);
  });
  try {
    const certificate = peerCertificate(await abortable(done, signal));
    assertServer?.(certificate, name);
    return { secured, certificate };
  } catch (error) {
    secured.destroy();
    throw error;
  }
}

/** Settles like the promise, or rejects with the signal's reason if it is aborted first. */
function abortable<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener("abort", abort, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener("abort", abort));
  });
}
