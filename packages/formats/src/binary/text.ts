/** Length-prefixed UTF-8 strings, as in Protobuf and Thrift. */
import { readLatin1, readUtf8, unitAt, unitCount, writeUtf8 } from "@pipit/codec/internal";
import { writeVarint32 } from "./varint.ts";

/** ASCII text of up to this many characters is written faster by a loop than by a native call. */
const maxLoopUnits = 20;

/**
 * Writes a varint length and the string, and returns the end position. A lone surrogate becomes U+FFFD, as in other
 * implementations. The caller must reserve three bytes per code unit, plus ten.
 */
export function writeTextAt(bytes: Uint8Array, start: number, text: string): number {
  const units = unitCount(text);
  if (tryShortAscii(bytes, start + 1, text, units)) {
    bytes[start] = units;
    return start + 1 + units;
  }
  const guess = lengthBytes(units);
  const size = writeUtf8(bytes, start + guess, text);
  const needed = lengthBytes(size);
  if (needed !== guess) bytes.copyWithin(start + needed, start + guess, start + guess + size);
  return writeVarint32(bytes, start, size) + size;
}

/** Writes text as UTF-8, and returns its size. The caller must reserve three bytes per code unit. */
export function writeTextBytes(bytes: Uint8Array, start: number, text: string): number {
  const units = unitCount(text);
  return tryShortAscii(bytes, start, text, units) ? units : writeUtf8(bytes, start, text);
}

/** Writes short text as one byte per code unit. Returns whether it was short and ASCII. */
function tryShortAscii(bytes: Uint8Array, start: number, text: string, units: number): boolean {
  if (units > maxLoopUnits) return false;
  let allBits = 0;
  for (let i = 0; i < units; i++) allBits |= bytes[start + i] = unitAt(text, i);
  return allBits < 0x80;
}

/** The size of `length` as a varint. */
function lengthBytes(length: number): number {
  return length < 2 ** 7 ? 1 : length < 2 ** 14 ? 2 : length < 2 ** 21 ? 3 : length < 2 ** 28 ? 4 : 5;
}

/** Decodes a UTF-8 string of up to 12 bytes. ASCII is decoded in JavaScript, which is faster than a native call. */
export function readTiny(bytes: Uint8Array, start: number, size: number): string {
  const end = start + size;
  for (let at = start; at < end; at++) if ((bytes[at] as number) > 127) return readUtf8(bytes, start, end);
  return readLatin1(bytes, start, end);
}
