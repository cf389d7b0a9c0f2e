import { maxVarintBytes, MessageOutput, writeVarint32 } from "@pipit/formats/internal";

/** Writes one message in the Protobuf wire format. */
export class Output extends MessageOutput {
  /** Whether another version of a message type is writing a value that this version rejected. */
  isRetrying = false;

  /** Starts a length-delimited value, and returns the position to pass to {@link end}. */
  begin(): number {
    this.writer.reserve(1);
    return this.writer.pos++;
  }

  /** Finishes a length-delimited value by writing its length. */
  end(start: number): void {
    const { writer } = this;
    writer.reserve(maxVarintBytes);
    writer.pos = insertLength(writer.bytes, start, writer.pos);
  }
}

/**
 * Writes the length of `bytes[start + 1..end]` at `start`, where one byte was reserved. Moves the content if the length
 * needs more; the caller must reserve space for that.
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
