/** Length-prefixed UTF-8 strings, as in Protobuf and Thrift. */
import { readUtf8, writeUtf8 } from "../bytes/text-encodings.ts";
import { writeVarint32 } from "./varint.ts";

/**
 * Writes a varint length and the string, and returns the end position. A lone surrogate becomes U+FFFD, as in other
 * implementations. The caller must reserve three bytes per code unit, plus ten.
 */
export function writeTextAt(bytes: Uint8Array, start: number, text: string): number {
  const guess = lengthBytes(text.length);
  const size = writeUtf8(bytes, start + guess, text);
  const needed = lengthBytes(size);
  if (needed !== guess) bytes.copyWithin(start + needed, start + guess, start + guess + size);
  return writeVarint32(bytes, start, size) + size;
}

/** The size of `length` as a varint. */
function lengthBytes(length: number): number {
  return length < 2 ** 7 ? 1 : length < 2 ** 14 ? 2 : length < 2 ** 21 ? 3 : length < 2 ** 28 ? 4 : 5;
}

/** Decodes a UTF-8 string of up to 12 bytes. ASCII is decoded in JavaScript, which is faster than a native call. */
export function readTiny(bytes: Uint8Array, start: number, size: number): string {
  const a = bytes[start] as number;
  const b = bytes[start + 1] as number;
  const c = bytes[start + 2] as number;
  const d = bytes[start + 3] as number;
  if (size < 4) {
    if (size === 0) return "";
    if (size === 1 && a < 128) return String.fromCharCode(a);
    if (size === 2 && (a | b) < 128) return String.fromCharCode(a, b);
    if (size === 3 && (a | b | c) < 128) return String.fromCharCode(a, b, c);
    return readUtf8(bytes, start, start + size);
  }
  if ((a | b | c | d) > 127) return readUtf8(bytes, start, start + size);
  if (size === 4) return String.fromCharCode(a, b, c, d);
  const e = bytes[start + 4] as number;
  const f = bytes[start + 5] as number;
  const g = bytes[start + 6] as number;
  const h = bytes[start + 7] as number;
  if (size === 5 && e < 128) return String.fromCharCode(a, b, c, d, e);
  if (size === 6 && (e | f) < 128) return String.fromCharCode(a, b, c, d, e, f);
  if (size === 7 && (e | f | g) < 128) return String.fromCharCode(a, b, c, d, e, f, g);
  if (size < 8 || (e | f | g | h) > 127) return readUtf8(bytes, start, start + size);
  const head = String.fromCharCode(a, b, c, d, e, f, g, h);
  return size === 8 ? head : head + readTiny(bytes, start + 8, size - 8);
}
