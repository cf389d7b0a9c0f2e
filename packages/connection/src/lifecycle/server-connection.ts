import { type ByteStream, RpcError, type ServeOptions, type StreamPeer, type WireConnection } from "@pipit/core";
import { debugLog } from "@pipit/core/internal";
import { Connection } from "./connection.ts";
import { CloseTimer, lingerMs } from "../liveness/close-timer.ts";
import { keepaliveTimeout } from "../liveness/keepalive.ts";
import { unsentLimitOf } from "../limits/message-size.ts";
import type { ReadGate } from "../limits/read-gate.ts";
import { lostConnection } from "./lost-connection.ts";

/** How often a connection that the client has ended checks whether decompression is done, in milliseconds. */
const decompressionCheckMs = 10;

/** The error of calls that are open when the server closes their connection. */
export function serverClosing(): RpcError {
  return new RpcError("unavailable", "The server is closing", { handled: "maybe" });
}

/** The server side of a connection: applies backpressure to a client that does not read, and closes in order. */
export abstract class BaseServerConnection extends Connection<ServeOptions> implements WireConnection {
  protected readonly stream: ByteStream;
  protected readonly closeTimer: CloseTimer;
  /** True once this side has ended the stream, or the stream has closed. */
  protected isEnded = false;
  /** Pauses reading when memory is short. Undefined for protocols that withhold flow-control credit instead. */
  protected readonly gate: ReadGate | undefined = undefined;

  constructor(stream: ByteStream, options: ServeOptions) {
    super(options);
    this.stream = this.meter(stream);
    this.closeTimer = new CloseTimer(this.stream, options.clock, this.traffic);
    stream.start(this);
  }

  abstract drain(why?: RpcError): void;

  get peer(): StreamPeer {
    return this.stream.peer;
  }

  /** Whether keepalive must run. False while reading is paused, because the client's pongs would not be read. */
  get busy(): boolean {
    return this.openCalls > 0 && !this.closeTimer.isPaused;
  }

  destroy(): void {
    if (this.isEnded) return this.stream.destroy();
    if (this.isEncoding) return this.options.clock.soon(() => this.destroy());
    this.shutDown(serverClosing());
  }

  onKeepaliveTimeout(silentMs: number): void {
    this.release(keepaliveTimeout(this.peer.address, silentMs));
    this.stream.destroy();
  }

  onDrain(): void {
    if (!this.closeTimer.resume()) return;
    if (this.gate?.isPaused === true) this.stream.pause();
    this.onResume();
  }

  /** The client has half-closed the stream, and reads no more replies. */
  onEnd(): void {
    this.#endAfterDecompression(lingerMs);
  }

  /** Waits up to `leftMs` for one-way calls to start, since their callers have already seen them succeed. */
  #endAfterDecompression(leftMs: number): void {
    if (leftMs > 0 && this.isDecompressingOneways)
      this.options.clock.after(decompressionCheckMs, () => this.#endAfterDecompression(leftMs - decompressionCheckMs));
    else this.end(new RpcError("unavailable", "The client closed the connection"));
  }

  /** Whether a request is being decompressed, and no open call is known to have a reply, which a close would cancel. */
  protected get isDecompressingOneways(): boolean {
    return false;
  }

  onClose(error: Error | undefined): void {
    this.isEnded = true;
    this.closeTimer.stop();
    if (!this.closed) this.release(lostConnection(this.peer.address, error));
    this.onGone();
  }

  /** Whether reading is paused because more than `limits.maxUnsentBytes` are waiting for the client. */
  get isBackedUp(): boolean {
    return this.closeTimer.isPaused;
  }

  /** Pauses or resumes reading on behalf of the {@link gate}. */
  setPaused(isPaused: boolean): void {
    if (isPaused) this.stream.pause();
    else if (!this.closeTimer.isPaused) this.stream.resume();
  }

  protected override release(reason: RpcError): void {
    if (!this.closed) debugLog?.(`connection from ${this.peer.address}: closed: ${reason.message}`);
    super.release(reason);
    this.gate?.open();
  }

  /** Closes the connection on behalf of {@link destroy}. Override it to notify the client first. */
  protected shutDown(reason: RpcError): void {
    this.end(reason);
  }

  /** Called when the byte stream (socket) has closed. Notifies the listener that the connection is gone. */
  protected onGone(): void {
    this.options.onGone();
  }

  /** Pauses reading while more than `limits.maxUnsentBytes` are waiting for the client to read them. */
  protected applyBackpressure(): void {
    if (this.isEnded || this.closeTimer.isPaused) return;
    if (this.stream.unsentBytes <= unsentLimitOf(this.options.limits)) return;
    this.closeTimer.pause();
    // The client cannot complete a message now, so other connections must not wait for it.
    if (this.gate?.isPaused === false) this.gate.open();
    // Neither the rest of a frame nor a pong can arrive while reading is paused.
    this.stopStallTimer();
    if (!this.busy) this.keepalive?.stop();
  }

  /** Called when backpressure ends and reading resumes. Restarts stall detection and keepalive. */
  protected onResume(): void {
    this.checkStall();
    if (this.busy) this.keepalive?.start();
  }

  /** Flushes, cancels the open calls with `reason`, and half-closes the stream. */
  protected end(reason: RpcError): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.flush();
    this.release(reason);
    this.closeTimer.end();
  }

  /** Flushes and half-closes the stream, but keeps parsing input. @param timeoutMs see {@link CloseTimer.end} */
  protected halfClose(timeoutMs?: number): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.flush();
    this.closeTimer.end(timeoutMs);
  }
}
