import type { Socket } from "node:net";
import type { Server as TlsServer, TlsOptions as TlsServerOptions, TLSSocket } from "node:tls";
import type { Clock } from "@pipit/core";
import { formatAddress, plainIp } from "../support/address.ts";
import { builtin } from "../support/builtin.ts";
import { certificateHost } from "../support/host-name.ts";
import { ignoredCertificateError, streamError } from "../support/node-error.ts";
import type { ReportTlsError } from "./report-tls-error.ts";
import type { TlsContextCache, TlsMaterial } from "./tls-contexts.ts";
import type { TlsOptions } from "./tls-options.ts";

/** Default of {@link TlsOptions.handshakeTimeoutMs}: a slow handshake takes a few round trips, and a hostile client would never finish. */
const defaultHandshakeTimeoutMs = 10_000;
/** How long a client that does not speak TLS may keep its connection after the answer, in milliseconds. */
const plainClientTimeoutMs = 1_000;

/** First byte of every TLS connection: a record of type handshake (RFC 8446, section 5.1). */
const handshakeRecord = 0x16;
/** A fatal alert, `protocol_version`, which a Pipit client without TLS recognises as "this port speaks TLS". */
const tlsAlert = Uint8Array.of(0x15, 0x03, 0x01, 0x00, 0x02, 0x02, 0x46);
const httpBody = "This port speaks TLS, not plain-text HTTP\n";
const httpAnswer = [
  "HTTP/1.1 400 Bad Request",
  "content-type: text/plain; charset=utf-8",
  `content-length: ${httpBody.length}`,
  "connection: close",
  "",
  httpBody,
].join("\r\n");
const httpMethods = /^(GET|HEAD|POST|PUT|DELETE|OPTIONS|PATCH|TRACE|CONNECT|PRI) /u;

/** Longest timer of Node, in milliseconds. */
const maxTimerMs = 0x7fff_ffff;

/** The server's TLS options, with its loaded certificates and a clock. */
export interface ServerTls {
  readonly options: TlsOptions;
  readonly report: ReportTlsError;
  readonly contexts: TlsContextCache;
  readonly clock: Clock;
}

/** Runs the TLS handshake of accepted sockets. Gets the certificates again for each connection, so that renewed ones are used. */
export class TlsAcceptor {
  readonly #contexts: TlsContextCache;
  readonly #server: TlsServer;
  readonly #clock: Clock;
  readonly #handshakeTimeoutMs: number;
  readonly #report: ReportTlsError;
  #named: ReadonlyMap<string, TlsMaterial> = new Map();
  #main: TlsMaterial;

