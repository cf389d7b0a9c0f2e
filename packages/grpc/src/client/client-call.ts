import {
  type ClientConnection,
  type Handled,
  Metadata,
  type OutgoingCall,
  type OutgoingStream,
  RpcError,
  streamsOutput,
} from "@pipit/core";
import { decodeReply, type MessageFormat, rawMessages } from "@pipit/connection/unstable";
import { ErrorCode, nameOfError } from "../http2/frames.ts";
import { fieldOf, type ResponseHead, type Trailers } from "../http2/headers.ts";
import type { HeaderBlock } from "../http2/hpack-encoder.ts";
import type { Http2Stream, StreamHandler } from "../http2/http2-stream.ts";
import { messageHeadBytes } from "../rules/envelope.ts";
import { ownCopy } from "../rules/metadata.ts";
import { readsPacked } from "../rules/compression.ts";
import { codeOfReset, type GrpcStatus, readStatus } from "../rules/status.ts";
import { decodeStatusDetails } from "../rules/status-details.ts";
import { type EndFields, noMethodText, readEndFields } from "../calls/call-fields.ts";
import type { MethodFormat } from "../formats/formats.ts";
import { isOneMessage, receiveData } from "../calls/incoming-messages.ts";
import type { MessageIntake, MessageReceiver } from "../calls/message-intake.ts";
import type { MessageShare } from "../calls/message-share.ts";
import { acceptedFrame } from "../calls/extension-frames.ts";
import { PackedMessages } from "../calls/compressed-messages.ts";
import { meaningOf, tooLong } from "./response-headers.ts";
import { encodeForLater, writeMessage, writeOnlyMessage } from "../calls/write-message.ts";

/** What a call asks of its connection. */
export interface CallOwner {
  readonly state: ClientConnection["state"];
  /** Calls that have not ended for their callers. */
  openCalls: number;
  /** Why the connection has ended, if it has. */
  readonly lostBy: RpcError | undefined;
  /** The server reads packed messages. */
  onReadsPacked(): void;
  /** Settles a one-way call after the next flush. */
  settleWhenWritten(call: GrpcClientCall): void;
}

/** What trailers say, found out once for equal ones. */
interface CallEnd {
  readonly status: GrpcStatus | undefined;
  readonly fields: EndFields;
  /** Whether they say only that the call ended well. */
  readonly isPlain: boolean;
}

function readEnd(trailers: readonly string[], isCut: boolean): CallEnd {
  const status = readStatus(trailers);
  const fields = readEndFields(trailers);
  const isOk = status !== undefined && status.code === undefined;
  const isPlain = isOk && !isCut && fields.metadata === undefined && fields.retriesUsed === 0;
  return { status, fields, isPlain };
}

/** gRPC's servers always send it. */
const withoutStatus = "The response ended without grpc-status. Does a proxy on the way drop the trailers?";

const nothing = Symbol("no reply yet");

/** One call of a client: sends its messages, and reports what comes back. */
export class GrpcClientCall implements OutgoingStream, StreamHandler, MessageReceiver {
  readonly share: MessageShare;
  readonly isStream: boolean;
  stream!: Http2Stream;
  intake: MessageIntake | undefined = undefined;
  readonly #owner: CallOwner;
  readonly #call: OutgoingCall;
  readonly #format: MethodFormat;
  #head: ResponseHead | undefined;
  /** The one reply, if there is only one. */
  #reply: unknown = nothing;
  /** No more events: the call was cancelled, or has ended. */
  #isOver = false;
  #isAccepted = false;
  /** If there is one, all requests go through it. */
  readonly #packed: PackedMessages | undefined;

  /** @param packs whether long requests are packed, as the head of the request says */
  constructor(share: MessageShare, owner: CallOwner, call: OutgoingCall, format: MethodFormat, packs: boolean) {
    this.share = share;
    this.isStream = streamsOutput(call.method);
    this.#owner = owner;
    this.#call = call;
    this.#format = format;
    this.#packed = packs ? new PackedMessages(this) : undefined;
  }

  get isReading(): boolean {
    return !this.#isOver;
  }

