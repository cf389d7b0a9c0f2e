import {
  EncodedRequest,
  encodeWhole,
  type MessageFormat,
  rawMessages,
  roundTrip,
  UnaryServerCall,
} from "@pipit/connection/unstable";
import { type IncomingCall, type Method, RpcError } from "@pipit/core";
import { MessageType } from "../protocol/message-head.ts";
import type { Style } from "../protocol/recognise.ts";
import { applicationErrorFormat, declaredErrorFormat, toApplicationError } from "./application-error.ts";
import type { MethodFormat } from "./formats.ts";
import type { MessageOwner } from "./write-message.ts";
import type { ThriftContext } from "./thrift-context.ts";

/** A struct without fields: the result of a `void` function. */
const emptyStruct: Uint8Array = Uint8Array.of(0);

/** What a call has arrived on: a connection, or an HTTP request. */
export interface CallOwner extends Pick<IncomingCall, "peer" | "source" | "identity"> {
  readonly context: ThriftContext;
  readonly style: Style;
  /** Sends the call's response. @throws RpcError if it cannot be encoded, or is too long */
  write(type: MessageType, owner: MessageOwner, format: MessageFormat, value: unknown): void;
  onCallEnd(call: { readonly id: unknown }): void;
}

/** A Thrift call on the server. */
export class ThriftServerCall<O extends CallOwner = CallOwner> extends UnaryServerCall<O> implements MessageOwner {
  readonly seqid: number;
  readonly #format: MethodFormat;
  /** The call's encoded arguments. Keep them after the call is dispatched, since their buffer is reused. */
  readonly request: EncodedRequest = new EncodedRequest();
  /** Whether an earlier call with the same sequence id must be answered first. */
  #mustWait = false;
  /** The encoded response, held until an earlier call with the same sequence id has been answered. */
  #queued: { readonly type: MessageType; readonly bytes: Uint8Array } | undefined;
  /** The next call with the same sequence id, whose response must be sent after this call's response. */
  #next: ThriftServerCall | undefined;

  /** Creates the call for a received message, whose encoded arguments are `bytes[message.bodyStart … end)`. */
  constructor(
    connection: O,
    id: number,
    method: Method,
    format: MethodFormat,
    message: { readonly type: number; readonly seqid: number; readonly bodyStart: number },
    bytes: Uint8Array,
    end: number,
  ) {
    // Older clients send one-way calls with the message type of ordinary calls, and expect no reply.
    super(connection, id, method, message.type === MessageType.call && !format.isOneway);
    this.#format = format;
    this.seqid = message.seqid;
    this.request.set(bytes, message.bodyStart, end);
    this.requestSize = this.request.size;
  }

  get name(): Uint8Array {
    return this.#format.name;
  }

  get protocol(): string {
    return "thrift";
  }

  get requestBytes(): Uint8Array {
    return this.request.bytes;
  }

  decodeRequest(): unknown {
    return this.request.decode(this.connection.context.reader, this.#format.request);
  }

  get ignoresToJson(): boolean {
    return true;
  }

  roundTrip(part: "response" | { readonly error: string }, message: unknown): unknown {
    const { response, errors } = this.#format;
    const format = part === "response" ? response : errors.get(part.error)?.format;
    // Error data without a format are not sent.
    return format === undefined ? message : roundTrip(format, message);
  }

  /** Delays this call's response until `earlier` has been answered. */
  waitFor(earlier: ThriftServerCall): void {
    this.#mustWait = true;
    earlier.#next = this;
  }

  override end(): void {
    if (this.open && this.hasReply) this.#write(MessageType.reply, rawMessages, emptyStruct);
    this.finish();
  }

  protected writeReply(message: unknown): void {
    this.#write(MessageType.reply, this.#format.response, message);
  }

  protected writeError(error: RpcError, isRefused: boolean): void {
    const { protocol } = this.connection.style;
    const declared = error.error === undefined || isRefused ? undefined : this.#format.errors.get(error.error);
    if (declared !== undefined) {
      try {
        return this.#write(MessageType.reply, declaredErrorFormat(protocol, declared.format, error), error.data);
      } catch (thrown) {
        // Invalid data are the handler's bug. Above the send limit, the error is sent without its data.
        if (RpcError.from(thrown).code !== "resource_exhausted") throw thrown;
      }
    }
    this.#write(MessageType.exception, applicationErrorFormat(protocol), toApplicationError(error, isRefused));
  }

  protected override onFinish(): void {
    this.request.drop();
    if (this.#queued === undefined) this.#onAnswered();
  }

  /** Sends the response, or queues it behind an earlier call. @throws RpcError `internal` if it cannot be encoded */
  #write(type: MessageType, format: MessageFormat, value: unknown): void {
    if (this.#mustWait) this.#queued = { type, bytes: encodeWhole(format, value, "internal") };
    else this.connection.write(type, this, format, value);
  }

  /** Ends this call after its response is written, and releases the next response with the same sequence id. */
  #onAnswered(): void {
    const next = this.#next;
    this.#next = undefined;
    this.connection.onCallEnd(this);
    if (next === undefined) return;
    next.#mustWait = false;
    const queued = next.#queued;
    if (queued === undefined) return;
    next.#queued = undefined;
    try {
      next.#write(queued.type, rawMessages, queued.bytes);
    } catch (thrown) {
      // The reply exceeds the send limit. Its handler has ended, so the error is sent from here.
      const { code, message } = RpcError.from(thrown);
      next.writeError(new RpcError(code, message), false);
    }
    next.#onAnswered();
  }
}
