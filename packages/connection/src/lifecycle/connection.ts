import type { ByteStream, ByteStreamHandler, EndOptions, RpcError } from "@pipit/core";
import type { Keepalive } from "../liveness/keepalive.ts";
import { StallDetector, type StallTarget } from "../liveness/stall-detector.ts";
import { Traffic } from "../liveness/traffic.ts";

/**
 * The part of a connection that clients and servers share: reading, stall detection, keepalive and closing once.
 * Members of this class run per read or per connection. Per-call code stays in the protocols, where it is monomorphic.
 */
export abstract class Connection<O extends Pick<EndOptions, "clock" | "limits">> implements ByteStreamHandler {
  /** True once the connection has closed and ended its calls. Later input is ignored. */
  closed = false;
  readonly traffic: Traffic = new Traffic();
  readonly options: O;
  /** The keepalive monitor, if the protocol supports pings. It is stopped when the connection closes. */
  protected readonly keepalive: Keepalive | undefined = undefined;
  /** The protocol parser's progress, which the stall detector checks for partly received frames and messages. */
  protected abstract readonly session: StallTarget;
  #stallDetector: StallDetector | undefined;

  constructor(options: O) {
    this.options = options;
  }

  /** The number of calls that have not ended. */
  abstract get openCalls(): number;
  abstract onDrain(): void;
  abstract onEnd(): void;
  abstract onClose(error: Error | undefined): void;
  /** Parses received bytes. A borrowed chunk is valid only until this method returns. */
  protected abstract receive(chunk: Uint8Array, isBorrowed: boolean): void;
  /** Writes buffered output to the stream. */
  protected abstract flush(): void;
  /** Ends all open calls with `reason`, and frees the protocol's memory and timers. Called once. */
  protected abstract endCalls(reason: RpcError): void;

  /** Whether a message is being encoded. A close requested meanwhile, by a getter on the message, is deferred. */
  protected get isEncoding(): boolean {
    return false;
  }

  /** Parses bytes received from the socket. To save allocations, a protocol may also implement `onBorrowed`. */
  onData(chunk: Uint8Array): void {
    // An `onBorrowed` calls `read(chunk, true)`, and is only for protocols that copy the bytes that they keep.
    this.read(chunk, false);
  }

  protected read(chunk: Uint8Array, isBorrowed: boolean): void {
    if (this.closed) return;
    this.traffic.countRead(chunk.length);
    this.receive(chunk, isBorrowed);
    this.checkStall();
    if (!this.closed) this.keepalive?.heartbeat.onRead();
  }

  /** Wraps the connection's stream, so that keepalive and stall detection see its writes and pauses. */
  protected meter(stream: ByteStream): ByteStream {
    return this.traffic.meter(stream, () => {
      if (!this.closed) this.keepalive?.heartbeat.onPause();
    });
  }

  /** Starts the stall timeout if the rest of a handshake, frame or message has yet to arrive from the peer. */
  protected checkStall(): void {
    const { clock, limits } = this.options;
    this.#stallDetector ??= new StallDetector(clock, this.traffic);
    this.#stallDetector.check(this.session, limits.handshakeTimeoutMs);
  }

  protected stopStallTimer(): void {
    this.#stallDetector?.stop();
  }

  /** Stops the timers and ends the open calls, without closing the stream. Later invocations do nothing. */
  protected release(reason: RpcError): void {
    if (this.closed) return;
    this.closed = true;
    this.keepalive?.stop();
    this.keepalive?.heartbeat.stop();
    this.stopStallTimer();
    this.endCalls(reason);
  }
}
