import { EncodedRequest, type MessageFormat, roundTrip } from "@pipit/connection/internal";
import { rawMessages, UnaryServerCall } from "@pipit/connection/unstable";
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
  /** The call's position in its connection's reply queue. Undefined for one-way calls, and over HTTP. */
  position: number | undefined;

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

  get keepsUnknownFields(): boolean {
    return true;
  }

  get convertsToIdl(): boolean {
    return true;
  }

  #formatOf(part: "response" | { readonly error: string }): MessageFormat | undefined {
    const { response, errors } = this.#format;
    return part === "response" ? response : errors.get(part.error)?.format;
  }

  outlineOf(part: "response" | { readonly error: string }): MessageFormat["outline"] {
    return this.#formatOf(part)?.outline;
  }

  roundTrip(part: "response" | { readonly error: string }, message: unknown): unknown {
    const format = this.#formatOf(part);
    // Error data without a format are not sent.
    return format === undefined ? message : roundTrip(format, message);
  }

  override end(): void {
    if (this.open && this.hasReply) this.connection.write(MessageType.reply, this, rawMessages, emptyStruct);
    this.finish();
  }

  protected writeReply(message: unknown): void {
    this.connection.write(MessageType.reply, this, this.#format.response, message);
  }

  protected writeError(error: RpcError, isRefused: boolean): void {
    const { protocol } = this.connection.style;
    const declared = error.error === undefined || isRefused ? undefined : this.#format.errors.get(error.error);
    if (declared !== undefined) {
      try {
        return this.connection.write(
          MessageType.reply,
          this,
          declaredErrorFormat(protocol, declared.format, error),
          error.data,
        );
      } catch (thrown) {
        // Invalid data are the handler's bug. Above the send limit, the error is sent without its data.
        if (RpcError.from(thrown).code !== "resource_exhausted") throw thrown;
      }
    }
    this.connection.write(
      MessageType.exception,
      this,
      applicationErrorFormat(protocol),
      toApplicationError(error, isRefused),
    );
  }

  protected override onFinish(): void {
    this.request.drop();
    super.onFinish();
  }
}
