import { fail, toCodecError } from "@pipit/codec/internal";
import { type MessageSink, ReassemblyBuffer, receiveLimitName, type Splitter } from "@pipit/connection/unstable";
import { HeadReader } from "./message-head.ts";
import type { Protocol } from "./protocol.ts";
import { StructScanner } from "./struct-scanner.ts";

/** Splits Thrift's buffered transport into messages. There is no length prefix: a message ends with its struct. */
export class BufferedSplitter implements Splitter {
  readonly #protocol: Protocol;
  readonly #sink: MessageSink;
  readonly #head = new HeadReader();
  /** The bytes received so far of an incomplete message. */
  readonly #part = new ReassemblyBuffer();
  /** Finds the end of the message body. Set once the message header is complete. */
  #scanner: StructScanner | undefined;
  /** The offset within the message at which scanning resumes. */
  #scanned = 0;

  constructor(protocol: Protocol, sink: MessageSink) {
    this.#protocol = protocol;
    this.#sink = sink;
  }

  get heldBytes(): number {
    return this.#part.size;
  }

  get isPartial(): boolean {
    return this.#part.size > 0;
  }

  push(chunk: Uint8Array): void {
    const part = this.#part;
    if (part.size === 0) return this.#read(chunk, chunk.length);
    part.append(chunk, 0, chunk.length, Number.POSITIVE_INFINITY);
    const { bytes, size } = part;
    part.reset();
    this.#read(bytes, size);
  }

  /** Delivers the complete messages in `bytes[0 … end)`, and buffers the remaining bytes. */
  #read(bytes: Uint8Array, end: number): void {
    const sink = this.#sink;
    let start = 0;
    while (start < end && sink.isReading) {
      let next: number | undefined;
      try {
        next = this.#endOf(bytes, start, end);
      } catch (error) {
        return sink.onFault(toCodecError(error).detail);
      }
      if (next === undefined) {
        if (end - start > sink.maxMessageBytes) {
          return sink.onFault(`a message of more than ${sink.maxMessageBytes} bytes (${receiveLimitName})`);
        }
        // The buffer of a long message is kept, so that it is not copied for each chunk.
        if (start === 0 && bytes.length > end) this.#part.reset(bytes, end);
        else this.#part.append(bytes, start, end, Number.POSITIVE_INFINITY);
        return;
      }
      this.#scanner = undefined;
      this.#scanned = 0;
      if (next - start > sink.maxMessageBytes) sink.onTooLong(bytes, start, next, next - start);
      else sink.onMessage(bytes, start, next);
      start = next;
    }
  }

  /** Returns the end offset of the Thrift message that begins at `start`, or undefined if it is incomplete. */
  #endOf(bytes: Uint8Array, start: number, end: number): number | undefined {
    if (this.#scanner === undefined) {
      const found = this.#head.read(this.#protocol, bytes, start, end);
      if (found === "malformed") fail("malformed", "malformed Thrift message header");
      if (found === "cut") return undefined;
      this.#scanner = new StructScanner();
      this.#scanned = this.#head.bodyStart - start;
    }
    const from = this.#protocol.input(bytes, start + this.#scanned, end);
    const isComplete = this.#scanner.advance(from);
    this.#scanned = from.pos - start;
    return isComplete ? from.pos : undefined;
  }
}
