import {
  type ByteStream,
  type ByteStreamHandler,
  type CallSource,
  type Method,
  RpcError,
  type ServeOptions,
  type StreamPeer,
  type WireConnection,
} from "@pipit/core";
import {
  CallRing,
  type Guarded,
  HeldBytes,
  type MessageFormat,
  PartialGuard,
  SlowReader,
} from "@pipit/connection/unstable";
import { BufferedSplitter } from "../protocol/buffered-splitter.ts";
import { FrameSplitter } from "../protocol/frame-splitter.ts";
import { HeadReader, MessageType } from "../protocol/message-head.ts";
import { isBeginning, type MessageSink, type MessageSplitter } from "../protocol/message-splitter.ts";
import { recogniseStyle, type Style } from "../protocol/recognise.ts";
import { applicationErrorFormat, toApplicationError } from "./application-error.ts";
import type { MethodFormat } from "./formats.ts";
import { type MessageOwner, MessageOutput } from "./message-output.ts";
import { ThriftServerCall } from "./server-call.ts";
import type { ThriftShare } from "./thrift-share.ts";

const utf8 = /* @__PURE__ */ new TextEncoder();

/** Stands between the names of service and function. */
const colon = 58;

/** How many functions are found by comparing names, which is faster than a map for a few. */
const maxRoutes = 64;

/** A function that this connection has called before. */
interface Route {
  /** Its name as the client writes it. */
  readonly name: Uint8Array;
  readonly method: Method;
  readonly format: MethodFormat;
}

/** The server's end of a connection: Thrift's calls as Pipit's. */
export class ThriftServerConnection implements WireConnection, ByteStreamHandler, MessageSink, Guarded {
  readonly share: ThriftShare;
  readonly source: CallSource = { running: 0 };
  readonly identity: unknown;
  readonly maxMessageBytes: number;
  /** Known from the first bytes on. */
  style: Style;
  frames = 0;
  chunks = 0;
  closed = false;
  readonly #stream: ByteStream;
  readonly #options: ServeOptions;
  readonly #output: MessageOutput;
  readonly #calls = new CallRing<ThriftServerCall>();
  readonly #routes: Route[] = [];
  readonly #head = new HeadReader();
  readonly #held: HeldBytes;
  readonly #guard: PartialGuard;
  #splitter: MessageSplitter | undefined;
  /** Calls that are not answered, with those whose answer is kept for later. */
  #unanswered = 0;
  /** The number of the last call. */
  #lastNumber = 0;
  #last: ThriftServerCall | undefined;
  /** Set when it drains. */
  #refusal: RpcError | undefined;
  readonly #reader: SlowReader;

  constructor(stream: ByteStream, options: ServeOptions, share: ThriftShare) {
    const { clock, limits, caller } = options;
    this.#stream = stream;
    this.#options = options;
    this.share = share;
    this.style = share.style;
    this.identity = caller;
    this.maxMessageBytes = limits.maxMessageBytes;
    this.#output = new MessageOutput(stream, share.slabs, clock, "server", limits.maxMessageBytes);
    this.#reader = new SlowReader(stream, clock);
    this.#held = new HeldBytes(share.held);
    this.#guard = new PartialGuard(clock, limits.handshakeTimeoutMs, this);
    stream.start(this);
  }

  get peer(): StreamPeer {
    return this.#stream.peer;
  }

  get isReading(): boolean {
    return !this.closed;
  }

  get partial(): boolean {
    return this.#splitter !== undefined && isBeginning(this.#splitter);
  }

  get unfinished(): boolean {
    return this.#splitter?.isPartial === true;
  }

  drain(why: RpcError = new RpcError("unavailable", "The server is shutting down")): void {
    this.#refusal ??= why;
    this.#endIfDrained();
  }

  destroy(): void {
    if (this.closed) return this.#stream.destroy();
    this.#end("The server is closing");
  }

