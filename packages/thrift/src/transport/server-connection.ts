import { copyBytes, readLatin1 } from "@pipit/codec/internal";
import { encodeWhole, type MessageFormat, reassemblyPool } from "@pipit/connection/internal";
import { LengthPrefixedSplitter, rawMessages, type Splitter, UnaryServerConnection } from "@pipit/connection/unstable";
import { type ByteStream, isRpcError, type Method, RpcError, type ServeOptions } from "@pipit/core";
import { type BufferedSink, BufferedSplitter } from "../protocol/buffered-splitter.ts";
import { HeadReader, MessageType } from "../protocol/message-head.ts";
import { recogniseStyle, type Style } from "../protocol/recognise.ts";
import { describeUnsupported, detectUnsupported, type Unsupported } from "../protocol/unsupported.ts";
import { applicationErrorFormat, toApplicationError } from "./application-error.ts";
import type { MethodFormat } from "./formats.ts";
import { type MessageOwner, type MessageSender, writeMessage } from "./write-message.ts";
import { rejectUnsupported } from "./reject-unsupported.ts";
import { ReplyQueue } from "./reply-queue.ts";
import { ThriftServerCall } from "./server-call.ts";
import type { ThriftContext } from "./thrift-context.ts";

const utf8 = /* @__PURE__ */ new TextEncoder();

/** The byte `:`, which separates the service from the function in a multiplexed name such as `Bank:pay`. */
const colon = 58;

/** How many function names a connection caches with their methods. For so few, a linear search beats a `Map`. */
const maxRoutes = 64;

/** How far refusals may fill the reply queue beyond `maxStreams`, which limits only the calls. */
const maxExtraRefusals = 1024;

/** A cached lookup of a Thrift function that was called on this connection: its name, method and codecs. */
interface Route {
  /** The Thrift function name as the client sends it, in UTF-8. */
  readonly name: Uint8Array;
  readonly method: Method;
  readonly format: MethodFormat;
}

/** An encoded response that must be sent after the response to the previous request. */
interface HeldResponse {
  readonly type: MessageType;
  /** The call, or only the name and sequence id of a refused request. */
  readonly owner: MessageOwner;
  readonly body: Uint8Array;
}

/** The server side of a Thrift connection. */
export class ThriftServerConnection extends UnaryServerConnection<ThriftServerCall> implements BufferedSink {
  readonly hasCancellations = false;
  readonly context: ThriftContext;
  /** The client's protocol and framing, detected from its first bytes. */
  style: Style;
  protected splitter: Splitter = new LengthPrefixedSplitter(this, reassemblyPool);
  readonly #routes: Route[] = [];
  readonly #head = new HeadReader();
  readonly #replies = new ReplyQueue<HeldResponse>();
  #hasStyle = false;
  #lastId = 0;

  constructor(stream: ByteStream, options: ServeOptions, context: ThriftContext) {
    super(stream, options);
    this.context = context;
    this.style = context.style;
  }

  onBorrowed(chunk: Uint8Array): void {
    this.read(chunk, true);
  }

