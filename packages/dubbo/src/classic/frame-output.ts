import { Writer } from "@pipit/codec";
import { type ByteStream, type Clock, RpcError } from "@pipit/core";
import { headBytes } from "./frames.ts";

/** First size of the buffer for the frames of one turn, and the largest that is kept for the next one. */
const firstBytes = 1024;
const maxKeptBytes = 64 * 1024;

/** Frames of so many bytes are sent before the turn ends, so that both ends work at the same time. */
const partBytes = 32 * 1024;

/** Sends frames: those of one turn of the event loop together. */
export class FrameOutput {
  readonly #stream: ByteStream;
  readonly #clock: Clock;
  readonly #maxMessageBytes: number;
  #writer = new Writer(firstBytes);
  #isWriting = false;
  /** Frames that were sent while another one was being written, by code of its message, such as a getter. */
  readonly #inner: Uint8Array[] = [];
  #isScheduled = false;

  constructor(stream: ByteStream, clock: Clock, maxMessageBytes: number) {
    this.#stream = stream;
    this.#clock = clock;
    this.#maxMessageBytes = maxMessageBytes;
  }

  /**
   * Sends a frame, whose body `write` appends.
   *
   * @throws whatever `write` throws, and RpcError `resource_exhausted` for a body that is too long; nothing was sent then
   */
  send(flags: number, status: number, id: bigint, write: (to: Writer) => void): void {
    if (this.#isWriting) {
      const inner = new Writer(firstBytes);
      this.#write(inner, flags, status, id, write);
      this.#inner.push(inner.take());
      return;
    }
    if (this.#writer.pos >= partBytes && this.#stream.unsentBytes === 0) this.flush();
    this.#isWriting = true;
    try {
      this.#write(this.#writer, flags, status, id, write);
    } finally {
      this.#isWriting = false;
      for (const frame of this.#inner.splice(0)) append(this.#writer, frame);
      if (!this.#isScheduled) {
        this.#isScheduled = true;
        this.#clock.soon(() => this.flush());
      }
    }
  }

  #write(to: Writer, flags: number, status: number, id: bigint, write: (to: Writer) => void): void {
    const start = to.pos;
    try {
      to.reserve(headBytes);
      to.pos += headBytes;
      write(to);
      const size = to.pos - start - headBytes;
      if (size > this.#maxMessageBytes) {
        const text = `Message of ${size} bytes: at most ${this.#maxMessageBytes} can be sent (limits.maxMessageBytes)`;
        throw new RpcError("resource_exhausted", text, { handled: "no" });
      }
      to.view.setUint16(start, 0xdabb);
      to.view.setUint8(start + 2, flags);
      to.view.setUint8(start + 3, status);
      to.view.setBigInt64(start + 4, id);
      to.view.setUint32(start + 12, size);
    } catch (error) {
      to.pos = start;
      throw error;
    }
  }

  flush(): void {
    // A getter of the message that is being written has closed the connection. Half a message must not be sent.
    if (this.#isWriting) return;
    this.#isScheduled = false;
    const writer = this.#writer;
    if (writer.pos === 0) return;
    this.#stream.write(writer.take());
    if (writer.bytes.length > maxKeptBytes) this.#writer = new Writer(firstBytes);
    else writer.pos = 0;
  }
}

function append(to: Writer, bytes: Uint8Array): void {
  to.reserve(bytes.length);
  to.bytes.set(bytes, to.pos);
  to.pos += bytes.length;
}
