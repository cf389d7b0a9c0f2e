import { RpcError } from "@pipit/core";
import { warn } from "@pipit/core/internal";
import type { Http2Stream } from "../http2/http2-stream.ts";
import { messagePrefixBytes, type MessageSink, type PartialMessage, readMessages } from "../rules/envelope.ts";
import type { ConnectionContext } from "./connection-context.ts";

/** A client or server call, as a receiver of messages. */
export interface MessageReceiver {
  readonly context: ConnectionContext;
  readonly stream: Http2Stream;
  /** Whether the call receives a stream of messages, under backpressure from their consumer. */
  readonly isStream: boolean;
  /** The helper that reassembles and decompresses the call's messages, created on demand. Ending the call awaits it. */
  intake: MessageIntake | undefined;
  /** The peer's `grpc-encoding`. */
  readonly encoding: string | undefined;
  /** Whether the call still accepts messages. */
  readonly isReading: boolean;
  /** Receives one message, whose bytes are valid until this returns. `charge`: flow-control bytes to release later. */
  deliver(bytes: Uint8Array, start: number, end: number, charge: number): void;
  /** Fails the call because a message cannot be read. */
  onUnreadable(error: RpcError): void;
}

/** Receives split, compressed or streamed messages. Delivers them in order, and applies backpressure. */
export class MessageIntake implements MessageSink {
  readonly #call: MessageReceiver;
  readonly #context: ConnectionContext;
  #partial: PartialMessage | undefined;
  /** Buffered bytes of the partly received message, as counted towards the `maxReassemblyBytes` limit. */
  #heldBytes = 0;
  /** Bytes of the partial message that were already returned as flow-control credit. */
  #creditedBytes = 0;
  /** Bytes of messages that are delivered but not consumed. */
  #unreadBytes = 0;
  /** Queued actions, such as delivering later messages, that wait for the current decompression to preserve order. */
  #later: (() => void)[] | undefined;
  #isDecompressing = false;

  constructor(call: MessageReceiver) {
    this.#call = call;
    this.#context = call.context;
  }

  get maxMessageBytes(): number {
    return this.#context.maxMessageBytes;
  }

  get isReading(): boolean {
    return this.#call.isReading;
  }

  /** Whether the last message is only partly received. */
  get isPartial(): boolean {
    return this.#partial !== undefined;
  }

  onData(bytes: Uint8Array, start: number, end: number): void {
    const call = this.#call;
    // A single message is bounded by `maxMessageBytes`, and flow control must not block its own completion.
    if (!call.isStream) this.#context.session.consume(call.stream, end - start);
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
    this.#partial = undefined; // any partial message is now complete
    const charge = this.#call.isStream ? end - start + messagePrefixBytes - this.#creditedBytes : 0;
    this.#creditedBytes = 0;
    this.#unreadBytes += charge;
    // Some peers set the compressed flag on an empty payload, which is not valid gzip.
    if (isCompressed && end > start) this.#decompress(new Uint8Array(bytes.subarray(start, end)), charge);
    else if (this.#later === undefined) this.#call.deliver(bytes, start, end, charge);
    else this.#deliverLater(this.#later, new Uint8Array(bytes.subarray(start, end)), charge);
  }

  #deliverLater(later: (() => void)[], message: Uint8Array, charge: number): void {
    later.push(() => this.#call.deliver(message, 0, message.length, charge));
  }

  /** Runs `step` once all messages received so far have been delivered. */
  afterMessages(step: () => void): void {
    if (this.#later === undefined) step();
    else this.#later.push(step);
  }

  /** Returns flow-control credit for consumed messages. */
  release(bytes: number): void {
    this.#unreadBytes -= bytes;
    this.#context.session.consume(this.#call.stream, bytes);
    if (this.#partial !== undefined) this.#creditPartial(this.#partial);
  }

  /** Discards all undelivered data, after the call has ended. */
  drop(): void {
    this.#partial = undefined;
    this.#later = undefined;
    if (this.#heldBytes > 0) this.#hold();
  }

  #hold(): void {
    const size = this.#partial?.heldBytes ?? 0;
    const { held, maxHeldBytes } = this.#context;
    if (size >= this.#heldBytes) held.take(size - this.#heldBytes);
    else held.giveBack(this.#heldBytes - size);
    this.#heldBytes = size;
    if (this.#partial === undefined) return;
    if (held.heldBytes > maxHeldBytes) {
      const text = `Partly received messages exceed ${maxHeldBytes} bytes (limits.maxReassemblyBytes)`;
      throw new RpcError("resource_exhausted", text);
    }
    this.#creditPartial(this.#partial);
  }

  /** Sends flow-control credit for a large, partly received message, which could otherwise never arrive in full. */
  #creditPartial(partial: PartialMessage): void {
    if (!this.#call.isStream || this.#unreadBytes > 0 || partial.expectedBytes <= this.#context.halfWindowBytes) return;
    this.#context.session.consume(this.#call.stream, partial.heldBytes - this.#creditedBytes);
    this.#creditedBytes = partial.heldBytes;
  }

  #decompress(compressed: Uint8Array, charge: number): void {
    const later = (this.#later ??= []);
    const isFirst = later.length === 0 && !this.#isDecompressing;
    const run = (): void => {
      this.#isDecompressing = true;
      this.#context.decompress(this.#call.encoding, compressed, this.maxMessageBytes, (result) => {
        this.#isDecompressing = false;
        if (this.#later !== later || !this.isReading) return;
        if (result instanceof RpcError) return this.#fail(result);
        try {
          this.#call.deliver(result, 0, result.length, charge);
          this.#runPending(later);
        } catch (error) {
          // This runs in zlib's callback, outside the error boundary of the byte stream.
          warn(error);
          this.#fail(new RpcError("internal", "Failed to process a decompressed message", { cause: error }));
        }
      });
    };
    if (isFirst) run();
    else later.push(run);
  }

  #runPending(later: (() => void)[]): void {
    while (this.#later === later && !this.#isDecompressing) {
      const next = later.shift();
      if (next === undefined) this.#later = undefined;
      else next();
    }
  }
}