  /**
   * @param main The certificate to begin with.
   * @param wires Protocols that the port offers, besides those of the options.
   */
  constructor(
    { options, contexts, clock, report }: ServerTls,
    main: TlsMaterial,
    wires: readonly string[],
    onSecured: (socket: TLSSocket) => void,
  ) {
    const { requestClientCert = false, handshakeTimeoutMs = defaultHandshakeTimeoutMs, alpn } = options;
    this.#contexts = contexts;
    this.#clock = clock;
    this.#main = main;
    this.#handshakeTimeoutMs = handshakeTimeoutMs;
    this.#report = report;
    // This server never listens. It gets sockets from the one that does, after `accept` has seen their first byte.
    this.#server = builtin("node:tls").createServer({
      ...main.options,
      requestCert: requestClientCert !== false,
      rejectUnauthorized: requestClientCert === true,
      // Node's own timer: only Node has the socket that it creates for the handshake.
      handshakeTimeout: Math.min(handshakeTimeoutMs, maxTimerMs),
      SNICallback: (name, answer) => answer(null, this.#named.get(certificateHost(name))?.context),
      ...alpnOptions(alpn, wires),
    });
    this.#server.on("secureConnection", (socket) => {
      this.#reportIgnored(socket);
      onSecured(socket);
    });
    this.#server.on("tlsClientError", (error, socket) => {
      const fault = certificateFaultOf(socket);
      this.#reportFailure(fault === undefined ? error : certificateError(fault), addressOf(socket), fault);
      socket.destroy(); // Node leaves it open after a handshake timeout
    });
  }

  /** Takes over a newly accepted socket. */
  accept(socket: Socket): void {
    addressOf(socket);
    socket.on("error", () => undefined);
    const cancelTimeout = this.#destroyAfter(this.#handshakeTimeoutMs, socket);
    socket.once("data", (first: Buffer) => {
      socket.pause();
      if (first[0] !== handshakeRecord) {
        cancelTimeout();
        return this.#refusePlainText(socket, first);
      }
      socket.unshift(first);
      void this.#startHandshake(socket, cancelTimeout);
    });
  }

  async #startHandshake(socket: Socket, cancelTimeout: () => void): Promise<void> {
    const { main, named } = await this.#contexts.get();
    if (main !== this.#main) this.#server.setSecureContext(main.options);
    this.#main = main;
    this.#named = named;
    cancelTimeout();
    if (!socket.destroyed) this.#server.emit("connection", socket);
  }

  #refusePlainText(socket: Socket, first: Buffer): void {
    const peerAddress = addressOf(socket);
    socket.end(isHttp(first) ? httpAnswer : tlsAlert);
    // Reads on until the client closes: closing a socket with unread input would discard the answer.
    socket.resume();
    this.#destroyAfter(plainClientTimeoutMs, socket);
    this.#reportFailure(new Error("The client does not speak TLS"), peerAddress);
  }

  /** Destroys the socket after a while. Returns a function that cancels that. */
  #destroyAfter(delayMs: number, socket: Socket): () => void {
    const cancel = this.#clock.after(delayMs, () => void socket.destroy(), { background: true });
    socket.once("close", cancel);
    return cancel;
  }

  #reportFailure(error: Error, peerAddress: string | undefined, certificateFault?: string): void {
    const event = { type: "handshake", error: streamError(peerAddress ?? "a client", error), peerAddress } as const;
    this.#report(event, certificateFault);
  }

  /** A client was let in, but not as who its certificate says: with `requestClientCert: "optional"` one that is not valid counts as none. */
  #reportIgnored(socket: TLSSocket): void {
    const fault = certificateFaultOf(socket);
    if (fault === undefined || socket.getPeerX509Certificate() === undefined) return;
    const peerAddress = addressOf(socket);
    const error = ignoredCertificateError(peerAddress ?? "a client", certificateError(fault));
    this.#report({ type: "handshake", error, peerAddress }, fault);
  }
}

/**
 * A client that wants none of the port's protocols gets what it asks for first, as from a port that knows nothing of ALPN: Node would end its
 * handshake, though it may speak Pipit, or be a health probe over HTTP/1.1. Unless the option `tls.alpn` names further protocols: then the
 * user has chosen.
 */
function alpnOptions(alpn: readonly string[] | undefined, wires: readonly string[]): TlsServerOptions {
  if (wires.length === 0) return alpn === undefined ? {} : { ALPNProtocols: [...alpn] };
  const offered = [...(alpn ?? []), ...wires];
  const isChosen = alpn?.some((name) => !wires.includes(name)) === true;
  return {
    ALPNCallback: ({ protocols }) =>
      offered.find((name) => protocols.includes(name)) ?? (isChosen ? undefined : protocols[0]),
  };
}

/** The code of what is wrong with the client's certificate, if anything is. When Node closes the connection, it reports only a reset. */
function certificateFaultOf({ authorizationError }: TLSSocket): string | undefined {
  const code: unknown = authorizationError; // typed as an Error, but Node puts the code here
  return typeof code === "string" ? code : undefined;
}

function certificateError(code: string): Error {
  return Object.assign(new Error("The client's certificate was refused"), { code });
}

/**
 * Node forgets the address of a TLS socket that has closed, but not that of the socket below it, once that was asked: in `accept`. This is
 * the only way to say whose certificate was refused.
 */
function addressOf(socket: Socket & { readonly _parent?: Socket | null }): string | undefined {
  const { remoteAddress, remotePort } = socket.remoteAddress === undefined ? (socket._parent ?? socket) : socket;
  return remoteAddress === undefined ? undefined : formatAddress(plainIp(remoteAddress), remotePort ?? 0);
}

function isHttp(first: Buffer): boolean {
  return httpMethods.test(first.toString("latin1", 0, 8));
}
