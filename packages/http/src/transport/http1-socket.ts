import type * as Http from "node:http";
import type * as Stream from "node:stream";
import type { StallTarget } from "@pipit/connection/internal";
import { BaseClientConnection } from "@pipit/connection/unstable";
import { type AsyncScope, type ByteTransport, type ConnectOptions, maxMetadataBytes, RpcError } from "@pipit/core";
import { keepScope, loadBuiltin, startPeerTimeout } from "@pipit/core/internal";
import { fieldOf, type RequestTarget } from "@pipit/grpc/internal";
import { ConnectHeader } from "../rules/headers.ts";
import { requestTimeoutHint } from "../rules/responses.ts";
import { type ClientExchange, type ClientExchangeHandler, onewayGraceMs } from "./exchange.ts";
import { SocketAgent } from "./socket-agent.ts";

/** How long a socket may be idle unless the server names its timeout, in ms. Node's and Apache's close after 5 s. */
const defaultIdleMs = 4000;

/** How often an overdue one-way call checks whether the operating system has accepted the rest of its request, in ms. */
const unsentCheckMs = 1000;

/** The pool's view of its exchanges. */
export interface ExchangeOwner {
  /** The exchange was cancelled while it waited for a socket. */
  onAbort(exchange: Http1ClientExchange): void;
  /** The one-way call on this socket has no response at its deadline. */
  onOverdue(socket: Http1Socket): void;
}

/** The bytes of a request stream that are written in one event loop turn, at most. */
const maxBatchBytes = 64 * 1024;

/** node:http parses the responses, and calls have deadlines, so there is no partial frame to time. */
const noFrames: StallTarget = { closed: true, partial: false, frames: 0, unfinished: false, chunks: 0, fault() {} };

/** A request that waits for a socket or runs on one. */
export class Http1ClientExchange implements ClientExchange {
  /** Undefined once the exchange has ended. */
  handler: ClientExchangeHandler | undefined;
  socket: Http1Socket | undefined;
  request: Http.ClientRequest | undefined;
  response: Http.IncomingMessage | undefined;
  /** Stops the timer that limits the wait for the response to a one-way call. */
  stopExpiry: (() => void) | undefined;
  /** The caller's async context, in which a tracer looks for the parent of the request's span. */
  readonly scope: AsyncScope = keepScope();
  readonly owner: ExchangeOwner;
  readonly #batch: Uint8Array[] = [];
  #batchBytes = 0;

  constructor(handler: ClientExchangeHandler, owner: ExchangeOwner) {
    this.handler = handler;
    this.owner = owner;
  }

  get writable(): boolean {
    return this.#batchBytes < maxBatchBytes && this.request?.writableNeedDrain === false;
  }

  /** Batches the writes of one turn, so that a source that is always ready does not keep the response from being read. */
  write(bytes: Uint8Array): void {
    if (this.#batch.push(bytes) === 1) this.socket?.nextTurn(() => this.#flush());
    this.#batchBytes += bytes.length;
  }

  end(): void {
    this.request?.end(this.#takeBatch());
  }

  setPaused(isPaused: boolean): void {
    this.socket?.setPaused(isPaused);
  }

  abort(): void {
    const { socket } = this;
    if (this.finish() === undefined) return;
    // HTTP/1.1 has no other way to cancel a request.
    if (socket === undefined) this.owner.onAbort(this);
    else socket.discard();
  }

  /** Ends the exchange. Returns the handler if it still awaits its last event. */
  finish(): ClientExchangeHandler | undefined {
    const { handler } = this;
    this.stopExpiry?.();
    this.handler = this.socket = this.request = undefined;
    return handler;
  }

  #flush(): void {
    if (this.#batch.length > 0 && this.request?.write(this.#takeBatch()) === true) this.handler?.onWritable();
  }

  #takeBatch(): Uint8Array {
    this.#batchBytes = 0;
    const parts = this.#batch.splice(0);
    return parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts);
  }
}

