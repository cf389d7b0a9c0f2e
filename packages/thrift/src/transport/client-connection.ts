import {
  type ByteStream,
  type ByteStreamHandler,
  type ByteTransport,
  type ClientConnection,
  type ConnectOptions,
  type Method,
  type OutgoingCall,
  type OutgoingStream,
  RpcError,
  type StreamPeer,
} from "@pipit/core";
import {
  CallRing,
  type Guarded,
  HeldBytes,
  linger,
  lostConnection,
  openStream,
  PartialGuard,
  rawMessages,
} from "@pipit/connection/unstable";
import { BufferedSplitter } from "../protocol/buffered-splitter.ts";
import { FrameSplitter } from "../protocol/frame-splitter.ts";
import { HeadReader, MessageType } from "../protocol/message-head.ts";
import { isBeginning, type MessageSink, type MessageSplitter } from "../protocol/message-splitter.ts";
import { type CallOwner, ThriftClientCall } from "./client-call.ts";
import type { MethodFormat } from "./formats.ts";
import { MessageOutput } from "./message-output.ts";
import type { ThriftShare } from "./thrift-share.ts";

/**
 * Many servers close connections that are idle for some time, which is no failure. One that is closed sooner after its last call has probably been
 * ended with its server.
 */
const idleMs = 3000;

/** The client's end of a connection. Each call has a number, which comes back with its reply, so many can be open. */
export class ThriftClientConnection implements ClientConnection, ByteStreamHandler, MessageSink, Guarded, CallOwner {
  readonly address: string;
  /** Thrift does not tell it. */
  readonly server = undefined;
  readonly share: ThriftShare;
  readonly maxMessageBytes: number;
  state: ClientConnection["state"] = "connecting";
  heard = false;
  frames = 0;
  chunks = 0;
  readonly #options: ConnectOptions;
  readonly #calls = new CallRing<ThriftClientCall>();
  readonly #formats = new Map<Method, MethodFormat>();
  readonly #connecting = new AbortController();
  readonly #splitter: MessageSplitter;
  readonly #head = new HeadReader();
  readonly #held: HeldBytes;
  readonly #guard: PartialGuard;
  #stream: ByteStream | undefined;
  #output: MessageOutput | undefined;
  #lastSeqid = 0;
  #isClosing = false;
  #idleSinceMs = 0;
  #stopLinger: (() => void) | undefined;

  constructor(streams: ByteTransport, address: string, options: ConnectOptions, share: ThriftShare) {
    const { clock, limits } = options;
    this.address = address;
    this.share = share;
    this.maxMessageBytes = limits.maxMessageBytes;
    this.#options = options;
    this.#splitter = share.style.isFramed ? new FrameSplitter(this) : new BufferedSplitter(share.style.protocol, this);
    this.#held = new HeldBytes(share.held);
    this.#guard = new PartialGuard(clock, limits.handshakeTimeoutMs, this);
    void this.#connect(streams);
  }

  get peer(): StreamPeer | undefined {
    return this.#stream?.peer;
  }

  get openCalls(): number {
    return this.#calls.count;
  }

