import type { Reader } from "@pipit/codec";
import {
  type ByteStream,
  type ByteStreamHandler,
  type ByteTransport,
  type Clock,
  RpcError,
  type StreamPeer,
} from "@pipit/core";
import {
  Keepalive,
  linger,
  lostConnection,
  openStream,
  PartialGuard,
  type SlabPool,
  type Watched,
} from "@pipit/connection/unstable";
import { Http2ClientSession } from "./client-session.ts";
import { ErrorCode, type Http2Fault, nameOfError } from "./frames.ts";
import type { HeaderFields } from "./hpack-decoder.ts";
import type { HeaderBlock } from "./hpack-encoder.ts";
import type { Http2Host } from "./http2-session.ts";
import type { Http2Stream, StreamHandler } from "./http2-stream.ts";
import type { Http2Limits } from "./limits.ts";

/**
 * Least time between two pings if the server has sent no HEADERS or DATA between them, in milliseconds. gRPC's servers close connections
 * that ping more often.
 */
const patientMs = 310_000;

/** What a {@link Http2ClientConnection} is made with. */
export interface ClientConnectionOptions {
  readonly clock: Clock;
  readonly limits: Http2Limits;
  readonly slabs: SlabPool;
  /** See {@link Http2SessionOptions}. */
  readonly reader: Reader;
  /** The name that the server's certificate must be for. Default: the host of the address. */
  readonly serverName?: string | undefined;
  /** Longest time until the byte stream is open, in milliseconds. */
  readonly connectTimeoutMs: number;
  /** Silence after which a ping is sent while streams are open, and the longest wait for its answer, in milliseconds. */
  readonly keepaliveMs: number;
  readonly keepaliveTimeoutMs: number;
  readonly events: ConnectionEvents;
}

/** Events of a connection, for its owner. */
export interface ConnectionEvents {
  /** The byte stream is open. */
  onConnected(): void;
  /** More streams may be opened, after `canOpen` was false. */
  onRoom(): void;
  /** Open no more streams here. Those that the server has not taken are reset with `refusedStream`. */
  onDraining(): void;
  /** The server's SETTINGS have come: it speaks HTTP/2. */
  onSpoken(): void;
  /** See {@link Http2ClientSession.askWhetherRead}. */
  onRead(): void;
  /** A frame of a type that HTTP/2 does not have. */
  onExtension(type: number, payload: Uint8Array): void;
  /** The connection is closed, and all of its streams have ended. Called once, last. `error` is undefined if we closed it. */
  onClosed(error: RpcError | undefined): void;
}

/** The client's end of a connection: connects, then runs an {@link Http2ClientSession} over the byte stream. */
export class Http2ClientConnection implements ByteStreamHandler, Http2Host, Watched {
  readonly address: string;
  state: "connecting" | "ready" | "draining" | "closed" = "connecting";
  readonly session: Http2ClientSession;
  /** Why the connection is closed, before its streams are reset. */
  lostBy: RpcError | undefined;
  readonly #options: ClientConnectionOptions;
  readonly #keepalive: Keepalive;
  /** Content frames of the server at the last ping. While there are no more, the next ping must wait. */
  #contentAtPing = -1;
  /** The same for {@link ask}. So there may be two pings, one more than the servers want; they close a connection after the third that is too early. */
  #contentAtAsk = -1;
  readonly #guard: PartialGuard;
  /** Aborts the attempt to connect, while there is one. */
  #connecting: AbortController | undefined = new AbortController();
  #stream: ByteStream | undefined;
  #isClosing = false;
  /** What the server said was wrong, for the error when it closes the connection. */
  #complaint = "";
  #stopLinger: (() => void) | undefined;

  constructor(transport: ByteTransport, address: string, options: ClientConnectionOptions) {
    const { clock, limits, slabs, reader } = options;
    this.address = address;
    this.#options = options;
    this.session = new Http2ClientSession({ host: this, limits, slabs, reader }, this);
    this.#keepalive = new Keepalive(clock, this, this);
    this.#guard = new PartialGuard(clock, limits.handshakeTimeoutMs, this.session);
    void this.#connect(transport);
  }

  get peer(): StreamPeer | undefined {
    return this.#stream?.peer;
  }

  get keepaliveMs(): number {
    const { keepaliveMs } = this.#options;
    return this.session.contentFrames === this.#contentAtPing ? Math.max(keepaliveMs, patientMs) : keepaliveMs;
  }

  get keepaliveTimeoutMs(): number {
    return this.#options.keepaliveTimeoutMs;
  }

  get canOpen(): boolean {
    return !this.#isClosing && this.session.canOpen;
  }

  get receivedAtMs(): number {
    return this.session.receivedAtMs;
  }

  get busy(): boolean {
    return this.session.openStreams > 0;
  }

  /** Opens a stream, if {@link canOpen}. `isEnd`: the request has no body. */
  open(handler: StreamHandler, block: HeaderBlock, literals: HeaderFields, isEnd: boolean): Http2Stream {
    const stream = this.begin(handler);
    this.session.sender.sendHeaders(stream, block, literals, isEnd);
    return stream;
  }

  /** The same for a request whose head the caller sends next. */
  begin(handler: StreamHandler): Http2Stream {
    if (this.session.openStreams === 0) this.#wake();
    return this.session.begin(handler);
  }