/** A keep-alive connection on which node:http runs one exchange at a time. Reports `onRoom` when it is idle again. */
export class Http1Socket extends BaseClientConnection {
  /** The clock time until which the server is unlikely to close the idle socket, in milliseconds. */
  reusableUntilMs = 0;
  receivedAtMs = 0;
  heard = false;
  protected readonly session: StallTarget = noFrames;
  #agent: SocketAgent | undefined;
  #exchange: Http1ClientExchange | undefined;
  #onDrained: (() => void) | undefined;
  /** The byte stream as node:http sees it. Responses always flow, since backpressure pauses the byte stream itself. */
  readonly #duplex = new (loadBuiltin("node:stream") as typeof Stream).Duplex({
    read() {},
    writev: (parts, done) => {
      if (this.stream?.writeAll(parts.map(({ chunk }) => chunk as Uint8Array)) === false) this.#onDrained = done;
      else done();
    },
    // Not a `close` listener, since nock and msw remove all listeners.
    destroy: (_error, done) => {
      done(null);
      this.options.clock.soon(() => this.#onDestroyed());
    },
  });

  constructor(streams: ByteTransport, address: string, options: ConnectOptions) {
    super(streams, address, { ...options, isHttp: true });
  }

  get openCalls(): number {
    return this.#exchange === undefined ? 0 : 1;
  }

  protected get closeHint(): string {
    return this.heard ? "" : " before responding; check the port, and whether it expects TLS or HTTP/2";
  }

  send(exchange: Http1ClientExchange, target: RequestTarget): void {
    const handler = exchange.handler as ClientExchangeHandler;
    const { template, body } = handler;
    const length = body === undefined ? ["transfer-encoding", "chunked"] : ["content-length", String(body.length)];
    this.#exchange = exchange;
    exchange.socket = this;
    this.stream?.ref?.();
    let sending: Http.ClientRequest;
    try {
      const agent = (this.#agent ??= this.#createAgent(target));
      const fields = [...length, ...template.fields, ...handler.fields()];
      if (handler.closesConnection === true) fields.push("connection", "close");
      sending = exchange.scope.runInAsyncScope(() => agent.request(template.path, fields));
    } catch (cause) {
      const error = new RpcError("internal", `Cannot send the request: ${(cause as Error).message}`, { handled: "no" });
      return this.options.clock.soon(() => this.abort(error));
    }
    exchange.request = sending;
    sending.on("response", (response) => this.#onResponse(exchange, sending, response));
    sending.on("error", (error) => this.#onError(error));
    sending.on("finish", () => this.#onSent(exchange));
    if (body !== undefined) {
      sending.end(body);
      return;
    }
    sending.on("drain", () => exchange.handler?.onWritable());
    // Sends the headers. `flushHeaders()` would encode them as UTF-8, which changes a Latin-1 idempotency key.
    sending.write("", "latin1");
    this.options.clock.soon(() => exchange.handler?.onOpen());
  }

  /** Ends the current exchange without an event, and closes the socket. */
  abandon(): void {
    this.#exchange?.finish();
    this.discard();
  }

  setPaused(isPaused: boolean): void {
    if (isPaused) this.stream?.pause();
    else this.stream?.resume();
  }

  nextTurn(callback: () => void): void {
    this.options.clock.after(0, callback);
  }

  /** Closes the socket at once, without sending what is buffered. */
  discard(): void {
    this.stream?.destroy();
    this.end(undefined);
  }

  onDrain(): void {
    const done = this.#onDrained;
    this.#onDrained = undefined;
    done?.();
  }

  override onEnd(): void {
    // A response without a length ends with the connection.
    if (this.#exchange?.response === undefined || this.closed) super.onEnd();
    else this.#duplex.push(null);
  }

  protected onConnect(): void {
    this.#duplex.on("error", () => undefined);
    this.reusableUntilMs = this.options.clock.now() + defaultIdleMs;
    this.markIdle();
    this.markReady();
  }

  protected receive(chunk: Uint8Array): void {
    // Bytes between responses, such as a 408 before an idle timeout, must not answer the next request.
    if (this.#exchange === undefined || this.#exchange.response?.complete === true) return this.discard();
    this.receivedAtMs = this.options.clock.now();
    this.heard = true;
    this.#duplex.push(chunk);
  }

  protected flush(): void {}

  protected endCalls(error: RpcError): void {
    const exchange = this.#exchange;
    this.#exchange = undefined;
    this.stream?.resume();
    this.stream?.unref?.();
    // node:http delivers a complete response even if the connection closes right after it.
    if (exchange?.response?.complete !== true) {
      const handled = error.handled ?? "maybe";
      exchange?.finish()?.onError({ error, handled, refused: false, isConnectionLost: true });
    }
    this.#duplex.destroy();
  }

  #createAgent(target: RequestTarget): SocketAgent {
    const maxHeaderSize = 4 * (this.options.limits.maxMetadataBytes ?? maxMetadataBytes);
    return new SocketAgent(this.#duplex, target, maxHeaderSize, () => this.options.clock.soon(() => this.#onFree()));
  }

  #onSent(exchange: Http1ClientExchange): void {
    const { handler } = exchange;
    if (handler?.isOneway === true) this.#expireAfter(exchange, Math.max(0, handler.leftMs));
    handler?.onSent();
  }

  /** At its deadline, offers the socket of an unanswered one-way call to other calls. Closes it after the grace period. */
  #expireAfter(exchange: Http1ClientExchange, leftMs: number): void {
    if (leftMs === Number.POSITIVE_INFINITY) return;
    const { clock } = this.options;
    exchange.stopExpiry = startPeerTimeout(clock, leftMs, () => {
      // Closing would drop the bytes that the operating system has not accepted yet.
      if (this.traffic.unsentBytes > 0) return this.#expireAfter(exchange, unsentCheckMs);
      exchange.stopExpiry = startPeerTimeout(clock, onewayGraceMs, () => exchange.abort());
      exchange.owner.onOverdue(this);
    });
  }

  #onResponse(exchange: Http1ClientExchange, sending: Http.ClientRequest, response: Http.IncomingMessage): void {
    const fields = response.rawHeaders.map((text, i) => (i % 2 === 0 ? text.toLowerCase() : text));
    response.on("error", (error) => this.#onError(error));
    // Some servers announce their idle timeout with a 408, which crossed the request (RFC 9110, section 15.5.9).
    if (response.statusCode === 408 && !sending.shouldKeepAlive)
      return this.abort(this.#closedError(` with HTTP status 408${requestTimeoutHint}`));
    // `connection` is removed by proxies, so this response comes from the server that the other sockets lead to.
    if (!sending.shouldKeepAlive && fieldOf(fields, ConnectHeader.draining) !== undefined)
      this.options.handler.onDraining();
    exchange.response = response;
    response.on("data", (chunk: Uint8Array) => exchange.handler?.onData(chunk, 0, chunk.length));
    response.on("end", () => {
      const handler = exchange.finish();
      this.reusableUntilMs = this.options.clock.now() + idleMsOf(fields);
      if (!sending.shouldKeepAlive || !sending.writableFinished || handler?.closesConnection === true) this.discard();
      handler?.onEnd();
    });
    exchange.handler?.onResponse(response.statusCode as number, fields);
  }

  #onFree(): void {
    if (this.closed) return;
    this.#exchange = undefined;
    this.stream?.resume();
    this.markIdle();
    this.options.handler.onRoom?.();
  }

  #onDestroyed(): void {
    if (this.#exchange?.response?.complete === true) this.discard();
    else this.abort(this.#closedError());
  }

  #onError(cause: NodeJS.ErrnoException): void {
    if (cause.code === "HPE_HEADER_OVERFLOW") {
      this.abort(new RpcError("resource_exhausted", "The response headers are too large (limits.maxMetadataBytes)"));
    } else if (cause.code?.startsWith("HPE_") === true) {
      const text = `The response of ${this.address} is not valid HTTP/1.1; check the port, TLS and httpVersion`;
      this.abort(new RpcError("unavailable", `${text} (${cause.code})`));
    } else if (cause.code === "ECONNRESET") this.abort(this.#closedError());
    else this.abort(new RpcError("unavailable", `The request to ${this.address} failed: ${cause.message}`, { cause }));
  }

  #closedError(detail = ""): RpcError {
    return new RpcError("unavailable", `${this.address} closed the connection${detail}`);
  }
}

/** How long a socket may be reused after a response: well within the timeout of its `Keep-Alive` header. */
function idleMsOf(fields: readonly string[]): number {
  const seconds = /\btimeout=(\d+)/.exec(fieldOf(fields, "keep-alive") ?? "")?.[1];
  return seconds === undefined ? defaultIdleMs : Math.min(Number(seconds), 300) * 800;
}
