import type * as Http from "node:http";
import type { Duplex } from "node:stream";
import { lingerMs, unreadTimeoutMs } from "@pipit/connection/internal";
import { type ByteStream, type Method, RpcError, type ServeOptions, type WireConnection } from "@pipit/core";
import { afterReads, loadBuiltin, startPeerTimeout } from "@pipit/core/internal";
import { errorToJson } from "../../rules/errors.ts";
import { toSocket } from "../../support/to-socket.ts";
import { rejectUpgrade } from "../../websocket/upgrade.ts";
import { closingResponse, isDirect, quietMs, retriesRefusal, shutdownRefusal } from "../calls/shutdown.ts";
import { headersTooLarge } from "../calls/responders.ts";
import type { Router } from "../router.ts";
import { type ConnectionOwner, NodeConnection, type OwnedExchange } from "./node-connection.ts";
import { acceptUpgrade, checkUpgrade, type UpgradeEvent } from "./upgrade.ts";

/** How long an idle connection stays open, in ms: longer than load balancers keep theirs, so that they close first. */
const idleMs = 620_000;

const connections = new WeakMap<object, Http1Connection>();

/** Creates a node:http server that never listens, and only parses the connections of a shared port. */
export function createParser({ options: { limits } }: Router, hasWebSocket: boolean): Http.Server {
  const http = loadBuiltin("node:http") as typeof Http;
  const maxHeaderSize = limits.maxMetadataBytes ?? 16 * 1024;
  // `curl --http2` and Java's client offer an upgrade to h2c. Their requests must be served, not passed to `upgrade`.
  const shouldUpgradeCallback = ({ headers }: Http.IncomingMessage): boolean =>
    hasWebSocket && headers.upgrade?.toLowerCase() === "websocket";
  // Connections are timed by Pipit's clock.
  const parser = http.createServer({ maxHeaderSize, shouldUpgradeCallback, keepAliveTimeout: 0, requestTimeout: 0 });
  parser.maxHeadersCount = 0;
  // Deno closes a connection after each response if its server is not listening.
  Object.defineProperty(parser, "listening", { value: true });
  parser.on("request", (request, response) => connections.get(request.socket)?.onRequest(request, response));
  parser.on("clientError", (error, socket) => connections.get(socket)?.onMalformed(error));
  if (hasWebSocket) parser.on("upgrade", (...event) => connections.get(event[1])?.onUpgrade(event));
  return parser;
}

/** An HTTP/1.1 connection to a shared port: its timeouts, its graceful shutdown, and its upgrade to a WebSocket. */
export class Http1Connection implements WireConnection, ConnectionOwner {
  readonly #router: Router;
  readonly #options: ServeOptions;
  readonly #stream: ByteStream;
  readonly #socket: Duplex & { readonly bytesRead: number };
  readonly #requests: NodeConnection;
  #upgraded: WireConnection | undefined;
  #drainError: RpcError | undefined;
  /** False for a connection that drains because it was rejected: it is not authenticated, and must run no call. */
  #isShuttingDown = false;
  #stopTimer: (() => void) | undefined;
  /** The bytes that had been read when the last request was both answered and received. Later ones belong to an incomplete request. */
  #servedBytes = -1;
  /** How long the connection has been seen without an exchange, and with an incomplete request, in milliseconds. */
  #idleMs = 0;
  #hadPartial = true;
  /** Whether the last response was a stream of replies, whose reader may pause before its tail for {@link idleMs}. */
  #isPausable = false;
  #sentBytes: number | undefined = undefined;
  /** The `rawHeaders` of the last request. */
  #lastHeaders: readonly string[] = [];