  onMessage(bytes: Uint8Array, start: number, end: number): void {
    const head = this.#head;
    if (head.read(this.style.protocol, bytes, start, end) !== "ok")
      return this.onFault("malformed Thrift message header");
    if (head.type !== MessageType.call && head.type !== MessageType.oneway)
      return this.onFault("expected a Thrift message of type CALL or ONEWAY");
    // One-way calls are accepted in the grace period, because their client would not learn of a refusal.
    const ignoresDrain = this.isInGrace && this.#isOneway(bytes);
    const route = this.refusal(ignoresDrain) ?? this.#routeOf(bytes);
    if (isRpcError(route)) {
      this.#refuse(route, bytes);
      return this.reportIfUnknown(route, "thrift", readLatin1(bytes, head.nameStart, head.nameEnd));
    }
    const call = new ThriftServerCall(this, ++this.#lastId, route.method, route.format, head, bytes, end);
    if (call.hasReply) call.position = this.#replies.add(call.seqid);
    this.dispatch(call, ignoresDrain);
    call.request.keep();
  }

  onTooLong(bytes: Uint8Array, start: number, end: number, size: number | undefined): void {
    if (this.#head.read(this.style.protocol, bytes, start, end) !== "ok")
      this.onFault("malformed Thrift message header");
    else this.#refuse(this.tooLong(size), bytes, false);
  }

  /** Sends a response, or holds it until its turn. @throws RpcError if it cannot be encoded, or is too long */
  write(type: MessageType, owner: ThriftServerCall, format: MessageFormat, value: unknown): void {
    const { position } = owner;
    if (position === undefined || this.#replies.stateOf(position) === "ready")
      return this.#send(type, owner, format, value);
    const body = encodeWhole(format, value, "internal");
    if (type === MessageType.reply) this.assertRoomForReply(body.length);
    this.#hold(position, { type, owner, body });
  }

  /** Removes a call, and sends the responses that waited for it. */
  override onCallEnd(call: ThriftServerCall): void {
    if (call.position === undefined) return super.onCallEnd(call);
    // A call counts towards `maxStreams` until its response is sent.
    if (this.#replies.stateOf(call.position) === "held") return;
    super.onCallEnd(call);
    for (let answered = call.position; ; answered++) {
      const next = this.#replies.advance(answered);
      if (next === undefined) return;
      this.#sendHeld(next);
      if (next.owner instanceof ThriftServerCall) super.onCallEnd(next.owner);
    }
  }

  #hold(position: number, response: HeldResponse): void {
    this.replies.heldBytes += response.body.length;
    this.#replies.hold(position, response);
  }

  #send(
    type: MessageType,
    owner: MessageOwner,
    format: MessageFormat,
    value: unknown,
    replySender: MessageSender = this,
  ): void {
    const sender = type === MessageType.exception ? this.errorSender : replySender;
    if (!this.closed) writeMessage(sender, this.style, type, owner, format, value);
  }

  #sendHeld({ type, owner, body }: HeldResponse): void {
    this.replies.heldBytes -= body.length;
    try {
      // The reply has been given its room in memory, so only the send limit applies.
      this.#send(type, owner, rawMessages, body, { output: this.output, maxSendBytes: this.maxSendBytes });
    } catch (thrown) {
      // The response exceeds the send limit. Its handler has ended, so the error is sent from here.
      const { code, message } = RpcError.from(thrown);
      const error = toApplicationError(new RpcError(code, message), false);
      // The function name alone may fill the limit, and nothing would catch a second failure.
      const unlimited = { output: this.output, maxSendBytes: Infinity };
      const format = applicationErrorFormat(this.style.protocol);
      writeMessage(unlimited, this.style, MessageType.exception, owner, format, error);
    }
  }

  protected override receive(chunk: Uint8Array): void {
    if (!this.#hasStyle) {
      // The port has detected Thrift from this chunk, so it is long enough to show the protocol and framing.
      const other = detectUnsupported(chunk) ?? "more";
      if (other !== "more") return this.#rejectClient(other, chunk);
      const style = recogniseStyle(chunk);
      if (style === undefined || style === "more") return this.onFault("the first bytes are not a Thrift message");
      this.#hasStyle = true;
      this.style = style;
      if (!style.isFramed) this.splitter = new BufferedSplitter(style.protocol, this);
    }
    super.receive(chunk);
  }

  /** Closes the connection of a client whose protocol is not supported, with an error that it can read. */
  #rejectClient(name: Unsupported, first: Uint8Array): void {
    const error = new RpcError("unimplemented", describeUnsupported(name));
    this.reportIfUnknown(error, "thrift");
    this.stream.write(rejectUnsupported(name, first));
    this.end(error);
  }

  /** Looks up the method and codecs for the function in the current message header, or returns the error to send. */
  #routeOf(bytes: Uint8Array): Route | RpcError {
    for (const route of this.#routes) if (this.#head.hasName(bytes, route.name)) return route;
    try {
      const name = this.#head.name(bytes);
      const method = this.context.formats.find(name, this.options.acceptor);
      if (method === undefined) return new RpcError("unimplemented", `No function ${name} here`);
      const route = { name: utf8.encode(name), method, format: this.context.formats.of(method, this.style.protocol) };
      this.#routes.unshift(route);
      if (this.#routes.length > maxRoutes) this.#routes.pop();
      return route;
    } catch (error) {
      // The contract is incompatible with the `.thrift` file.
      return RpcError.from(error);
    }
  }

  /** Whether the current message is a one-way call. Older clients send such calls with the type of ordinary calls. */
  #isOneway(bytes: Uint8Array): boolean {
    if (this.#head.type === MessageType.oneway) return true;
    const route = this.#routeOf(bytes);
    return !isRpcError(route) && route.format.isOneway;
  }

  /** Responds to the current message with an error, without running a handler. */
  #refuse(error: RpcError, bytes: Uint8Array, isRefused = true): void {
    const { type, seqid, nameStart, nameEnd } = this.#head;
    // The sender of a one-way call would take the error for its next call's response.
    if (type !== MessageType.call || this.#isOneway(bytes)) return;
    // Omits the service prefix, as Apache Thrift's servers do.
    const name = bytes.subarray(bytes.subarray(0, nameEnd).indexOf(colon, nameStart) + 1 || nameStart, nameEnd);
    const format = applicationErrorFormat(this.style.protocol);
    const draining = error === this.drainError ? 1 : undefined;
    const exception = { ...toApplicationError(error, isRefused), draining };
    if (!this.#replies.mustWait(seqid)) return this.#send(MessageType.exception, { name, seqid }, format, exception);
    if (this.#replies.length >= this.options.limits.maxStreams + maxExtraRefusals)
      return this.onFault("too many unanswered requests with one sequence id (limits.maxStreams)");
    const position = this.#replies.add(seqid);
    const owner = { name: copyBytes(name), seqid };
    this.#hold(position, { type: MessageType.exception, owner, body: encodeWhole(format, exception) });
  }
}
