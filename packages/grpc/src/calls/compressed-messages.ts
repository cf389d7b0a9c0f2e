import type { HeaderBlock } from "../http2/hpack-encoder.ts";
import type { MessageReceiver } from "./message-intake.ts";
import { writeEncoded } from "./write-message.ts";

/** Minimum message size to compress, in bytes. Below it the gain does not justify a trip through the thread pool. */
const minCompressedBytes = 1024;

/** Sends the messages of a method with `compress`. Compresses long messages one at a time, and preserves order. */
export class CompressedMessages {
  readonly #call: MessageReceiver;
  /** Queued sends, and the end of the stream, that wait for the current compression so that order is preserved. */
  readonly #later: (() => void)[] = [];
  #isCompressing = false;
  /** Whether the sender was told to pause during a compression, and must be notified by `onWritable` afterwards. */
  #isWaiting = false;

  constructor(call: MessageReceiver) {
    this.#call = call;
  }

  /** Whether another message may be sent now. If not, the stream handler's `onWritable` is called later. */
  get writable(): boolean {
    const { context, stream } = this.#call;
    this.#isWaiting = this.#isCompressing;
    return !this.#isCompressing && context.session.sender.isWritable(stream);
  }

  /** Sends an encoded message. The caller must not modify it afterwards. */
  send(message: Uint8Array, isLast: boolean): void {
    this.#inOrder(() =>
      message.length < minCompressedBytes ? this.#write(message, false, isLast) : this.#compress(message, isLast),
    );
  }

  /** Half-closes the stream, with optional trailers, once all earlier messages are compressed and written. */
  end(trailers?: HeaderBlock, literals?: readonly string[]): void {
    const { context, stream } = this.#call;
    this.#inOrder(() => context.session.sender.endBody(stream, trailers, literals));
  }

  #inOrder(step: () => void): void {
    if (this.#isCompressing) this.#later.push(step);
    else step();
  }

  #compress(message: Uint8Array, isLast: boolean): void {
    this.#isCompressing = true;
    this.#call.context.compress(message, (compressed) => {
      this.#isCompressing = false;
      const isSmaller = compressed !== undefined && compressed.length < message.length;
      this.#write(isSmaller ? compressed : message, isSmaller, isLast);
      while (!this.#isCompressing) {
        const next = this.#later.shift();
        if (next === undefined) break;
        next();
      }
      if (!this.#isWaiting || this.#isCompressing) return;
      this.#isWaiting = false;
      this.#call.stream.handler?.onWritable();
    });
  }

  #write(message: Uint8Array, isCompressed: boolean, isLast: boolean): void {
    writeEncoded(this.#call, message, isCompressed, isLast);
  }
}
