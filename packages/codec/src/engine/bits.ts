/**
 * Reads and writes header bits (*heads*): the booleans, presence flags and enum indexes that precede a container's
 * data. They are packed from the lowest bit of each byte up, across bytes (docs/spec/codec-format.md, section 3).
 */
import { fail } from "../bytes/fault.ts";
import type { Node } from "./node.ts";
import type { DecodeState, EncodeState } from "./state.ts";

/** Writes `width` bits (at most 16) at bit `offset` from the byte `start`. The target bits must be zero. */
export function putBits(bytes: Uint8Array, start: number, offset: number, width: number, value: number): void {
  let pos = start + Math.floor(offset / 8);
  const shift = offset & 7;
  for (let rest = value << shift, left = shift + width; left > 0; left -= 8, rest >>>= 8) {
    bytes[pos] = (bytes[pos] as number) | (rest & 255);
    pos++;
  }
}

/** Reads `width` bits (at most 16) at bit `offset` from the byte `start`, as written by {@link putBits}. */
export function getBits(bytes: Uint8Array, start: number, offset: number, width: number): number {
  const pos = start + Math.floor(offset / 8);
  const shift = offset & 7;
  let word = bytes[pos] as number;
  if (shift + width > 8) word |= (bytes[pos + 1] as number) << 8;
  if (shift + width > 16) word |= (bytes[pos + 2] as number) << 16;
  return (word >> shift) & ((1 << width) - 1);
}

/** Appends enough zeroed bytes to hold `bits` header bits (such as presence flags), and returns their position. */
export function reserveHeadBits(out: EncodeState, bits: number): number {
  const { writer } = out;
  const size = Math.ceil(bits / 8);
  writer.reserve(size);
  const start = writer.pos;
  if (size < 8) for (let i = 0; i < size; i++) writer.bytes[start + i] = 0;
  else writer.bytes.fill(0, start, start + size);
  writer.pos += size;
  return start;
}

/** Skips a bitmap of `bits` flags (booleans, presence) and returns its offset. Throws if a padding bit is set. */
export function skipHeadBits(from: DecodeState, bits: number): number {
  const size = Math.ceil(bits / 8);
  const start = from.skip(size);
  if ((bits & 7) !== 0 && (from.bytes[start + size - 1] as number) >> (bits & 7) !== 0) {
    fail("malformed", "padding bits of a bitmap are not zero");
  }
  return start;
}

/** Writes a whole message or union payload: its flag bits (such as a null flag), padded to bytes, then its data. */
export function encodeWithHead(out: EncodeState, node: Node, value: unknown): void {
  const head = node.headOf(out, value);
  if (node.headBits > 0) {
    // This call may replace the buffer, so it must run before `out.writer.bytes` is read.
    const start = reserveHeadBits(out, node.headBits);
    putBits(out.writer.bytes, start, 0, node.headBits, head);
  }
  node.encode(out, value, head);
}

/** Reads a whole message or union payload: its flag bits (such as a null flag), padded to bytes, then its data. */
export function decodeWithHead(from: DecodeState, node: Node): unknown {
  const head = node.headBits > 0 ? getBits(from.bytes, skipHeadBits(from, node.headBits), 0, node.headBits) : 0;
  return node.decode(from, head);
}
