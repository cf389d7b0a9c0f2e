import type { Reader } from "@pipit/codec";
import type { ByteStream, ByteStreamHandler, Clock, StreamPeer } from "@pipit/core";
import { Keepalive, lingerMs, PartialGuard, type SlabPool, SlowReader, type Watched } from "@pipit/connection/unstable";
import { ErrorCode, type Http2Fault } from "./frames.ts";
import type { RequestHead } from "./headers.ts";
import type { Http2Host } from "./http2-session.ts";
import type { Http2Stream } from "./http2-stream.ts";
import type { Http2Limits } from "./limits.ts";
import { Http2ServerSession, type RequestAcceptor } from "./server-session.ts";

/** Payload of the ping that follows the first GOAWAY: its answer says that the client has read that. */
const drainPing = new TextEncoder().encode("draining");

/** What a {@link Http2ServerConnection} is made with. */
export interface ServerConnectionOptions {
  readonly clock: Clock;
  readonly limits: Http2Limits;
  readonly slabs: SlabPool;
  /** See {@link Http2SessionOptions}. */
  readonly reader: Reader;
  /** Silence after which a ping is sent while streams are open, and the longest wait for its answer, in milliseconds. */
  readonly keepaliveMs: number;
  readonly keepaliveTimeoutMs: number;
  onRequest(session: Http2ServerSession, stream: Http2Stream, head: RequestHead, hasBody: boolean): void;
  /** The connection is closed, and all of its streams have ended. `fault`: the client broke the protocol. */
  onClosed(fault: Http2Fault | undefined): void;
}

/**
 * The server's end of a connection: runs an {@link Http2ServerSession} over a byte stream, with clock, keepalive and timeouts. It is also the
 * handler of the byte stream. The owner of the stream may pass bytes that it has read before.
 */
export class Http2ServerConnection implements ByteStreamHandler, Http2Host, RequestAcceptor, Watched {
  readonly session: Http2ServerSession;
  readonly #options: ServerConnectionOptions;
  readonly #stream: ByteStream;
  readonly #keepalive: Keepalive;
  readonly #guard: PartialGuard;
  #fault: Http2Fault | undefined;
  #isDraining = false;
  /**
   * Answers to the pings after the first GOAWAY. It takes two to know that no more requests are on their way: clients built on nghttp2, such as
   * those in Node, answer a ping before they send the requests that they have queued.
   */
  #drainPings = 0;
  #isEnded = false;
  readonly #reader: SlowReader;

  constructor(stream: ByteStream, options: ServerConnectionOptions) {
    const { clock, limits, slabs, reader } = options;
    this.#options = options;
    this.#stream = stream;
    this.#reader = new SlowReader(stream, clock);
    this.session = new Http2ServerSession({ host: this, limits, slabs, reader }, this);
    this.#keepalive = new Keepalive(clock, options, this);
    this.#guard = new PartialGuard(clock, limits.handshakeTimeoutMs, this.session);
    this.session.sender.attach(stream);
    this.#guard.check();
  }

  get peer(): StreamPeer {
    return this.#stream.peer;
  }

  get receivedAtMs(): number {
    return this.session.receivedAtMs;
  }

  /** Whether the keepalive must watch the connection. Not while reading is paused: the client's answers would not be read. */
  get busy(): boolean {
    return this.session.openStreams > 0 && !this.#reader.isPaused;
  }

  /** Takes no more requests, and closes when the open ones have ended. None is lost: those that come too late are refused. */
  drain(): void {
    if (this.#isDraining || this.#isEnded) return;
    this.#isDraining = true;
    this.session.goAway();
    this.session.ping(drainPing);
    // A client that never answers must not delay the end.
    this.#reader.wait(lingerMs, () => this.#finishDrain());
  }

  /** Takes no request at all: the client may send them elsewhere. */
  turnAway(): void {
    this.#isDraining = true;
    this.session.finishGoAway();
    this.#reader.wait(lingerMs, () => this.#end(ErrorCode.noError, "The server is full"));
  }

  /** Closes now: open streams are reset. */
  destroy(): void {
    if (this.#isEnded) return this.#stream.destroy();
    if (this.session.sender.encoding) return this.#options.clock.soon(() => this.destroy());
    this.session.finishGoAway();
    this.#end(ErrorCode.cancel, "The server is closing");
  }

  ping(): void {
    this.session.ping();
  }

  onSilent(silentMs: number): void {
    this.session.end(ErrorCode.cancel, `The client gave no sign of life for ${Math.round(silentMs)} ms`);
    this.#stream.destroy();
  }

  scheduleFlush(): void {
    this.#options.clock.soon(() => this.#flush());
  }

  terminate(fault: Http2Fault | undefined): void {
    this.#fault = fault;
    this.#end(fault?.code ?? ErrorCode.noError, fault?.message ?? "The connection was closed");
  }

  onRequest(stream: Http2Stream, head: RequestHead, hasBody: boolean): void {
    this.#options.onRequest(this.session, stream, head, hasBody);
  }

  onIdle(): void {
    // Later, since the last stream may end while its frames are being written.
    if (this.#isDraining) this.#options.clock.soon(() => this.#endIfDrained());
  }

  onPong(data: Uint8Array): void {
    if (!this.#isDraining || data[0] !== drainPing[0]) return;
    if (this.#drainPings++ === 0) this.session.ping(drainPing);
    else this.#finishDrain();
  }

  onData(chunk: Uint8Array): void {
    if (this.#isEnded) return;
    this.session.receive(chunk, this.#options.clock.now());
    this.#guard.check();
    if (this.busy) this.#keepalive.watch();
  }

  onBorrowed(chunk: Uint8Array): void {
    this.onData(chunk);
  }

  onDrain(): void {
    if (this.#reader.onDrain()) {
      this.#guard.check();
      if (this.busy) this.#keepalive.watch();
    }
    this.session.sender.flush();
  }

  /** The client has ended its half: it reads no more responses. */
  onEnd(): void {
    this.#end(ErrorCode.cancel, "The client has closed the connection");
  }

  onClose(error: Error | undefined): void {
    this.#isEnded = true;
    this.#reader.stopTimer();
    this.#gone(ErrorCode.cancel, error?.message ?? "The connection was closed");
    this.#options.onClosed(this.#fault);
  }

  #flush(): void {
    this.session.sender.flush();
    if (this.#reader.isPaused || this.#isEnded) return;
    if (this.#stream.unsentBytes <= this.#options.limits.maxUnsentBytes) return;
    // The client sends frames that need an answer, and does not read the answers.
    this.#reader.pause();
    this.#guard.stop();
    this.#keepalive.stop();
  }

  #finishDrain(): void {
    if (this.#isEnded || this.session.isFinal) return;
    this.#reader.stopTimer();
    this.session.finishGoAway();
    this.#endIfDrained();
  }

  #endIfDrained(): void {
    if (this.session.isFinal && this.session.busyCount === 0) this.#end(ErrorCode.noError, "The server is closing");
  }

  /** Sends what is written, and ends the connection in order. */
  #end(code: number, reason: string): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.session.sender.flush();
    this.#gone(code, reason);
    this.#reader.end();
  }

  #gone(code: number, reason: string): void {
    this.#keepalive.stop();
    this.#guard.stop();
    this.session.end(code, reason);
  }
}