  get available(): boolean {
    const { maxStreams, maxUnsentBytes } = this.#options.limits;
    if (this.state !== "ready" || this.#isClosing || this.#calls.count >= maxStreams) return false;
    return (this.#stream?.unsentBytes ?? 0) <= maxUnsentBytes;
  }

  get closed(): boolean {
    return this.state === "closed";
  }

  get isReading(): boolean {
    return this.state !== "closed";
  }

  get partial(): boolean {
    return isBeginning(this.#splitter);
  }

  get unfinished(): boolean {
    return this.#splitter.isPartial;
  }

  start(call: OutgoingCall): OutgoingStream {
    const { method, metadata, request, requestBytes } = call;
    const { style } = this.share;
    if (metadata !== undefined && metadata.size > 0) {
      const names = Array.from(metadata, ([name]) => name).join(", ");
      throw new RpcError("failed_precondition", `Thrift cannot carry metadata: ${names}`, { handled: "no" });
    }
    const format = this.#formats.get(method) ?? this.#formatOf(method);
    const seqid = (this.#lastSeqid = (this.#lastSeqid + 1) & 0x7fffffff);
    const thriftCall = new ThriftClientCall(this, seqid, call, format);
    const type = format.isOneway ? MessageType.oneway : MessageType.call;
    if (requestBytes === undefined)
      this.#output?.write(style, type, thriftCall, format.request, request, "invalid_argument");
    else this.#output?.write(style, type, thriftCall, rawMessages, requestBytes, "invalid_argument");
    if (this.#calls.count === 0) this.#stream?.ref?.();
    this.#calls.add(thriftCall);
    if (format.isOneway || method.kind === "oneway") this.#settleWhenWritten(thriftCall);
    return thriftCall;
  }

  /** A one-way call ends for its caller when it is written, which is at the end of this turn. */
  #settleWhenWritten(call: ThriftClientCall): void {
    this.#options.clock.soon(() => {
      if (!this.#calls.take(call.number)) return;
      call.settle();
      this.#onIdle();
    });
  }

  #formatOf(method: Method): MethodFormat {
    const format = this.share.formats.of(method, this.share.style.protocol);
    this.#formats.set(method, format);
    return format;
  }

  forget(call: ThriftClientCall): void {
    if (!this.#calls.take(call.number)) return;
    this.#options.clock.soon(() => this.#options.handler.onRoom?.());
    this.#onIdle();
  }

  close(): void {
    this.#isClosing = true;
    if (this.#calls.count === 0) this.destroy();
  }

  destroy(error?: RpcError): void {
    if (this.state === "closed") return;
    const reason = error ?? new RpcError("unavailable", `The connection to ${this.address} was closed`);
    this.#output?.flush();
    this.#connecting.abort(reason);
    this.#stream?.end();
    this.#finish(reason, error);
  }

  onData(chunk: Uint8Array): void {
    if (this.state === "closed") return;
    this.heard = true;
    this.chunks++;
    this.#splitter.push(chunk);
    const { maxProcessReassemblyBytes: most } = this.#options.limits;
    if (this.#held.change(this.#splitter.heldBytes, most)) {
      this.fault(`unfinished messages of more than ${most} bytes in this process (limits.maxProcessReassemblyBytes)`);
    }
    this.#guard.check();
  }

  onBorrowed(chunk: Uint8Array): void {
    this.onData(chunk);
  }

  onMessage(bytes: Uint8Array, start: number, end: number): void {
    this.frames++;
    const head = this.#head;
    const { protocol } = this.share.style;
    if (head.read(protocol, bytes, start, end) !== "ok") return this.onFault("the head of a message is malformed");
    const call = this.#calls.take(head.seqid);
    // It may have been cancelled while its reply was on the way.
    if (call === undefined) return;
    call.onMessage(head.type, protocol, bytes, head.bodyStart, end);
    this.#onIdle();
  }

  onTooLong(bytes: Uint8Array, start: number, end: number, size: number): void {
    this.frames++;
    if (this.#head.read(this.share.style.protocol, bytes, start, end) !== "ok") return;
    const text = `Reply of ${size} bytes: at most ${this.maxMessageBytes} are accepted (limits.maxMessageBytes)`;
    this.#calls.take(this.#head.seqid)?.fail(new RpcError("resource_exhausted", text), "yes");
    this.#onIdle();
  }

  onFault(message: string): void {
    this.fault(`it broke the protocol: ${message}`);
  }

  fault(message: string): void {
    const error = new RpcError("unavailable", `The connection to ${this.address} was closed: ${message}`);
    this.#stream?.destroy();
    this.#finish(error, error);
  }

  onDrain(): void {
    this.#options.handler.onRoom?.();
  }

  onEnd(): void {
    this.#stream?.end();
    const error = new RpcError("unavailable", `${this.address} closed the connection${this.#advice}`);
    const isIdle = this.#calls.count === 0 && this.#options.clock.now() - this.#idleSinceMs >= idleMs;
    this.#finish(error, this.#isClosing || isIdle ? undefined : error);
  }

  onClose(error: Error | undefined): void {
    this.#stopLinger?.();
    if (this.state === "closed") return;
    const lost = lostConnection(this.address, error, this.#advice);
    this.#finish(lost, this.#isClosing ? undefined : lost);
  }

  /** Servers hang up on clients that speak otherwise than they do, and many do not say why. */
  get #advice(): string {
    return this.heard ? "" : ", before it answered; check the port, the protocol and the framing";
  }

  async #connect(streams: ByteTransport): Promise<void> {
    const { clock, handler, limits } = this.#options;
    let stream: ByteStream;
    try {
      stream = await openStream(streams, this.address, this.#options, this.#connecting);
    } catch (error) {
      return this.#finish(error as RpcError, error as RpcError);
    }
    if (this.closed) return stream.destroy();
    this.#stream = stream;
    this.#output = new MessageOutput(stream, this.share.slabs, clock, "client", limits.maxMessageBytes);
    this.state = "ready";
    this.#idleSinceMs = clock.now();
    stream.start(this);
    stream.unref?.();
    handler.onReady();
  }

  #onIdle(): void {
    if (this.#calls.count > 0) return;
    this.#idleSinceMs = this.#options.clock.now();
    // An idle connection does not keep the process alive.
    this.#stream?.unref?.();
    // A caller that is told of the end may make the next call.
    if (this.#isClosing) this.#options.clock.soon(() => this.close());
  }

  /** The only place where `state` becomes `closed`: every call must settle, and `onClosed` comes once, after them. */
  #finish(reason: RpcError, error: RpcError | undefined): void {
    if (this.state === "closed") return;
    this.state = "closed";
    this.#guard.stop();
    this.#held.close();
    if (this.#stream !== undefined) this.#stopLinger = linger(this.#options.clock, this.#stream);
    for (const call of this.#calls.all()) {
      if (this.#calls.take(call.number) !== undefined) call.fail(reason, reason.handled ?? "maybe");
    }
    this.#options.handler.onClosed(error);
  }
}
