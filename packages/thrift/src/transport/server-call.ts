import { CodecError } from "@pipit/codec";
import { copyBytes } from "@pipit/codec/internal";
import {
  type CallSource,
  type IncomingCall,
  type IncomingHandler,
  type Metadata,
  type Method,
  RpcError,
  type StreamPeer,
} from "@pipit/core";
import {
  decodeWhole,
  encodeWhole,
  type MessageFormat,
  type Numbered,
  rawMessages,
  roundTrip,
} from "@pipit/connection/unstable";
import { MessageType } from "../protocol/message-head.ts";
import { applicationErrorFormat, declaredErrorFormat, toApplicationError } from "./application-error.ts";
import type { MethodFormat } from "./formats.ts";
import type { MessageOwner } from "./message-output.ts";
import type { ThriftServerConnection } from "./server-connection.ts";

const noBytes = new Uint8Array(0);

/** The struct without any field, which answers functions that return nothing. */
const emptyStruct: Uint8Array = Uint8Array.of(0);

/** An answer that waits for that of an earlier call. */
interface Kept {
  readonly type: MessageType;
  readonly bytes: Uint8Array;
}

/** One call at a server. */
export class ThriftServerCall implements IncomingCall, Numbered, MessageOwner {
  readonly number: number;
  readonly method: Method;
  readonly seqid: number;
  handler: IncomingHandler | undefined = undefined;
  /** Whether the call has not ended. */
  open = true;
  /** The call before, if its answer must come first. */
  before: ThriftServerCall | undefined = undefined;
  readonly #connection: ThriftServerConnection;
  readonly #format: MethodFormat;
  /** Whether the client waits for an answer. */
  readonly hasReply: boolean;
  /** The arguments, until they are decoded. */
  #request: Uint8Array;
  #start: number;
  #end: number;
  #kept: Kept | undefined;
  #next: ThriftServerCall | undefined;

  /** The arguments are `bytes[start … end)`. */
  constructor(
    connection: ThriftServerConnection,
    number: number,
    method: Method,
    format: MethodFormat,
    message: { readonly type: number; readonly seqid: number; readonly bodyStart: number },
    bytes: Uint8Array,
    end: number,
  ) {
    this.#connection = connection;
    this.number = number;
    this.method = method;
    this.#format = format;
    this.seqid = message.seqid;
    // Older clients send one-way calls as ordinary ones, and expect no reply.
    this.hasReply = message.type === MessageType.call && !format.isOneway;
    this.#request = bytes;
    this.#start = message.bodyStart;
    this.#end = end;
  }

  get name(): Uint8Array {
    return this.#format.name;
  }

  get peer(): StreamPeer {
    return this.#connection.peer;
  }

  get protocol(): string {
    return "thrift";
  }

  get source(): CallSource {
    return this.#connection.source;
  }

  get identity(): unknown {
    return this.#connection.identity;
  }

  // What Thrift does not tell.

  get deadlineMs(): number {
    return Number.POSITIVE_INFINITY;
  }

  get metadata(): Metadata | undefined {
    return undefined;
  }

  get idempotencyKey(): string | undefined {
    return undefined;
  }

  get traceparent(): string | undefined {
    return undefined;
  }

  get attempt(): number {
    return 1;
  }

  get retriesLent(): number {
    return 0;
  }

  get criticality(): 0 | 1 | 2 {
    return 1;
  }

  get writable(): boolean {
    return false;
  }

  get requestBytes(): Uint8Array {
    return this.#request.subarray(this.#start, this.#end);
  }

  decodeRequest(): unknown {
    const bytes = this.#request;
    this.#request = noBytes;
    const { reader } = this.#connection.share;
    return decodeWhole(reader, this.#format.request, bytes, this.#start, this.#end, "invalid_argument");
  }

  roundTrip(part: "response" | { readonly error: string }, message: unknown): unknown {
    const { response, errors } = this.#format;
    const format = part === "response" ? response : errors.get(part.error)?.format;
    // Data without a format are not sent.
    return format === undefined ? message : roundTrip(format, message);
  }

  /** Copies a request that is decoded later, since its bytes belong to the connection. */
  keepRequest(): void {
    if (this.#request === noBytes) return;
    this.#request = copyBytes(this.requestBytes);
    this.#start = 0;
    this.#end = this.#request.length;
  }

  accept(): void {
    // Only streams are told.
  }

  sendMetadata(): void {
    // Thrift has none.
  }

  send(): void {
    // Only streams have items.
  }

  release(): void {
    // As above.
  }

  reply(message: unknown): void {
    if (this.open) this.#answer(MessageType.reply, this.#format.response, message);
  }

  end(): void {
    if (this.open) this.#answer(MessageType.reply, rawMessages, emptyStruct);
  }

  fail(error: RpcError): void {
    if (!this.open) return;
    const declared = error.error === undefined ? undefined : this.#format.errors.get(error.error);
    if (declared === undefined) return this.#failWith(error, false);
    try {
      const { protocol } = this.#connection.style;
      this.#answer(MessageType.reply, declaredErrorFormat(protocol, declared.format, error), error.data);
    } catch {
      // Its data do not fit the contract.
      this.#failWith(error, false);
    }
  }

  refuse(error: RpcError): void {
    if (this.open) this.#failWith(error, true);
  }

  #failWith(error: RpcError, isRefused: boolean): void {
    const format = applicationErrorFormat(this.#connection.style.protocol);
    this.#answer(MessageType.exception, format, toApplicationError(error, isRefused));
  }

  /** Ends the call. @throws RpcError `internal` when the value does not encode; the call is still open */
  #answer(type: MessageType, format: MessageFormat, value: unknown): void {
    if (this.before !== undefined && this.hasReply) {
      this.#kept = { type, bytes: encodeReply(format, value) };
      this.#finish();
      return;
    }
    if (this.hasReply) this.#connection.write(type, this, format, value);
    // A getter of the value may have ended the call.
    if (!this.open) return;
    this.#finish();
    this.#done();
  }

  #finish(): void {
    this.open = false;
    this.#request = noBytes;
    this.#connection.onCallEnd(this);
  }

  /** The answer of this call must come after that of `before`. */
  waitFor(before: ThriftServerCall): void {
    this.before = before;
    before.#next = this;
  }

  /** The answer is written: that of the next call may follow. */
  #done(): void {
    const next = this.#next;
    this.#next = undefined;
    this.#connection.onAnswered(this);
    if (next === undefined) return;
    next.before = undefined;
    const kept = next.#kept;
    if (kept === undefined) return;
    next.#kept = undefined;
    try {
      this.#connection.write(kept.type, next, rawMessages, kept.bytes);
    } catch (thrown) {
      // The reply exceeds `maxMessageBytes`. Its handler has ended, so the error is sent from here.
      const { code, message } = RpcError.from(thrown);
      const format = applicationErrorFormat(this.#connection.style.protocol);
      const error = toApplicationError(new RpcError(code, message), false);
      this.#connection.write(MessageType.exception, next, format, error);
    }
    next.#done();
  }

  /** The client has gone. */
  cancel(reason: RpcError): void {
    if (!this.open) return;
    // Keeps the request: a one-way call that is still waiting runs later.
    this.open = false;
    this.#connection.onCallEnd(this);
    this.handler?.onCancel(reason);
  }
}

/** A reply that does not encode is the handler's fault, and not the caller's. */
function encodeReply(format: MessageFormat, value: unknown): Uint8Array {
  try {
    return encodeWhole(format, value);
  } catch (error) {
    const { cause, message } = error as RpcError;
    throw cause instanceof CodecError ? new RpcError("internal", message, { cause }) : error;
  }
}