  onData(chunk: Uint8Array): void {
    if (this.closed) return;
    const splitter = this.#splitter ?? this.#begin(chunk);
    if (splitter === undefined) return this.onFault("it does not speak Thrift");
    const { maxProcessReassemblyBytes, maxUnsentBytes } = this.#options.limits;
    this.chunks++;
    splitter.push(chunk);
    if (this.#held.change(splitter.heldBytes, maxProcessReassemblyBytes)) this.fault("too many unfinished messages");
    this.#guard.check();
    if (this.#stream.unsentBytes > maxUnsentBytes) this.#pause();
  }

  onBorrowed(chunk: Uint8Array): void {
    this.onData(chunk);
  }

  /** The port has recognised the protocol by these bytes, so they are enough to tell how the client speaks. */
  #begin(first: Uint8Array): MessageSplitter | undefined {
    const style = recogniseStyle(first);
    if (style === undefined || style === "more") return undefined;
    this.style = style;
    return (this.#splitter = style.isFramed ? new FrameSplitter(this) : new BufferedSplitter(style.protocol, this));
  }

  onMessage(bytes: Uint8Array, start: number, end: number): void {
    this.frames++;
    const head = this.#head;
    if (head.read(this.style.protocol, bytes, start, end) !== "ok") return this.onFault("a malformed head");
    if (head.type !== MessageType.call && head.type !== MessageType.oneway) return this.onFault("a reply to a server");
    const route = this.#refusal ?? this.#routeOf(bytes);
    if (route instanceof RpcError) return this.#refuse(route, bytes);
    const call = new ThriftServerCall(this, ++this.#lastNumber, route.method, route.format, head, bytes, end);
    // Clients that give all calls the same number tell replies apart by their order.
    if (call.hasReply) {
      if (this.#last?.seqid === call.seqid) call.waitFor(this.#last);
      this.#last = call;
    }
    this.#unanswered++;
    this.#calls.add(call);
    this.#options.acceptor.onCall(call);
    call.keepRequest();
  }

  onTooLong(bytes: Uint8Array, start: number, end: number, size: number): void {
    this.frames++;
    if (this.#head.read(this.style.protocol, bytes, start, end) !== "ok") return this.onFault("a malformed head");
    const text = `Request of ${size} bytes: at most ${this.maxMessageBytes} are accepted (limits.maxMessageBytes)`;
    this.#refuse(new RpcError("resource_exhausted", text, { handled: "no" }), bytes, false);
  }

  /** The method that the last head names, or why there is none. */
  #routeOf(bytes: Uint8Array): Route | RpcError {
    const { acceptor, limits } = this.#options;
    if (this.#unanswered >= limits.maxStreams) {
      return new RpcError("resource_exhausted", `More than ${limits.maxStreams} calls at once (limits.maxStreams)`);
    }
    for (const route of this.#routes) if (this.#head.hasName(bytes, route.name)) return route;
    try {
      const name = this.#head.name(bytes);
      const method = this.share.formats.find(name, acceptor);
      if (method === undefined) return new RpcError("unimplemented", `No function ${name} here`);
      const route = { name: utf8.encode(name), method, format: this.share.formats.of(method, this.style.protocol) };
      this.#routes.unshift(route);
      if (this.#routes.length > maxRoutes) this.#routes.pop();
      return route;
    } catch (error) {
      // The contract does not fit the `.thrift`.
      return RpcError.from(error);
    }
  }

  /** Answers the call of the last head with an error, without any handler. */
  #refuse(error: RpcError, bytes: Uint8Array, isRefused = true): void {
    const { type, seqid, nameStart, nameEnd } = this.#head;
    if (type !== MessageType.call) return;
    // Without the name of the service, as others reply.
    const owner = {
      name: bytes.subarray(bytes.subarray(0, nameEnd).indexOf(colon, nameStart) + 1 || nameStart, nameEnd),
      seqid,
    };
    const format = applicationErrorFormat(this.style.protocol);
    this.write(MessageType.exception, owner, format, toApplicationError(error, isRefused));
  }

  /** @throws RpcError `internal` when the value does not encode */
  write(type: MessageType, owner: MessageOwner, format: MessageFormat, value: unknown): void {
    if (!this.closed) this.#output.write(this.style, type, owner, format, value, "internal");
  }

  onCallEnd(call: ThriftServerCall): void {
    this.#calls.take(call.number);
  }

  onAnswered(call: ThriftServerCall): void {
    this.#unanswered--;
    if (this.#last === call) this.#last = undefined;
    if (this.#refusal !== undefined) this.#endIfDrained();
  }

  onFault(message: string): void {
    this.fault(`The client broke the protocol: ${message}`);
  }

  fault(message: string): void {
    this.#end(message);
    this.#stream.destroy();
  }

  onDrain(): void {
    this.#reader.onDrain();
  }

  /** The client has ended its half: it reads no more replies. */
  onEnd(): void {
    this.#end("The client has closed the connection");
  }

  onClose(error: Error | undefined): void {
    this.#reader.stopTimer();
    this.#gone(error?.message ?? "The connection was closed");
    this.#options.onGone();
  }

  /** The client sends calls, and does not read the replies. */
  #pause(): void {
    if (this.closed) return;
    this.#reader.pause();
    this.#guard.stop();
  }

  #endIfDrained(): void {
    // Later, since the last reply may be written just now.
    if (this.#unanswered > 0) return;
    this.#options.clock.soon(() => {
      if (this.#unanswered === 0) this.#end("The server is closing");
    });
  }

  /** Sends what is written, and ends the connection in order. */
  #end(reason: string): void {
    if (this.closed) return;
    this.#output.flush();
    this.#gone(reason);
    this.#reader.end();
  }

  #gone(reason: string): void {
    if (this.closed) return;
    this.closed = true;
    this.#guard.stop();
    this.#held.close();
    const error = new RpcError("unavailable", reason, { handled: "maybe" });
    for (const call of this.#calls.all()) call.cancel(error);
  }
}
