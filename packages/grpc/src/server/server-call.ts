import { copyBytes } from "@pipit/codec/internal";
import {
  type CallSource,
  type IncomingCall,
  type IncomingHandler,
  type Metadata,
  type Method,
  RpcError,
  type StreamPeer,
  streamsInput,
  streamsOutput,
} from "@pipit/core";
import type { BuiltInMethod } from "@pipit/core/internal";
import { type CallHeaders, decodeWhole, roundTrip } from "@pipit/connection/unstable";
import { CodecError, Writer } from "@pipit/codec";
import { ErrorCode } from "../http2/frames.ts";
import type { Http2Stream, StreamHandler } from "../http2/http2-stream.ts";
import { messageHeadBytes } from "../rules/envelope.ts";
import { metadataToFields, ownCopy } from "../rules/metadata.ts";
import { statusToFields } from "../rules/status.ts";
import { encodeStatusDetails } from "../rules/status-details.ts";
import { failureFields, noFields, replyFields } from "../calls/call-fields.ts";
import type { FoundMethod } from "../formats/formats.ts";
import { isOneMessage, receiveData } from "../calls/incoming-messages.ts";
import type { MessageIntake, MessageReceiver } from "../calls/message-intake.ts";
import type { GrpcServerConnection } from "./server-connection.ts";
import { acceptedFrame } from "../calls/extension-frames.ts";
import type { MessageShare } from "../calls/message-share.ts";
import { PackedMessages } from "../calls/compressed-messages.ts";
import { encodeForLater, writeMessage, writeOnlyMessage } from "../calls/write-message.ts";

/** What the head of a request says, found out once for equal ones. */
export interface Route extends FoundMethod {
  /** Infinity if there is no deadline. */
  readonly timeoutMs: number;
  readonly encoding: string | undefined;
  readonly fields: CallHeaders;
  /** Whether the client is one of ours. */
  readonly isOurs: boolean;
  /** Whether replies are packed: the method asks for it, and the client can read them. */
  readonly packs: boolean;
}

const noBytes = new Uint8Array(0);

/** One call at a server. */
export class GrpcServerCall implements IncomingCall, StreamHandler, MessageReceiver {
  readonly share: MessageShare;
  readonly isStream: boolean;
  readonly stream: Http2Stream;
  intake: MessageIntake | undefined = undefined;
  readonly #connection: GrpcServerConnection;
  readonly #route: Route;
  readonly deadlineMs: number;
  handler: IncomingHandler | undefined = undefined;
  /** Whether the call has not ended. */
  open = true;
  #hasHead = false;
  /** If there is one, all that is sent after the head goes through it. */
  #packed: PackedMessages | undefined = undefined;
  /** The one request, until it is decoded. */
  #request: Uint8Array = noBytes;
  #start = 0;
  #end = 0;
  #hasRequest = false;

  constructor(connection: GrpcServerConnection, stream: Http2Stream, route: Route, nowMs: number) {
    this.share = connection.messages;
    this.isStream = streamsInput(route.method);
    this.stream = stream;
    this.#connection = connection;
    this.#route = route;
    this.deadlineMs = nowMs + route.timeoutMs;
  }

  get method(): Method {
    return this.#route.method;
  }

  get builtIn(): BuiltInMethod | undefined {
    return this.#route.builtIn;
  }

  get peer(): StreamPeer {
    return this.#connection.peer;
  }

  get protocol(): string {
    return this.#route.protocol ?? "grpc";
  }

  get wireName(): string | undefined {
    return this.#route.protocol === undefined ? this.#route.format.path.slice(1) : undefined;
  }

  get source(): CallSource {
    return this.#connection.source;
  }

  get identity(): unknown {
    return this.#connection.identity;
  }

