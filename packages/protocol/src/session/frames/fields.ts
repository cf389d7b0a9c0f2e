import { Reader, type Writer } from "@pipit/codec";
import { ProtocolFault } from "@pipit/connection/internal";
import { readBlock, readByte, readVarint, writeBlock, writeByte, writeVarint } from "./bytes.ts";

/*
 * Optional fields in a frame header: u8 id (not 0), length, value; terminated by a 0. Receivers skip unknown ids, so
 * fields can be added without a new protocol version.
 */

/** The maximum size in bytes of an optional frame header field's value: enough for metadata, with a margin. */
export const maxFieldBytes: number = 16 * 1024;

/** The maximum size of a field's value at a receiver whose `limits.maxMetadataBytes` may be raised. */
export function fieldLimit(maxMetadataBytes: number = 0): number {
  return Math.max(maxFieldBytes, maxMetadataBytes);
}

export function writeField(writer: Writer, id: number, value: Uint8Array): void {
  writeByte(writer, id);
  writeBlock(writer, value);
}

export function endFields(writer: Writer): void {
  writeByte(writer, 0);
}

/** Calls `each` for every optional field of a frame header, up to the closing 0. Values are views of the frame. */
export function readFields(
  reader: Reader,
  each: (id: number, value: Uint8Array) => void,
  maxBytes: number = maxFieldBytes,
): void {
  for (let id = readByte(reader); id !== 0; id = readByte(reader)) each(id, readBlock(reader, maxBytes));
}

/** Writes an optional frame header field whose value is a number, as id, length and varint. */
export function writeNumberField(writer: Writer, id: number, value: number): void {
  writeByte(writer, id);
  writeByte(writer, 0);
  const start = writer.pos;
  writeVarint(writer, value);
  // A number has at most eight bytes, so its length fits in the one byte reserved above.
  writer.bytes[start - 1] = writer.pos - start;
}

/** Reads a field written by {@link writeNumberField}. @throws ProtocolFault for any other value */
export function fieldNumber(value: Uint8Array): number {
  const reader = new Reader(value);
  try {
    const number = readVarint(reader);
    if (reader.pos === reader.end) return number;
  } catch {
    // `readVarint` would report that the frame ends early, which would mislead.
  }
  throw new ProtocolFault(`Numeric frame field of ${value.length} bytes is not a valid varint`);
}
