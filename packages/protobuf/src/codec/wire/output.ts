import { maxVarintBytes, MessageOutput, writeVarint32 } from "@pipit/codec/internal";

/** One message that is written. */
export class Output extends MessageOutput {
  /** Begins a part with a length, and returns where it begins, for {@link end}. */
  begin(): number {
    this.writer.reserve(1);
    return this.writer.pos++;
  }

  /** Ends a part: writes its length. */
  end(start: number): void {
    const { writer } = this;
    writer.reserve(maxVarintBytes);
    writer.pos = insertLength(writer.bytes, start, writer.pos);
  }
}

/**
 * Writes the length of `bytes[start + 1..end]` at `start`. One byte was left free for it; if it needs more, what follows is moved. There must
 * be room for that.
 *
 * @returns the new end
 */
export function insertLength(bytes: Uint8Array, start: number, end: number): number {
  const length = end - start - 1;
  if (length < 128) {
    bytes[start] = length;
    return end;
  }
  const more = length < 2 ** 14 ? 1 : length < 2 ** 21 ? 2 : length < 2 ** 28 ? 3 : 4;
  bytes.copyWithin(start + 1 + more, start + 1, end);
  writeVarint32(bytes, start, length);
  return end + more;
}
