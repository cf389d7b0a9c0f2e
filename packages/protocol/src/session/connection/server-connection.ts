import { type ByteStream, type ByteStreamHandler, RpcError, type ServeOptions, type WireConnection } from "@pipit/core";
import {
  httpAnswer,
  Keepalive,
  lingerMs,
  lostConnection,
  PartialGuard,
  recognise,
  SlowReader,
  tlsAlert,
  unreadTimeoutMs,
  type Watched,
} from "@pipit/connection/unstable";
import { concat } from "../frames/bytes.ts";
import { featuresOf } from "../messages/packing.ts";
import { ownPreface } from "../frames/preface.ts";
import { ServerSession, type ServerSessionEvents } from "../server-session.ts";
import type { SessionHost, SessionShare } from "../session.ts";

/** With fewer unsent bytes than this, a stream does not call `onDrain` when they are sent. */
const toldBytes = 64 * 1024;

/**
 * The server's end of a connection: runs a {@link ServerSession} over the byte stream, with clock, keepalive and timeouts. Its public `on…`
 * methods are called by the session and by the stream.
 */
export class ServerConnection implements ByteStreamHandler, SessionHost, ServerSessionEvents, Watched, WireConnection {
  readonly #options: ServeOptions;
  readonly #stream: ByteStream;
  readonly #session: ServerSession;
  readonly #keepalive: Keepalive;
  readonly #guard: PartialGuard;
  /** What has come so far, if it is not our protocol. */
  #foreign: Uint8Array | undefined;
  #draining = false;
  /** Whether it had taken a call before it began to drain, so that the client may have replies to read. */
  #hasServed = false;
  #ended = false;
  readonly #reader: SlowReader;

  constructor(stream: ByteStream, options: ServeOptions, shared: SessionShare) {
    const { clock, limits, acceptor } = options;
    this.#options = options;
    this.#stream = stream;
    this.#reader = new SlowReader(stream, clock);
    this.#session = new ServerSession(
      { host: this, limits, ...shared, preface: ownPreface(limits, options.identity, featuresOf(shared.compression)) },
      acceptor,
      stream.peer,
      this,
    );
    this.#session.identity = options.caller;
    this.#keepalive = new Keepalive(clock, limits, this);
    this.#guard = new PartialGuard(clock, limits.handshakeTimeoutMs, this.#session);
    stream.start(this);
    this.#guard.check();
  }

  get receivedAtMs(): number {
    return this.#session.receivedAtMs;
  }

  /** Whether the keepalive must watch the connection. Not while reading is paused: the client's answers would not be read. */
  get busy(): boolean {
    return this.#session.openCalls > 0 && !this.#reader.isPaused;
  }

  /**
   * Takes no more calls. Closes when the running ones have ended and the client has acknowledged the go-away.
   *
   * @param why the error of calls that come later
   */
  drain(why?: RpcError): void {
    if (this.#draining || this.#ended) return;
    this.#draining = true;
    this.#hasServed = this.#session.takenCount > 0;
    this.#session.goAway(why);
    this.#checkDrained();
  }

  /** Closes now: open calls fail with `unavailable`. If a getter of a reply calls this while it is encoded, it is done at the end of the turn. */
  destroy(): void {
    if (this.#ended) return this.#stream.destroy();
    if (this.#session.encoding) return this.#options.clock.soon(() => this.destroy());
    // Or the end of the last call would wait for a client that reads its replies.
    this.#draining = false;
    this.#session.abandon(new RpcError("unavailable", "The server is closing", { handled: "maybe" }));
    this.#end();
  }

  ping(): void {
    this.#session.ping();
  }

  onSilent(silentMs: number): void {
    this.#gone(
      new RpcError("unavailable", `${this.#stream.peer.address} gave no sign of life for ${Math.round(silentMs)} ms`),
    );
    this.#stream.destroy();
  }

  nowMs(): number {
    return this.#options.clock.now();
  }

  scheduleFlush(): void {
    this.#options.clock.soon(() => this.#flush());
  }

  terminate(error: RpcError | undefined): void {
    this.#session.attach(this.#stream);
    this.#session.flush();
    this.#gone(error ?? new RpcError("unavailable", "The connection was closed"));
    this.#end();
  }

  onForeign(bytes: Uint8Array): void {
    this.#answerForeign(bytes);
  }

  onPreface(): void {
    this.#session.attach(this.#stream);
  }

  onIdle(): void {
    if (this.#draining) this.#checkDrained();
  }

  onData(chunk: Uint8Array): void {
    this.#receive(chunk, false);
  }

  onBorrowed(chunk: Uint8Array): void {
    this.#receive(chunk, true);
  }

  onDrain(): void {
    if (this.#reader.onDrain()) {
      this.#guard.check();
      if (this.busy) this.#keepalive.watch();
      this.#checkDrained();
    }
    this.#session.onDrain();
  }

  /** The client has closed the connection: running calls are cancelled. */
  onEnd(): void {
    this.#gone(new RpcError("unavailable", `${this.#stream.peer.address} hung up`));
    this.#end();
  }

  onClose(error: Error | undefined): void {
    this.#ended = true;
    this.#reader.stopTimer();
    this.#gone(lostConnection(this.#stream.peer.address, error));
    this.#options.onGone();
  }

  #receive(chunk: Uint8Array, borrowed: boolean): void {
    if (this.#foreign !== undefined) return this.#answerForeign(concat(this.#foreign, chunk));
    this.#session.receive(chunk, this.#options.clock.now(), borrowed);
    this.#guard.check();
    if (this.busy) this.#keepalive.watch();
  }

  #flush(): void {
    this.#session.flush();
    const { unsentBytes } = this.#stream;
    if (this.#reader.isPaused || this.#ended || unsentBytes <= this.#options.limits.maxUnsentBytes) return;
    if (unsentBytes <= toldBytes) return;
    this.#reader.pause();
    // While reading is paused, a half-received frame cannot be completed, and no sign of life be seen.
    this.#guard.stop();
    this.#keepalive.stop();
  }

  #checkDrained(): void {
    if (!this.#draining || this.#session.openCalls > 0) return;
    if (this.#session.goAwayAcked) return this.#end(this.#hasServed ? unreadTimeoutMs : lingerMs);
    // A client that never acknowledges must not delay the end, unless it is still reading its last replies.
    this.#reader.wait(lingerMs, () => this.#end(this.#stream.unsentBytes > 0 ? unreadTimeoutMs : lingerMs));
  }

  /** Sends what is written, and ends the connection in order. */
  #end(patienceMs: number = lingerMs): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#session.flush();
    this.#reader.end(patienceMs);
  }

  #gone(error: RpcError): void {
    this.#keepalive.stop();
    this.#guard.stop();
    this.#session.end(error);
  }

  #answerForeign(bytes: Uint8Array): void {
    if (this.#ended) return;
    const foreign = recognise(bytes);
    this.#foreign = bytes;
    if (foreign === "http_partial") {
      this.#reader.wait(this.#options.limits.handshakeTimeoutMs, () => this.#stream.destroy());
      return;
    }
    if (foreign === "http") this.#stream.write(httpAnswer(bytes, this.#options.acceptor.ready()));
    else if (foreign === "tls") this.#stream.write(tlsAlert);
    else {
      this.#session.attach(this.#stream);
      this.#session.flush();
    }
    this.#gone(new RpcError("unavailable", `${this.#stream.peer.address} does not speak Pipit`));
    this.#end();
  }
}