  /** An idle connection does not keep the process alive, and one with calls does. */
  #wake(): void {
    this.#stream?.ref?.();
    this.#keepalive.watch();
  }

  /** Opens no more streams, lets the open ones end, then closes. */
  close(): void {
    if (this.#isClosing || this.state === "closed") return;
    this.#isClosing = true;
    if (this.session.openStreams === 0) this.destroy();
  }

  /** Closes now: open streams are reset. */
  destroy(error?: RpcError): void {
    if (this.state === "closed") return;
    if (this.session.sender.encoding) return this.#options.clock.soon(() => this.destroy(error));
    const reason = error ?? new RpcError("unavailable", `The connection to ${this.address} was closed`);
    this.session.sender.flush();
    this.#connecting?.abort(reason);
    this.#stream?.end();
    this.#finish(reason, error);
  }

  ping(): void {
    this.#contentAtPing = this.session.contentFrames;
    this.session.ping();
  }

  /** Sends a ping beside those of the keepalive. Returns false if the server has sent no content since the last one. */
  ask(): boolean {
    const { contentFrames } = this.session;
    if (contentFrames === this.#contentAtAsk) return false;
    this.#contentAtAsk = contentFrames;
    this.session.ping();
    return true;
  }

  onSilent(silentMs: number): void {
    this.#lose(new RpcError("unavailable", `${this.address} gave no sign of life for ${Math.round(silentMs)} ms`));
  }

  scheduleFlush(): void {
    this.#options.clock.soon(() => this.session.sender.flush());
  }

  terminate(fault: Http2Fault | undefined): void {
    this.session.sender.flush();
    this.#stream?.end();
    const isSilent = this.session.receivedAtMs === 0; // as a server that hangs, or waits for its client to speak another protocol
    const broken = isSilent ? "was accepted, and then nothing came; check the port" : `broke HTTP/2: ${fault?.message}`;
    const text = fault === undefined ? "was closed" : broken;
    const error = new RpcError("unavailable", `The connection to ${this.address} ${text}`, { cause: fault });
    this.#finish(error, error);
  }

  onReady(): void {
    this.#options.events.onSpoken();
  }

  onRead(): void {
    this.#options.events.onRead();
  }

  onExtension(type: number, payload: Uint8Array): void {
    this.#options.events.onExtension(type, payload);
  }

  onRoom(): void {
    this.#options.events.onRoom();
  }

  onGoAway(code: number, reason: string): void {
    if (code !== ErrorCode.noError) this.#complaint = `: it reported ${nameOfError(code)}${reason && `, "${reason}"`}`;
    if (this.state === "ready") this.state = "draining";
    this.#options.events.onDraining();
    if (this.session.openStreams === 0) this.destroy();
  }

  onIdle(): void {
    this.#stream?.unref?.();
    // A handler that is told of the end may open the next stream.
    if (this.#isClosing || this.session.isLeaving) this.#options.clock.soon(() => this.#closeIfIdle());
  }

  onPong(): void {
    // The keepalive sees that bytes have come.
  }

  onData(chunk: Uint8Array): void {
    if (this.state === "closed") return;
    const wasPatient = this.session.contentFrames === this.#contentAtPing;
    this.session.receive(chunk, this.#options.clock.now());
    this.#guard.check();
    if (wasPatient && this.session.contentFrames !== this.#contentAtPing) this.#watchAnew();
  }

  onBorrowed(chunk: Uint8Array): void {
    this.onData(chunk);
  }

  onDrain(): void {
    this.session.sender.flush();
  }

  onEnd(): void {
    this.#stream?.end();
    const error = new RpcError("unavailable", `${this.address} closed the connection${this.#advice()}`);
    this.#finish(error, this.#isClosing ? undefined : error);
  }

  onClose(error: Error | undefined): void {
    this.#stopLinger?.();
    if (this.state === "closed") return;
    const lost = lostConnection(this.address, error, this.#advice());
    this.#finish(lost, this.#isClosing ? undefined : lost);
  }

  /** A server that hangs up before it says anything probably speaks another protocol. */
  #advice(): string {
    return this.session.isReady
      ? this.#complaint
      : " before it spoke HTTP/2; check the port, and whether it expects TLS";
  }

  async #connect(transport: ByteTransport): Promise<void> {
    const { events } = this.#options;
    let stream: ByteStream;
    try {
      stream = await openStream(transport, this.address, this.#options, this.#connecting as AbortController);
    } catch (error) {
      return this.#lose(error as RpcError);
    }
    this.#connecting = undefined;
    if (this.state === "closed") return stream.destroy();
    this.#stream = stream;
    this.state = "ready";
    stream.start(this);
    this.session.sender.attach(stream);
    this.#guard.check();
    this.#keepalive.watch();
    if (this.session.openStreams === 0) stream.unref?.();
    events.onConnected();
  }

  /** The server goes on to talk, so a later silence may be asked about sooner. */
  #watchAnew(): void {
    this.#keepalive.stop();
    if (this.busy && this.state !== "closed") this.#keepalive.watch();
  }

  #closeIfIdle(): void {
    if (this.session.openStreams === 0) this.destroy();
  }

  #lose(error: RpcError): void {
    this.#stream?.destroy();
    this.#finish(error, error);
  }

  /** The only place where `state` becomes `closed`: resets the open streams, then tells the owner. */
  #finish(reason: RpcError, error: RpcError | undefined): void {
    if (this.state === "closed") return;
    this.state = "closed";
    // On a connection that was never open nothing was sent.
    this.lostBy = this.#stream === undefined ? RpcError.with(reason, reason.message, { handled: "no" }) : reason;
    this.#keepalive.stop();
    this.#guard.stop();
    if (this.#stream !== undefined) this.#stopLinger = linger(this.#options.clock, this.#stream);
    this.session.end(ErrorCode.cancel, reason.message);
    this.#options.events.onClosed(error);
  }
}
