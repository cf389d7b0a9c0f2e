import type { HeaderBlock } from "../http2/hpack-encoder.ts";
import type { MessageReceiver } from "./message-intake.ts";
import { writePacked } from "./write-message.ts";

/** Shorter messages are sent as they are: packing gains little, and takes a turn of the thread pool. */
const leastBytes = 1024;

/** Sends the messages of a call whose method asks for `compress`: packs the long ones, one after the other, and keeps all in order. */
export class PackedMessages {
  readonly #call: MessageReceiver;
  /** What comes after the message that is being packed. */
  readonly #later: (() => void)[] = [];
  #isPacking = false;
  /** Whether the sender waits for room. */
  #isWaiting = false;

  constructor(call: MessageReceiver) {
    this.#call = call;
  }

  /** Whether another message should be sent now. If not, `onWritable` of the stream follows. */
  get writable(): boolean {
    const { share, stream } = this.#call;
    this.#isWaiting = this.#isPacking;
    return !this.#isPacking && share.session.sender.isWritable(stream);
  }

  /** Sends an encoded message, which must not change any more. */
  send(message: Uint8Array, isLast: boolean): void {
    this.#inOrder(() =>
      message.length < leastBytes ? this.#write(message, false, isLast) : this.#pack(message, isLast),
    );
  }

  /** Ends the body after all messages. */
  end(trailers?: HeaderBlock, literals?: readonly string[]): void {
    const { share, stream } = this.#call;
    this.#inOrder(() => share.session.sender.endBody(stream, trailers, literals));
  }

  #inOrder(step: () => void): void {
    if (this.#isPacking) this.#later.push(step);
    else step();
  }

  #pack(message: Uint8Array, isLast: boolean): void {
    this.#isPacking = true;
    this.#call.share.pack(message, (packed) => {
      this.#isPacking = false;
      const isSmaller = packed !== undefined && packed.length < message.length;
      this.#write(isSmaller ? packed : message, isSmaller, isLast);
      while (!this.#isPacking) {
        const next = this.#later.shift();
        if (next === undefined) break;
        next();
      }
      if (!this.#isWaiting || this.#isPacking) return;
      this.#isWaiting = false;
      this.#call.stream.handler?.onWritable();
    });
  }

  #write(message: Uint8Array, isPacked: boolean, isLast: boolean): void {
    writePacked(this.#call, message, isPacked, isLast);
  }
}