  get encoding(): string | undefined {
    return fieldOf(this.#head?.fields ?? [], "grpc-encoding");
  }

  /** Writes a request that is all of the call, with its head. @throws RpcError `invalid_argument` when it does not encode */
  sendAll(head: HeaderBlock): this {
    try {
      writeOnlyMessage(this.share, this, head, this.#format.request, this.#call.request, undefined, "invalid_argument");
    } catch (error) {
      throw this.#takeBack(error);
    }
    return this;
  }

  /** Writes the one request, whose head is written. @throws as {@link sendAll} */
  writeRequest(): void {
    const { request, requestBytes } = this.#call;
    try {
      if (requestBytes === undefined) this.#write(this.#format.request, request, true);
      else this.#write(rawMessages, requestBytes, true);
    } catch (error) {
      throw this.#takeBack(error);
    }
  }

  /** The head is written and may have changed the server's table, so it must be sent. No handler starts without a message. */
  #takeBack(error: unknown): unknown {
    this.cancel();
    return error;
  }

  #write(format: MessageFormat, message: unknown, isLast: boolean): void {
    if (this.#packed === undefined) writeMessage(this.share, this, format, message, isLast, "invalid_argument");
    else this.#packed.send(encodeForLater(this.share, format, message, "invalid_argument"), isLast);
  }

  /** The caller may begin to send. */
  accept(): void {
    if (this.#isOver || this.#isAccepted) return;
    this.#isAccepted = true;
    this.#call.onAccepted();
  }

  onExtension(type: number): void {
    if (type === acceptedFrame) this.accept();
  }

  onSent(): void {
    if (this.#call.method.kind === "oneway") this.#owner.settleWhenWritten(this);
  }

  /** A one-way call ends for its caller when it is written. */
  settle(): void {
    if (this.#isOver) return;
    this.#end();
    this.#call.onReply(undefined, undefined, this.#call.retriesLent);
  }

  get writable(): boolean {
    if (this.#packed !== undefined) return !this.#isOver && this.#packed.writable;
    return !this.#isOver && this.share.session.sender.isWritable(this.stream);
  }

  send(item: unknown): void {
    if (!this.#isOver) this.#write(this.#format.request, item, false);
  }

  endInput(): void {
    if (this.#isOver) return;
    if (this.#packed === undefined) this.share.session.sender.endBody(this.stream);
    else this.#packed.end();
  }

  cancel(): void {
    if (this.#isOver) return;
    this.#end();
    this.share.session.reset(this.stream, ErrorCode.cancel);
  }

  /** Another attempt encodes the request again. */
  takeRequestBytes(): undefined {
    return undefined;
  }

  onData(bytes: Uint8Array, start: number, end: number): void {
    receiveData(this, bytes, start, end);
  }

  release(bytes: number): void {
    this.intake?.release(bytes);
  }

  onResponse(head: ResponseHead): void {
    this.#head = head;
    if (head.note === undefined) {
      head.note = meaningOf(head);
      if (readsPacked(head.fields)) this.#owner.onReadsPacked();
    }
    if (head.note !== "nothing" && !this.#isOver) this.#onMeaning(head.note as RpcError | Metadata);
  }

  #onMeaning(meaning: RpcError | Metadata): void {
    if (!(meaning instanceof RpcError)) return this.#call.onMetadata(new Metadata(meaning));
    this.#fail(meaning, "maybe", false);
    this.share.session.reset(this.stream, ErrorCode.cancel);
  }

  /** Takes the usual response: one message, and nothing else to be told. */
  takeResponse(head: ResponseHead, bytes: Uint8Array, start: number, end: number, trailers: Trailers): boolean {
    const last = trailers.note as CallEnd | undefined;
    if (this.isStream || head.note !== "nothing" || last?.isPlain !== true) return false;
    if (!isOneMessage(bytes, start, end, this.share.maxMessageBytes)) return false;
    if (!this.#isOver) this.#onOnlyReply(this.#decode(bytes, start + messageHeadBytes, end), last.fields);
    return true;
  }

  #onOnlyReply(reply: unknown, fields: EndFields): void {
    if (this.#isOver) return; // it did not decode, or decoding it has ended the call
    if (reply instanceof RpcError) return this.#failAs(reply, fields);
    this.#end();
    this.#call.onReply(reply, undefined, this.#call.retriesLent);
  }

  deliver(bytes: Uint8Array, start: number, end: number, charge: number): void {
    if (this.#isOver) return;
    const value = this.#decode(bytes, start, end);
    if (this.#isOver) return;
    if (this.isStream) return this.#call.onItem(value, charge);
    if (this.#reply !== nothing)
      return this.onUnreadable(new RpcError("internal", "The server sent more than one reply"));
    this.#reply = value;
  }

  #decode(bytes: Uint8Array, start: number, end: number): unknown {
    try {
      return decodeReply(this.#call, this.share.reader, this.#format.response, bytes, start, end);
    } catch (error) {
      this.onUnreadable(RpcError.from(error));
      return undefined;
    }
  }

  onUnreadable(error: RpcError): void {
    if (this.#isOver) return;
    // For a caller `unimplemented` means that there is no such method, and not a reply that is packed in an unknown way.
    const isOurs = error.code === "unimplemented";
    this.#fail(isOurs ? new RpcError("internal", error.message) : error, "yes", false);
    this.share.session.reset(this.stream, ErrorCode.cancel);
  }

  onEnd(trailers: Trailers | undefined): void {
    if (this.intake === undefined) this.#onEnd(trailers);
    else this.#endAfter(this.intake, trailers);
  }

  #endAfter(intake: MessageIntake, trailers: Trailers | undefined): void {
    intake.afterMessages(() => this.#onEnd(trailers));
  }

  onReset(code: number, reason: string): void {
    if (this.#isOver) return;
    const { lostBy } = this.#owner;
    if (lostBy !== undefined) return this.#fail(lostBy, lostBy.handled ?? "maybe", false);
    // A server that has begun its response has processed the stream, whatever it says later.
    const isRefused = code === ErrorCode.refusedStream && this.#head === undefined;
    this.#fail(
      new RpcError(codeOfReset(code), `${reason}: ${nameOfError(code)}`),
      isRefused ? "no" : "maybe",
      isRefused,
    );
  }

  onWritable(): void {
    if (!this.#isOver) this.#call.onWritable();
  }

  #onEnd(trailers: Trailers | undefined): void {
    if (this.#isOver) return;
    // A response without a body has everything in its head.
    const end =
      trailers === undefined
        ? readEnd(this.#head?.fields ?? [], false)
        : (trailers.note ??= readEnd(trailers.fields, trailers.isCut));
    const { status, fields } = end as CallEnd;
    if (status?.code !== undefined) return this.#failWith(status, fields, trailers === undefined);
    if (trailers?.isCut === true) return this.#fail(tooLong("trailers"), "maybe", false);
    if (status === undefined) return this.#fail(new RpcError("unknown", withoutStatus), "maybe", false);
    if (this.intake?.isCutShort === true)
      return this.#fail(new RpcError("internal", "The last reply is cut off"), "yes", false);
    const reply = this.isStream ? undefined : this.#reply;
    if (reply === nothing) return this.#fail(new RpcError("internal", "The server sent no reply"), "yes", false);
    if (reply instanceof RpcError) return this.#failAs(reply, fields);
    this.#end();
    this.#call.onReply(reply, ownCopy(fields.metadata), this.#call.retriesLent - fields.retriesUsed);
  }

  /** For formats whose replies can be errors. */
  #failAs(error: RpcError, { metadata, retriesUsed }: EndFields): void {
    const known = RpcError.with(error, error.message, { metadata: ownCopy(metadata) });
    this.#fail(known, error.handled ?? "yes", false, this.#call.retriesLent - retriesUsed);
  }

  #failWith({ code = "unknown", message, details }: GrpcStatus, fields: EndFields, isTrailersOnly: boolean): void {
    const { retryAfterMs } = fields;
    const metadata = ownCopy(fields.metadata);
    const isUnknown = code === "unimplemented" && fields.handled === undefined;
    // No status proves that no handler ran (gRFC A6). Pipit's refusals do, and they are always trailers-only.
    const isRefused =
      isTrailersOnly && (fields.isRefused || (isUnknown && message === noMethodText(this.#format.path)));
    const handled = isRefused ? "no" : (fields.handled ?? "maybe");
    const declared = details === undefined ? undefined : this.#declaredError(details);
    const { ifUnimplemented: advice } = this.#format;
    // gRPC's C core cancels calls that reach a server which has begun to shut down. The caller has cancelled nothing.
    const isCutOff = code === "cancelled" && fields.handled === undefined && this.#owner.state === "draining";
    const error = isCutOff
      ? new RpcError("unavailable", "The server cancelled the call while it shut down", { metadata })
      : new RpcError(code, isUnknown && advice !== undefined ? `${message}; ${advice}` : message, {
          metadata,
          retryAfterMs,
          ...declared,
        });
    this.#fail(error, handled, isRefused, this.#call.retriesLent - fields.retriesUsed);
  }

  /** The declared error among the details. If its data cannot be read, the error arrives without them. */
  #declaredError(details: Uint8Array): { readonly error: string; readonly data: unknown } | undefined {
    const sent = decodeStatusDetails(details);
    for (const [name, { type, format }] of this.#format.errors) {
      const detail = sent.find((one) => one.type === type);
      if (detail === undefined) continue;
      try {
        return {
          error: name,
          data: decodeReply(this.#call, this.share.reader, format, detail.value, 0, detail.value.length),
        };
      } catch {
        return undefined;
      }
    }
    return undefined;
  }

  #fail(error: RpcError, handled: Handled, refused: boolean, retriesReturned = this.#call.retriesLent): void {
    this.#end();
    const known = RpcError.with(error, error.message, { handled });
    this.#call.onFailure({ error: known, handled, refused, retriesReturned });
  }

  #end(): void {
    this.#isOver = true;
    this.#owner.openCalls--;
    this.intake?.drop();
  }
}
