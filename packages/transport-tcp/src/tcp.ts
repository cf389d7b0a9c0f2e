import { type ByteTransport, type Clock, type SessionLimits, systemClock, type Transport } from "@pipit/core";
import { checkOptions, type OptionNames } from "@pipit/core/internal";
import { type Compression, createTransport, systemCompression } from "@pipit/protocol";
import { type ClientTls, connect } from "./sockets/connect.ts";
import { listen } from "./sockets/listen.ts";
import { tlsErrorReporter } from "./tls/report-tls-error.ts";
import { socketOptions } from "./sockets/socket-options.ts";
import { TlsContextCache } from "./tls/tls-contexts.ts";
import { checkTlsOptions, type TlsOptions } from "./tls/tls-options.ts";
import type { ServerTls } from "./tls/tls-server.ts";

/** Options of {@link tcp}. One transport can both connect and listen. */
export interface TcpOptions {
  /**
   * Uses TLS with these options. `true` is TLS with all defaults, for clients of servers whose certificate Node trusts. Default: no TLS.
   */
  readonly tls?: TlsOptions | true | undefined;
  /**
   * Sends small writes at once and does not collect them (`TCP_NODELAY`). Default true: the session already writes all frames of a turn
   * together.
   */
  readonly noDelay?: boolean | undefined;
  /**
   * Makes the kernel probe a silent peer after this many milliseconds (TCP keepalive), rounded up to whole seconds. Default: never, because
   * the session sends its own pings while calls are open.
   */
  readonly keepAliveMs?: number | undefined;
  /** For the times when certificates are loaded again, and for the limit of the TLS handshake. Default: the system's. */
  readonly clock?: Clock | undefined;
  /** Compresses the messages of methods with `compress: true`. `null` for none. Default: `node:zlib` in its thread pool. */
  readonly compression?: Compression | null | undefined;
  /** Bounds of its connections, in place of those of the client or server. */
  readonly limits?: Partial<SessionLimits> | undefined;
}

const tcpOptionNames = {
  tls: 1,
  noDelay: 1,
  keepAliveMs: 1,
  clock: 1,
  compression: 1,
  limits: 1,
} satisfies OptionNames<TcpOptions>;

/**
 * A transport with Pipit's wire protocol over TCP, TLS or Unix sockets. Addresses are `host:port`, `[v6]:port` and `unix:/path`.
 *
 * @throws TypeError or RangeError for an unknown or wrong option
 */
export function tcp(options: TcpOptions = {}): Transport {
  const { compression = systemCompression, limits } = options;
  return createTransport(tcpStreams(options), { compression: compression ?? undefined, limits });
}

/**
 * The byte streams that {@link tcp} uses, for transports with another protocol.
 *
 * `connect` rejects with an `RpcError` `unavailable` that names address and cause, or `invalid_argument` for a malformed address. `listen`
 * rejects with `already_exists` (port taken), `permission_denied`, `invalid_argument` (wrong host, missing certificate) or `unavailable`.
 */
export function tcpStreams(options: TcpOptions = {}): ByteTransport {
  checkOptions("tcp", options, tcpOptionNames);
  const { noDelay = true, keepAliveMs, clock = systemClock } = options;
  const sockets = socketOptions(noDelay, keepAliveMs);
  const tls = options.tls === undefined ? undefined : tlsOf(options.tls === true ? {} : options.tls, clock);
  return {
    name: tls === undefined ? "tcp" : "tls",
    isSecured: tls !== undefined,
    connect: (address, connectOptions) => connect(address, connectOptions, sockets, tls),
    listen: (where, accept, listenOptions = {}) => listen(where, accept, listenOptions, sockets, tls),
  };
}

function tlsOf(options: TlsOptions, clock: Clock): ClientTls & ServerTls {
  checkTlsOptions(options);
  const report = tlsErrorReporter(options);
  const contexts = new TlsContextCache(options, clock, (error) => report({ type: "reload", error }));
  return { options, clock, report, contexts };
}
