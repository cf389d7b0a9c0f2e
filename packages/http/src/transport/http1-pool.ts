import { type ByteTransport, type ClientConnection, type ConnectOptions, RpcError, type StreamPeer } from "@pipit/core";
import { keepScope } from "@pipit/core/internal";
import type { RequestTarget } from "@pipit/grpc/internal";
import type { ClientExchange, ClientExchangeHandler, HttpClientConnection, StartCall } from "./exchange.ts";
import { type ExchangeOwner, Http1ClientExchange, Http1Socket } from "./http1-socket.ts";

/** Most sockets that connect at once. A burst of short calls then reuses sockets, and overflows no listen backlog. */
const maxConnecting = 64;

/**
 * The first and the highest limit on TLS handshakes in progress. Handshakes share the CPU, so on a busy machine a large
 * burst would time out as a whole. The limit grows by one with each quick handshake, and halves with each slow one.
 */
const minHandshakes = 4;
const maxHandshakes = 32;

/** A handshake is slow if it takes more than this share of the connect timeout. */
const slowShare = 1 / 8;

/** The interval at which expired idle sockets are closed, in milliseconds. */
const sweepMs = 4000;

/**
 * The HTTP/1.1 sockets to one server, which the client sees as one connection. It is ready once its first socket is,
 * opens up to `limits.maxStreams` more on demand, and ends when a socket cannot be opened or the last one is lost.
 */
export class Http1Pool implements HttpClientConnection, ExchangeOwner {
  readonly address: string;
  /** Always undefined: behind a load balancer, each request may reach another process. */
  readonly server = undefined;
  readonly start: StartCall;
  state: ClientConnection["state"] = "connecting";
  peer: StreamPeer | undefined;
  readonly #streams: ByteTransport;
  readonly #options: ConnectOptions;
  readonly #target: RequestTarget;
  /** The client's async context. Sockets outlive the call that opens them, and must not retain its context. */
  readonly #home = keepScope();
  readonly #connecting = new Set<Http1Socket>();
  readonly #busy = new Set<Http1Socket>();
  /** The busy sockets whose one-way call is past its deadline, oldest first. A full pool closes one for each new call. */
  readonly #overdue = new Set<Http1Socket>();
  /** The most recently used socket is last, and is used first so that spare ones expire. */
  #idle: Http1Socket[] = [];
  readonly #waiting = new Set<Http1ClientExchange>();
  #connectLimit: number;
  #receivedAtMs = 0;
  #stopSweep: (() => void) | undefined;

  constructor(
    streams: ByteTransport,
    address: string,
    options: ConnectOptions,
    target: RequestTarget,
    start: StartCall,
  ) {
    this.address = address;
    this.start = start;
    this.#streams = streams;
    this.#options = options;
    this.#target = target;
    this.#connectLimit = streams.isSecured === true ? minHandshakes : maxConnecting;
    this.#connect();
  }

  get openCalls(): number {
    return this.#busy.size + this.#waiting.size;
  }

  get available(): boolean {
    return this.state === "ready" && this.freeStreams > 0;
  }

  get freeStreams(): number {
    return this.#options.limits.maxStreams - this.openCalls + this.#overdue.size;
  }

