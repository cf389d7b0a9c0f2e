import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { ByteConnectOptions, ByteStream, StreamPeer } from "@pipit/core";
import { messageOf } from "@pipit/core/internal";
import { isLoopback, parseAddress, type TcpAddress } from "../support/address.ts";
import { builtin } from "../support/builtin.ts";
import { type Attempt, happyEyeballs } from "./happy-eyeballs.ts";
import { certificateHost } from "../support/host-name.ts";
import { lookUp } from "./look-up.ts";
import { connectError } from "../support/node-error.ts";
import { peerCertificate } from "../tls/peer-certificate.ts";
import { canShareReads, SharedReads } from "./shared-reads.ts";
import type { SocketOptions } from "./socket-options.ts";
import { TcpStream } from "./tcp-stream.ts";
import type { TlsContextCache } from "../tls/tls-contexts.ts";
import type { TlsOptions } from "../tls/tls-options.ts";

/** The client's TLS options, with its loaded certificates. */
export interface ClientTls {
  readonly options: TlsOptions;
  readonly contexts: TlsContextCache;
}

/** Connects to an address, with TLS if `tls` is given. @throws RpcError, or the signal's reason */
export async function connect(
  address: string,
  { signal, clock, serverName }: ByteConnectOptions,
  options: SocketOptions,
  tls: ClientTls | undefined,
): Promise<ByteStream> {
  signal.throwIfAborted();
  const parsed = parseAddress(address);
  // A TLS socket cannot read into shared memory.
  const sharesReads = tls === undefined && canShareReads();
  let socket: Socket | undefined;
  try {
    let opened: OpenSocket;
    if (parsed.type === "unix") {
      opened = await happyEyeballs([parsed.path], (path) => openSocket({ path }, options, sharesReads), {
        signal,
        clock,
      });
    } else {
      const { host, port } = parsed;
      const ips = builtin("node:net").isIP(host) ? [host] : await abortable(lookUp(host), signal);
      opened = await happyEyeballs(ips, (ip) => openSocket({ host: ip, port }, options, sharesReads), {
        signal,
        clock,
      });
    }
    socket = opened.socket;
    const ip = socket.remoteAddress;
    const local = parsed.type === "unix" || (ip !== undefined && isLoopback(ip));
    if (tls === undefined) {
      return new TcpStream(socket, { address, secure: parsed.type === "unix", local }, opened.reads);
    }
    const secured = await startTls(socket, parsed, serverName, tls, signal);
    return new TcpStream(secured, peerOf(address, local, secured));
  } catch (error) {
    socket?.destroy();
    signal.throwIfAborted();
    throw connectError(address, error);
  }
}

interface OpenSocket {
  readonly socket: Socket;
  readonly reads: SharedReads | undefined;
}

/** Opens a socket. It always has an `error` listener, so that a late error does not end the process. */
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
      // What is read before the stream has its handler, or before TLS begins, would be lost: bytes, or the peer's end.
      socket.pause();
      // Replaces the listener that keeps the promise in memory.
      socket.on("error", ignoreError).off("error", reject);
      resolve({ socket, reads });
    });
    socket.on("error", reject);
  });
  return { result, cancel: () => void socket.destroy() };
}

/** `TcpStream` reports errors. Until there is one, and for a socket that was given up, some listener must exist. */
function ignoreError(): void {}

/** Throws an error without the original's `code`: `ENOENT` of a certificate file would be reported as a missing Unix socket. */
function throwLoadError(reason: unknown): never {
  throw new Error(`the certificates of option tls do not load: ${messageOf(reason)}`, { cause: reason });
}

async function startTls(
  socket: Socket,
  address: TcpAddress,
  askedName: string | undefined,
  { options, contexts }: ClientTls,
  signal: AbortSignal,
): Promise<TLSSocket> {
  // An empty name is none: Node would take a certificate for `localhost` instead.
  const wanted = askedName || options.serverName || (address.type === "tcp" ? address.host : "localhost");
  const name = certificateHost(wanted);
  if (name === "") throw new Error(`${JSON.stringify(wanted)} is no name that a certificate can have`);
  const { main } = await abortable(Promise.resolve(contexts.get()).catch(throwLoadError), signal);
  const secured = builtin("node:tls").connect({
    socket,
    secureContext: main.context,
    rejectUnauthorized: true, // also where the environment says otherwise
    host: name,
    ...(builtin("node:net").isIP(name) ? {} : { servername: name }), // RFC 6066 allows no IP address in SNI
    ...(options.alpn === undefined ? {} : { ALPNProtocols: [...options.alpn] }),
  });
  const done = new Promise<TLSSocket>((resolve, reject) => {
    secured.once("secureConnect", () => resolve(secured));
    secured.on("error", reject);
  });
  try {
    return await abortable(done, signal);
  } catch (error) {
    secured.destroy();
    throw error;
  }
}

function peerOf(address: string, local: boolean, socket: TLSSocket): StreamPeer {
  return { address, secure: true, local, certificate: peerCertificate(socket) };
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
