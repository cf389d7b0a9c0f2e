import { RpcError } from "@pipit/core";
import { warn } from "@pipit/core/internal";
import type { Http2Stream } from "../http2/http2-stream.ts";
import { messageHeadBytes, type MessageSink, type PartialMessage, readMessages } from "../rules/envelope.ts";
import type { MessageShare } from "./message-share.ts";

/** The call that messages are for. */
export interface MessageReceiver {
  readonly share: MessageShare;
  readonly stream: Http2Stream;
  /** Whether there can be many messages, which wait for their reader. */
  readonly isStream: boolean;
  /** What receives messages in parts. If there is one, the end of the call must wait for it. */
  intake: MessageIntake | undefined;
  /** How the peer has packed its messages, by `grpc-encoding`. */
  readonly encoding: string | undefined;
  /** Whether the call goes on. */
  readonly isReading: boolean;
  /** A message is `bytes[start … end)`, valid only until this returns. Report `charge` bytes as consumed. */
  deliver(bytes: Uint8Array, start: number, end: number, charge: number): void;
  /** A message cannot be read, so the call must end. */
  onUnreadable(error: RpcError): void;
}

/**
 * Receives messages that come in parts, packed, or many on one call. It passes them on in order, and holds back the peer while nobody reads
 * them.
 */
export class MessageIntake implements MessageSink {
  readonly #call: MessageReceiver;
  readonly #share: MessageShare;
  #partial: PartialMessage | undefined;
  /** Bytes of the partial message that are counted as held. */
  #heldBytes = 0;
  /** Bytes of the partial message that were given back to the peer's window before it was complete. */
  #lentBytes = 0;
  /** Bytes of messages that were passed on and are not consumed. */
  #unreadBytes = 0;
  /** What has come after a message that is being unpacked. */
  #later: (() => void)[] | undefined;
  #isUnpacking = false;

  constructor(call: MessageReceiver) {
    this.#call = call;
    this.#share = call.share;
  }

  get maxMessageBytes(): number {
    return this.#share.maxMessageBytes;
  }

  get isReading(): boolean {
    return this.#call.isReading;
  }

  /** Whether the last message has come only in part. */
  get isCutShort(): boolean {
    return this.#partial !== undefined;
  }

  onData(bytes: Uint8Array, start: number, end: number): void {
    const call = this.#call;
    // One message is bounded by its limit, and must not wait for itself.
    if (!call.isStream) this.#share.session.consume(call.stream, end - start);
    try {
      this.#partial = readMessages(this.#partial, bytes, start, end, this);
      if (this.#partial !== undefined || this.#heldBytes > 0) this.#hold();
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      this.#fail(error);
    }
  }

  #fail(error: RpcError): void {
    this.#later = undefined;
    this.#call.onUnreadable(error);
  }

  onMessage(bytes: Uint8Array, start: number, end: number, isCompressed: boolean): void {
    this.#partial = undefined; // it is this message, if there was one
    const charge = this.#call.isStream ? end - start + messageHeadBytes - this.#lentBytes : 0;
    this.#lentBytes = 0;
    this.#unreadBytes += charge;
    // Some peers say that nothing is packed, and then it is no gzip.
    if (isCompressed && end > start) this.#unpack(new Uint8Array(bytes.subarray(start, end)), charge);
    else if (this.#later === undefined) this.#call.deliver(bytes, start, end, charge);
    else this.#deliverLater(this.#later, new Uint8Array(bytes.subarray(start, end)), charge);
  }

  #deliverLater(later: (() => void)[], message: Uint8Array, charge: number): void {
    later.push(() => this.#call.deliver(message, 0, message.length, charge));
  }

  /** Runs `step` when all messages so far are passed on. */
  afterMessages(step: () => void): void {
    if (this.#later === undefined) step();
    else this.#later.push(step);
  }

  /** Messages were consumed. */
  release(bytes: number): void {
    this.#unreadBytes -= bytes;
    this.#share.session.consume(this.#call.stream, bytes);
    if (this.#partial !== undefined) this.#lend(this.#partial);
  }

  /** The call has ended: forgets what has come in part. */
  drop(): void {
    this.#partial = undefined;
    this.#later = undefined;
    if (this.#heldBytes > 0) this.#hold();
  }

  #hold(): void {
    const size = this.#partial?.heldBytes ?? 0;
    const { held, maxHeldBytes } = this.#share;
    if (size >= this.#heldBytes) held.take(size - this.#heldBytes);
    else held.giveBack(this.#heldBytes - size);
    this.#heldBytes = size;
    if (this.#partial === undefined) return;
    if (held.heldBytes > maxHeldBytes) {
      const text = `Unfinished messages of more than ${maxHeldBytes} bytes (limits.maxReassemblyBytes)`;
      throw new RpcError("resource_exhausted", text);
    }
    this.#lend(this.#partial);
  }

  /** A message longer than the window could never arrive. So its parts count as consumed when its reader has taken all before it. */
  #lend(partial: PartialMessage): void {
    if (!this.#call.isStream || this.#unreadBytes > 0 || partial.expectedBytes <= this.#share.halfWindowBytes) return;
    this.#share.session.consume(this.#call.stream, partial.heldBytes - this.#lentBytes);
    this.#lentBytes = partial.heldBytes;
  }

  #unpack(packed: Uint8Array, charge: number): void {
    const later = (this.#later ??= []);
    const isFirst = later.length === 0 && !this.#isUnpacking;
    const run = (): void => {
      this.#isUnpacking = true;
      this.#share.unpack(this.#call.encoding, packed, this.maxMessageBytes, (result) => {
        this.#isUnpacking = false;
        if (this.#later !== later || !this.isReading) return;
        if (result instanceof RpcError) return this.#fail(result);
        try {
          this.#call.deliver(result, 0, result.length, charge);
          this.#goOn(later);
        } catch (error) {
          // This runs in zlib's callback, outside the error boundary of the byte stream.
          warn(error);
          this.#fail(new RpcError("internal", "A compressed message could not be handled", { cause: error }));
        }
      });
    };
    if (isFirst) run();
    else later.push(run);
  }

  #goOn(later: (() => void)[]): void {
    while (this.#later === later && !this.#isUnpacking) {
      const next = later.shift();
      if (next === undefined) this.#later = undefined;
      else next();
    }
  }
}