  get metadata(): Metadata | undefined {
    return ownCopy(this.#route.fields.metadata);
  }

  get attempt(): number {
    return this.#route.fields.attempt;
  }

  get traceparent(): string | undefined {
    return this.#route.fields.traceparent;
  }

  get idempotencyKey(): string | undefined {
    return this.#route.fields.idempotencyKey;
  }

  get retriesLent(): number {
    return this.#route.fields.retriesLent;
  }

  get criticality(): 0 | 1 | 2 {
    return this.#route.fields.criticality;
  }

  get requestBytes(): Uint8Array {
    return this.#request.subarray(this.#start, this.#end);
  }

  decodeRequest(): unknown {
    const bytes = this.#request;
    this.#request = noBytes;
    return decodeWhole(
      this.share.reader,
      this.#route.format.request,
      bytes,
      this.#start,
      this.#end,
      "invalid_argument",
    );
  }

  roundTrip(part: "response" | { readonly error: string }, message: unknown): unknown {
    const { response, errors } = this.#route.format;
    const format = part === "response" ? response : errors.get(part.error)?.format;
    // Data without a format are not sent.
    return format === undefined ? message : roundTrip(format, message);
  }

  /** Passes the call on to who serves it. */
  begin(): void {
    const { serve } = this.#route;
    const { acceptor } = this.#connection;
    if (serve === undefined) acceptor.onCall(this);
    else serve(this, acceptor);
  }

  get isReading(): boolean {
    return this.open;
  }

  get encoding(): string | undefined {
    return this.#route.encoding;
  }

  deliver(bytes: Uint8Array, start: number, end: number, charge: number): void {
    if (!this.open) return;
    if (this.isStream) return this.#deliverItem(bytes, start, end, charge);
    if (this.#hasRequest) return this.onUnreadable(new RpcError("internal", "More than one request message"));
    this.#hasRequest = true;
    this.#request = bytes;
    this.#start = start;
    this.#end = end;
  }

  #deliverItem(bytes: Uint8Array, start: number, end: number, charge: number): void {
    let item: unknown;
    try {
      item = decodeWhole(this.share.reader, this.#route.format.request, bytes, start, end, "invalid_argument");
    } catch (error) {
      return this.onUnreadable(RpcError.from(error));
    }
    this.handler?.onItem(item, charge);
  }

  /** Ends a call whose message cannot be read: cancels the handler, and tells the caller why. */
  onUnreadable(error: RpcError): void {
    if (!this.open) return;
    const { handler } = this;
    this.fail(
      RpcError.with(error, error.message, { handled: this.isStream ? "yes" : "no" }),
      undefined,
      this.retriesLent,
    );
    handler?.onCancel(error);
  }

  onData(bytes: Uint8Array, start: number, end: number, isLast = false): void {
    receiveData(this, bytes, start, end);
    // Usually the request ends with its message, and is handled while its bytes are still there.
    if (!isLast) this.#keepRequest();
  }

  /** Takes the usual body: one message. */
  takeBody(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.isStream || !isOneMessage(bytes, start, end, this.share.maxMessageBytes)) return false;
    this.#request = bytes;
    this.#start = start + messageHeadBytes;
    this.#end = end;
    this.begin();
    if (this.#request !== noBytes) this.#keepRequest();
    return true;
  }

  release(bytes: number): void {
    this.intake?.release(bytes);
  }

  onEnd(): void {
    if (this.intake === undefined) this.#onEnd();
    else this.#endAfter(this.intake);
  }

  #endAfter(intake: MessageIntake): void {
    intake.afterMessages(() => this.#onEnd());
  }

  #onEnd(): void {
    if (!this.open) return;
    if (this.intake?.isCutShort === true)
      return this.onUnreadable(new RpcError("internal", "The last message is cut off"));
    if (this.isStream) return this.handler?.onInputEnd();
    if (!this.#hasRequest) return this.onUnreadable(new RpcError("internal", "The call has no request message"));
    this.begin();
    this.#keepRequest();
  }

  /** Copies a request that is decoded later, since its bytes belong to the connection. */
  #keepRequest(): void {
    if (this.#request === noBytes) return;
    this.#request = copyBytes(this.requestBytes);
    this.#start = 0;
    this.#end = this.#request.length;
  }

  onReset(_code: number, reason: string): void {
    if (!this.open) return;
    const { handler } = this;
    // Keeps the request: a one-way or `once` call that is still waiting runs later.
    this.open = false;
    this.intake?.drop();
    this.share.session.reset(this.stream, ErrorCode.cancel);
    const code = this.share.session.closed ? "unavailable" : "cancelled";
    handler?.onCancel(new RpcError(code, reason, { handled: "maybe" }));
  }

  onWritable(): void {
    if (this.open) this.handler?.onWritable();
  }

  /** gRPC has no word for it, so only our own clients are told, and wait for it. */
  accept(): void {
    if (this.open && this.#route.isOurs) {
      this.share.session.sender.writeExtension(acceptedFrame, this.stream.id, noBytes);
    }
  }

  sendMetadata(metadata: Metadata): void {
    if (this.open && !this.#hasHead) this.#sendHead(metadataToFields(metadata));
  }

  get writable(): boolean {
    if (this.#packed !== undefined) return this.open && this.#packed.writable;
    return this.open && this.share.session.sender.isWritable(this.stream);
  }

  send(item: unknown): void {
    if (this.open) this.#write(item);
  }

  reply(message: unknown, trailers: Metadata | undefined, retriesReturned: number): void {
    if (!this.open) return;
    // Trailers that cannot be sent are the handler's error, so they come first.
    const fields = replyFields(trailers, this.retriesLent - retriesReturned);
    if (fields === noFields && !this.#hasHead && !this.#route.packs) return this.#replyAtOnce(message);
    this.#write(message);
    this.#endWith(fields);
  }

  #replyAtOnce(message: unknown): void {
    const { okHead, okEnd } = this.#connection;
    this.#hasHead = true;
    writeOnlyMessage(this.share, this, okHead, this.#route.format.response, message, okEnd, "internal");
    if (this.open) this.#finish();
  }

  end(trailers: Metadata | undefined, retriesReturned: number): void {
    if (!this.open) return;
    const fields = replyFields(trailers, this.retriesLent - retriesReturned);
    if (!this.#hasHead) this.#sendHead(noFields);
    // A one-way call has a reply on this wire: an empty message.
    if (!streamsOutput(this.method)) this.#connection.writeEmpty(this.stream);
    this.#endWith(fields);
  }

  fail(error: RpcError, trailers: Metadata | undefined, retriesReturned: number): void {
    if (!this.open) return;
    const retriesUsed = this.retriesLent - retriesReturned;
    this.#failWith(error, failureFields(error, trailers, retriesUsed, false, this.#route.isOurs));
  }

  refuse(error: RpcError): void {
    if (this.open) this.#failWith(error, failureFields(error, undefined, 0, true, this.#route.isOurs));
  }

  #write(message: unknown): void {
    if (!this.#hasHead) this.#sendHead(noFields);
    const { response } = this.#route.format;
    if (this.#packed === undefined) writeMessage(this.share, this, response, message, false, "internal");
    else this.#packed.send(encodeForLater(this.share, response, message, "internal"), false);
  }

  #sendHead(fields: readonly string[]): void {
    this.#hasHead = true;
    const { packs } = this.#route;
    if (packs) this.#packed = new PackedMessages(this);
    const head = packs ? this.#connection.packedHead : this.#connection.okHead;
    this.share.session.sender.sendHeaders(this.stream, head, fields, false);
  }

  #endWith(fields: readonly string[]): void {
    // A getter of the message may have ended the call.
    if (!this.open) return;
    this.#finish();
    if (this.#packed === undefined) this.share.session.sender.endBody(this.stream, this.#connection.okEnd, fields);
    else this.#packed.end(this.#connection.okEnd, fields);
  }

  #failWith(error: RpcError, fields: readonly string[]): void {
    const status = statusToFields(error.code, error.message, this.#detailsOf(error));
    this.#finish();
    const { sender } = this.share.session;
    const { failedEnd } = this.#connection;
    if (this.#packed !== undefined) this.#packed.end(failedEnd, [...status, ...fields]);
    else if (this.#hasHead) sender.endBody(this.stream, failedEnd, [...status, ...fields]);
    else sender.sendHeaders(this.stream, this.#connection.okHead, [...status, ...fields], true);
  }

  /** A declared error, as gRPC's clients of any language read it. @throws RpcError when its data do not encode */
  #detailsOf({ code, message, error, data }: RpcError): Uint8Array | undefined {
    const declared = error === undefined ? undefined : this.#route.format.errors.get(error);
    if (declared === undefined) return undefined;
    const writer = new Writer(256);
    try {
      declared.format.encodeTo(writer, data);
    } catch (thrown) {
      if (!(thrown instanceof CodecError)) throw thrown;
      throw new RpcError("internal", thrown.message, { cause: thrown });
    }
    return encodeStatusDetails(code, message, [{ type: declared.type, value: writer.take() }]);
  }

  #finish(): void {
    this.open = false;
    this.#request = noBytes;
    this.intake?.drop();
  }
}