  get receivedAtMs(): number {
    for (const { receivedAtMs } of this.#busy) this.#receivedAtMs = Math.max(this.#receivedAtMs, receivedAtMs);
    return this.#receivedAtMs;
  }

  get heard(): boolean {
    return this.receivedAtMs > 0;
  }

  exchange(handler: ClientExchangeHandler): ClientExchange {
    const exchange = new Http1ClientExchange(handler, this);
    this.#waiting.add(exchange);
    if (this.openCalls > this.#options.limits.maxStreams) {
      const [oldest] = this.#overdue;
      oldest?.abandon();
    }
    this.#home.runInAsyncScope(this.#dispatch);
    return exchange;
  }

  close(): void {
    if (this.state !== "closed") this.state = "draining";
    if (this.openCalls === 0) this.destroy();
  }

  closeIdleSockets(): void {
    for (const socket of this.#idle) socket.close();
  }

  destroy(error?: RpcError): void {
    if (this.state === "closed") return;
    this.state = "closed";
    this.#stopSweep?.();
    this.#failWaiting(error ?? new RpcError("unavailable", `The connection to ${this.address} was closed`));
    for (const socket of [...this.#connecting, ...this.#idle, ...this.#busy]) socket.destroy(error);
    this.#options.handler.onClosed(error);
  }

  onAbort(exchange: Http1ClientExchange): void {
    this.#waiting.delete(exchange);
    this.#onCapacity();
  }

  onOverdue(socket: Http1Socket): void {
    this.#overdue.add(socket);
    if (this.state === "ready") this.#onCapacity();
  }

  /** Gives idle sockets to waiting requests in order, and opens sockets for the other requests. */
  readonly #dispatch = (): void => {
    for (const exchange of this.#waiting) {
      const socket = this.#takeIdle();
      if (socket === undefined) break;
      this.#waiting.delete(exchange);
      this.#busy.add(socket);
      socket.send(exchange, this.#target);
    }
    while (this.#connecting.size < Math.min(this.#waiting.size, this.#connectLimit)) this.#connect();
  };

  /** Checks the time itself, since the timer is late if the event loop was blocked. */
  #takeIdle(): Http1Socket | undefined {
    let socket = this.#idle.pop();
    for (; socket !== undefined && this.#isExpired(socket); socket = this.#idle.pop()) socket.close();
    return socket;
  }

  #isExpired({ reusableUntilMs }: Http1Socket): boolean {
    return reusableUntilMs < this.#options.clock.now();
  }

  #connect(): void {
    const startMs = this.#options.clock.now();
    const socket: Http1Socket = new Http1Socket(this.#streams, this.address, {
      ...this.#options,
      handler: {
        onReady: () => this.#onConnected(socket, this.#options.clock.now() - startMs),
        onRoom: () => this.#home.runInAsyncScope(() => this.#onIdle(socket)),
        onClosed: (error) => this.#home.runInAsyncScope(() => this.#onClosed(socket, error)),
        onLoad() {},
        // The server closes its idle connections soon, and a request that crosses such a close may be lost.
        onDraining: () => this.closeIdleSockets(),
      },
    });
    this.#connecting.add(socket);
  }

  #onConnected(socket: Http1Socket, tookMs: number): void {
    const peer = socket.peer as StreamPeer;
    // The client decides by the first peer whether to send credentials, but a name can resolve differently later.
    if (this.peer?.local === true && !peer.local && !peer.secure) {
      return socket.destroy(new RpcError("unavailable", `${this.address} is no longer a local address`));
    }
    this.peer ??= peer;
    this.#connecting.delete(socket);
    if (this.#streams.isSecured === true) this.#adjustLimit(tookMs);
    this.#onIdle(socket);
    if (this.state !== "connecting") return;
    this.state = "ready";
    this.#options.handler.onReady();
  }

  #adjustLimit(handshakeMs: number): void {
    const isSlow = handshakeMs > this.#options.connectTimeoutMs * slowShare;
    const limit = isSlow ? this.#connectLimit >> 1 : this.#connectLimit + 1;
    this.#connectLimit = Math.min(maxHandshakes, Math.max(minHandshakes, limit));
  }

  #onIdle(socket: Http1Socket): void {
    this.#remove(socket);
    this.#idle.push(socket);
    this.#dispatch();
    this.#sweepLater();
    this.#onCapacity();
  }

  #onClosed(socket: Http1Socket, error: RpcError | undefined): void {
    if (this.state === "closed") return;
    if (this.#connecting.delete(socket)) return this.#onUnreachable(error as RpcError);
    const wasBusy = this.#remove(socket);
    if (!wasBusy) this.#idle = this.#idle.filter((other) => other !== socket);
    // Servers close idle sockets, but to lose the last one sooner than that suggests that the server has stopped.
    const isLost = error?.code === "unavailable" && (wasBusy || (socket.heard && !this.#isExpired(socket)));
    if (isLost && this.openCalls + this.#idle.length === 0) this.destroy(error);
    else this.#onCapacity();
  }

  /** Lets the running requests end. The client prefers other endpoints, and reconnects with its backoff. */
  #onUnreachable(error: RpcError): void {
    if (this.#busy.size === 0) return this.destroy(error);
    const wasReady = this.state === "ready";
    this.state = "draining";
    if (wasReady) this.#options.handler.onDraining();
    this.#failWaiting(error);
  }

  #failWaiting(error: RpcError): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const exchange of waiting) {
      exchange.finish()?.onError({ error, handled: "no", refused: false, isConnectionLost: true });
    }
  }

  #remove(socket: Http1Socket): boolean {
    this.#receivedAtMs = Math.max(this.#receivedAtMs, socket.receivedAtMs);
    this.#overdue.delete(socket);
    return this.#busy.delete(socket);
  }

  /** Reports that a request has ended. Deferred, because its caller may be in the middle of cancelling it. */
  #onCapacity(): void {
    const { clock, handler } = this.#options;
    if (this.state === "draining") clock.soon(() => this.close());
    else if (this.freeStreams === 1) clock.soon(() => handler.onRoom?.());
  }

  #sweepLater(): void {
    if (this.#stopSweep !== undefined || this.#idle.length === 0) return;
    const sweep = (): void => {
      this.#stopSweep = undefined;
      for (const socket of this.#idle.filter((idle) => this.#isExpired(idle))) socket.close();
      this.#sweepLater();
    };
    this.#stopSweep = this.#options.clock.after(sweepMs, sweep, { background: true });
  }
}