  constructor(stream: ByteStream, options: ServeOptions, router: Router, parser: Http.Server) {
    this.#router = router;
    this.#options = options;
    this.#stream = stream;
    const { peer } = stream;
    const socket = (this.#socket = toSocket(stream));
    this.#requests = new NodeConnection(router, this, socket, peer, options.caller);
    connections.set(socket, this);
    socket.once("close", () => {
      this.#stopTimer?.();
      this.#requests.onClose();
      if (this.#upgraded === undefined) options.onGone();
    });
    parser.emit("connection", socket);
    this.#checkLater();
  }

  /** While the port listens, the client would connect again at once, and could lose its request in the listen backlog. */
  closesConnection(): boolean {
    return this.#isDraining && !(this.#isShuttingDown && this.#options.isListening?.() === true);
  }

  /** At shutdown, the connection's last request still runs, unless its client can take it to another server. */
  admit({ fields }: OwnedExchange, method: Method | undefined): RpcError | undefined {
    if (!this.#isShuttingDown) return this.#drainError;
    return retriesRefusal(fields, method) && isDirect(fields) ? shutdownRefusal(fields) : undefined;
  }

  drain(why?: RpcError): void {
    if (this.#upgraded !== undefined) return this.#upgraded.drain(why);
    if (this.#isDraining) return;
    this.#drainError = why ?? new RpcError("unavailable", "The server is shutting down");
    this.#isShuttingDown = why === undefined;
    this.#closeWhenQuiet();
  }

  destroy(): void {
    if (this.#upgraded !== undefined) return this.#upgraded.destroy();
    // An exchange closes the socket itself, since it may first send a last message.
    if (this.#requests.current === undefined) this.#socket.destroy();
    else this.#requests.current.destroy();
  }

  onRequest(request: Http.IncomingMessage, response: Http.ServerResponse): void {
    this.#lastHeaders = request.rawHeaders;
    if (!this.#socket.writableEnded) this.#requests.serve(request, response);
  }

  onExchangeStart(): void {}

  onExchangeEnd({ isPausable }: OwnedExchange): void {
    this.#isPausable = isPausable;
    this.#markServed();
    if (this.#isDraining) this.#closeWhenQuiet();
  }

  onLateRequestEnd(): void {
    this.#markServed();
  }

  onUpgrade(event: UpgradeEvent): void {
    // The handshake must not overtake a response.
    if (this.#requests.current !== undefined) return this.#requests.current.cut();
    this.#stopTimer?.();
    const client = checkUpgrade(this.#router, event, this.#stream.peer, this.#drainError);
    if (client !== undefined) this.#upgraded = acceptUpgrade(this.#router, event, client, this.#options);
  }

  onMalformed({ code }: NodeJS.ErrnoException): void {
    const socket = this.#socket;
    if (socket.writableEnded) return;
    if (this.#requests.current !== undefined || !socket.writable) {
      socket.destroy();
      return;
    }
    const tooLarge = {
      status: 431,
      message: JSON.stringify(errorToJson(headersTooLarge)),
      headers: { "content-type": "application/json" },
    };
    rejectUpgrade(
      socket,
      code === "HPE_HEADER_OVERFLOW" ? tooLarge : { status: 400, message: `Malformed HTTP: ${code}` },
    );
  }

  get #isDraining(): boolean {
    return this.#drainError !== undefined;
  }

  #markServed(): void {
    this.#servedBytes = this.#socket.bytesRead;
    this.#idleMs = 0;
    this.#hadPartial = false;
  }

  #after(delayMs: number, callback: () => void, startTimer = startPeerTimeout): void {
    this.#stopTimer?.();
    if (!this.#socket.destroyed) this.#stopTimer = startTimer(this.#options.clock, delayMs, callback);
  }

  #checkLater(): void {
    const check = (): void => (this.#isStalled() ? this.destroy() : this.#checkLater());
    // Without an incomplete request, only several checks in a row close the connection.
    this.#after(this.#options.limits.handshakeTimeoutMs, check, this.#hadPartial ? startPeerTimeout : afterReads);
  }

  /** Whether the client is too slow to send headers or to read a response, or has been idle for too long. */
  #isStalled(): boolean {
    // The body of a request has its own timeout, and a stream of replies may be paused for any time.
    if (this.#requests.current !== undefined) return false;
    const { bytesRead, writableLength } = this.#socket;
    const sentBytes = this.#stream.sentBytes ?? -this.#stream.unsentBytes;
    if (writableLength > 0 && sentBytes !== this.#sentBytes) this.#idleMs = 0;
    this.#sentBytes = sentBytes;
    this.#idleMs += this.#options.limits.handshakeTimeoutMs;
    if (writableLength > 0) return this.#idleMs > (this.#isPausable ? idleMs : unreadTimeoutMs);
    if (this.#hadPartial || this.#socket.writableEnded) return true;
    this.#hadPartial = bytesRead > this.#servedBytes;
    return this.#idleMs > idleMs;
  }

  #closeWhenQuiet(): void {
    this.#after(quietMs, () => {
      if (this.#requests.current !== undefined) return;
      const hasUnsent = this.#socket.writableLength > 0 || this.#requests.pipelined > 0;
      if (this.#requests.pipelined === 0 && !this.#socket.writableEnded) {
        this.#socket.end(this.#isShuttingDown ? closingResponse(this.#lastHeaders) : undefined);
      }
      if (hasUnsent) this.#checkLater();
      else this.#after(lingerMs, () => this.destroy());
    });
  }
}
