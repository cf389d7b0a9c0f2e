import { appendBytes, enterValue } from "@pipit/codec/internal";
import type { Writer } from "@pipit/codec";
import { writeTextAt } from "./text.ts";
import { maxVarintBytes, writeVarint32 } from "./varint.ts";

/** An interpreter's state while it writes one message. */
export class MessageOutput {
  declare readonly writer: Writer;
  readonly #ancestors: unknown[] = [];

  constructor(writer: Writer) {
    this.writer = writer;
  }

  /** Records that encoding enters the nested message `value`. Throws on a cycle or excessive depth. */
  enter(value: unknown): void {
    enterValue(this.#ancestors, value);
  }

  leave(): void {
    this.#ancestors.pop();
  }

  /** The number of messages that encoding has entered and not left. */
  get depth(): number {
    return this.#ancestors.length;
  }

  /** Undoes whatever was written and entered since the writer was at `pos`, and the nesting at `depth`. */
  rewind(pos: number, depth: number): void {
    this.writer.pos = pos;
    this.#ancestors.length = depth;
  }

  /** Writes an integer from 0 to 2^32-1 as a varint. */
  varint(value: number): void {
    const { writer } = this;
    if (value < 128 && writer.pos < writer.bytes.length) {
      writer.bytes[writer.pos++] = value;
      return;
    }
    writer.reserve(maxVarintBytes);
    writer.pos = writeVarint32(writer.bytes, writer.pos, value);
  }

  /** Writes a varint length and the string as UTF-8. */
  text(value: string): void {
    const { writer } = this;
    // A UTF-16 code unit takes at most three bytes in UTF-8.
    writer.reserve(value.length * 3 + maxVarintBytes);
    writer.pos = writeTextAt(writer.bytes, writer.pos, value);
  }

  /** Writes raw bytes, without a length. */
  bytes(value: Uint8Array): void {
    appendBytes(this.writer, value);
  }
}
