import { lingerMs, serverClosing, unreadTimeoutMs } from "@pipit/connection/internal";
import { BaseServerConnection, Keepalive, type KeepaliveTarget } from "@pipit/connection/unstable";
import { type ByteStream, RpcError, type ServeOptions } from "@pipit/core";
import { ErrorCode, type Http2Fault } from "./frames.ts";
import type { RequestHeaders } from "./headers.ts";
import type { Http2Host, Http2SessionOptions } from "./http2-session.ts";
import type { Http2Stream } from "./http2-stream.ts";
import { acknowledgeKeepalive, keepalivePayload } from "./keepalive-ping.ts";
import { Http2ServerSession, type RequestAcceptor } from "./server-session.ts";
import { StalledReplies } from "./stalled-replies.ts";

/** The payload of the pings that follow the first GOAWAY. Their acks show that the client has read the GOAWAY. */
const drainPing = new TextEncoder().encode("draining");

/** Runs an {@link Http2ServerSession} over a byte stream. */
export abstract class Http2ServerConnection
  extends BaseServerConnection
  implements Http2Host, RequestAcceptor, KeepaliveTarget
{
  readonly session: Http2ServerSession;
  /** The client's protocol violation, if that closed the connection. */
  fault: Http2Fault | undefined;
  protected override readonly keepalive: Keepalive = new Keepalive(this.options.clock, this.options.limits, this);
  /**
   * Whether a drained connection stays open until the client closes it. A client such as grpc-js fails the streams
   * that it has received, but not read yet, when the connection ends.
   */
  protected letsClientClose = false;
  #isDraining = false;
  /**
   * Number of acks received for the pings sent after the first GOAWAY. Two prove that no requests are in flight:
   * clients built on nghttp2, such as Node's, acknowledge a ping before they send their queued requests.
   */
  #drainAcks = 0;
  /** Created on first use, to keep the memory of idle connections low. */
  #stalledReplies: StalledReplies | undefined = undefined;

  constructor(stream: ByteStream, options: ServeOptions, http2: Omit<Http2SessionOptions, "host">) {
    super(stream, options);
    this.session = new Http2ServerSession({ ...http2, host: this }, this);
    this.session.attach(this.stream, options.clock.now());
    this.checkStall();
  }

  abstract onRequest(stream: Http2Stream, headers: RequestHeaders, hasBody: boolean): void;

  get openCalls(): number {
    return this.session.openStreams;
  }

  get receivedAtMs(): number {
    return this.session.receivedAtMs;
  }

  get isBlocked(): boolean {
    return this.session.sender.queue.heldBytes > 0;
  }

  protected override get isEncoding(): boolean {
    return this.session.sender.encoding;
  }

  /** Shuts down gracefully with two GOAWAY frames (RFC 9113, section 6.8). Late requests are refused, not lost. */
  drain(): void {
    if (this.#isDraining || this.isEnded) return;
    this.#isDraining = true;
    this.session.goAway();
    this.session.ping(drainPing);
    // A client that never acknowledges must not delay the close.
    this.closeTimer.wait(lingerMs, () => this.#finishDrain());
  }

  /** Rejects the connection with GOAWAY and closes it soon, so that the client can retry its requests elsewhere. */
  protected reject(why: RpcError): void {
    this.#isDraining = true;
    this.session.finishGoAway(why.message);
    this.closeTimer.wait(lingerMs, () => this.end(why));
  }

  ping(): void {
    this.session.ping(keepalivePayload(this.traffic));
  }

  scheduleFlush(): void {
    this.options.clock.soon(() => {
      this.flush();
      this.applyBackpressure();
    });
  }

  terminate(fault: Http2Fault): void {
    this.fault = fault;
    this.end(new RpcError("unavailable", fault.message));
  }

  onIdle(): void {
    // Deferred, because the last stream may end while its frames are being written.
    if (this.#isDraining) this.options.clock.soon(() => this.#endIfDrained());
  }

  onPong(data: Uint8Array): void {
    acknowledgeKeepalive(this.traffic, data);
    if (!this.#isDraining || data[0] !== drainPing[0]) return;
    if (this.#drainAcks++ === 0) this.session.ping(drainPing);
    else this.#finishDrain();
  }

  onBorrowed(chunk: Uint8Array): void {
    this.read(chunk, true);
  }

  override onDrain(): void {
    super.onDrain();
    this.flush();
  }

  protected override shutDown(reason: RpcError): void {
    this.session.finishGoAway();
    this.end(reason);
  }

  protected receive(chunk: Uint8Array): void {
    this.session.receive(chunk, this.options.clock.now());
    if (this.busy) this.keepalive.start();
  }

  protected flush(): void {
    const { session } = this;
    session.sender.flush();
    if (!session.hasExcessReplies) return;
    (this.#stalledReplies ??= new StalledReplies(session, this.options.clock, this.traffic)).start();
  }

  protected endCalls(reason: RpcError): void {
    this.#stalledReplies?.stop();
    this.session.end(this.fault?.code ?? ErrorCode.cancel, reason.message);
  }

  #finishDrain(): void {
    if (this.isEnded || this.session.isFinal) return;
    this.closeTimer.stop();
    this.session.finishGoAway();
    this.#endIfDrained();
  }

  #endIfDrained(): void {
    if (this.isEnded || !this.session.isFinal || this.session.busyCount > 0) return;
    const end = (): void => this.end(serverClosing());
    // A client that has not answered the pings will not close either.
    if (this.letsClientClose && this.#drainAcks > 0) this.closeTimer.wait(unreadTimeoutMs, end);
    else end();
  }
}
