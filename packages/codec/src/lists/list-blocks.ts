/**
 * The dense encoding of `uint` and `int` lists: blocks of 64 values. Each block has a byte with the width of its widest
 * value, followed by all values in that width.
 */
import { fail, failTruncated } from "../bytes/fault.ts";
import { doublesArray, failAtElement } from "./lists.ts";
import type { DenseList, ListInput } from "./dense-list.ts";
import type { Writer } from "../bytes/writer.ts";

/** The number of integers per block of a packed `int` or `uint` list. A block's integers all have the same size. */
const blockLength = 64;
// Values of 5 to 7 bytes are written with one addition: the low bytes of the double `value + 1.5 × 2^52` are the value
// in two's complement. This works below 2^51 (`widthLimits[7]`); larger values are written in two halves. At 7 bytes,
// part of the constant is included, so the format adds 0x38000000000000 (docs/spec/codec-format.md, section 6).
// The loops spell 1.5 × 2^52 as the literal 6755399441055744, because V8 would load a module constant for each value.
/** By byte count (4 to 7): the exclusive limit on the integers that a packed list's fast path writes in that size. */
const widthLimits: readonly number[] = [0, 0, 0, 0, 0x8000_0000, 0x80_0000_0000, 0x8000_0000_0000, 0x8_0000_0000_0000];

/** Creates the packed encoding for lists of safe integers (`int` or `uint`). `lowest` is the type's minimum value. */
function int53List(name: string, lowest: number): DenseList {
  return {
    name,
    least: (n) => n + Math.ceil(n / blockLength),
    write(out, values, n) {
      // Most blocks have the same width as the previous block, and are checked and written in one pass. The rest is in
      // `rewriteBlock`, so that V8 inlines these two calls, which halves the time.
      let width = 4;
      for (let i = 0; i < n; i += blockLength) {
        const stop = Math.min(i + blockLength, n);
        out.reserve(7 * (stop - i) + 9);
        const needed =
          width > 4
            ? writeLongBlock(out, values, i, stop, width, lowest)
            : writeInt32Block(out, values, i, stop, width, lowest);
        if (needed !== width) width = rewriteBlock(out, values, i, stop, name, lowest);
        out.bytes[out.pos] = width;
        out.pos += 1 + width * (stop - i);
      }
    },
    read(from, n) {
      const values = doublesArray(n);
      for (let i = 0; i < n; i += blockLength) readBlock(from, values, i, Math.min(i + blockLength, n), name, lowest);
      return values;
    },
  };
}

/** Writes a block of a packed integer list again, after a wrong guess of the bytes per integer. Returns that size. */
function rewriteBlock(
  out: Writer,
  values: readonly unknown[],
  start: number,
  stop: number,
  name: string,
  lowest: number,
): number {
  const wrong = findInvalid(values, start, stop, lowest);
  if (wrong >= 0) failAtElement(name, values[wrong], wrong);
  let width = writeInt32Block(out, values, start, stop, 4, lowest);
  if (width === 4) return width;
  if (width === 0) for (width = 7; width > 5 && !isNeeded(values, start, stop, width);) width--;
  const written =
    width > 4
      ? writeLongBlock(out, values, start, stop, width, lowest)
      : writeInt32Block(out, values, start, stop, width, lowest);
  // If a getter returned a different value this time, part of the block is unwritten. Never send uninitialized memory.
  return written === width ? width : fail("type", `expected ${name}, got a list that changes while it is read`);
}

/** Whether any integer in `values[start..stop]` is too large for `width - 1` bytes, and so needs `width` bytes. */
function isNeeded(values: readonly unknown[], start: number, stop: number, width: number): boolean {
  const limit = widthLimits[width - 1] as number;
  for (let i = start; i < stop; i++) {
    const value = values[i] as number;
    if (value >= limit || value < -limit) return true;
  }
  return false;
}

/**
 * Writes a block of 32-bit integers in `width` bytes each. Returns the width that they actually need, or 0 if any value
 * is not a 32-bit integer of this type.
 */
function writeInt32Block(
  { view, pos: blockPos }: Writer,
  values: readonly unknown[],
  start: number,
  stop: number,
  width: number,
  lowest: number,
): number {
  let pos = blockPos + 1;
  /** The bitwise OR of the magnitudes of the integers so far. Its highest bit determines the bytes per integer. */
  let bits = 0;
  /** The bitwise OR of the integers so far, which is negative if any of them is negative. */
  let signs = 0;
  for (let i = start; i < stop; i++, pos += width) {
    const value = values[i] as number;
    if ((value | 0) !== value) return 0;
    bits |= value ^ (value >> 31);
    signs |= value;
    view.setInt32(pos, value, true);
  }
  return signs < 0 && lowest === 0 ? 0 : ((32 - Math.clz32(bits)) >> 3) + 1;
}

/** Writes a block of a packed list with `width` (5 to 7) bytes per integer. Returns `width`, or 0 if it is wrong. */
function writeLongBlock(
  { view, pos: blockPos }: Writer,
  values: readonly unknown[],
  start: number,
  stop: number,
  width: number,
  lowest: number,
): number {
  const limit = widthLimits[width] as number;
  const low = lowest === 0 ? 0 : -limit;
  let pos = blockPos + 1;
  for (let i = start; i < stop; i++, pos += width) {
    const value = values[i];
    if (typeof value !== "number") return 0;
    const shifted = value + 6755399441055744;
    if (value >= low && value < limit && shifted - 6755399441055744 === value) view.setFloat64(pos, shifted, true);
    else {
      if (width < 7 || !Number.isSafeInteger(value) || value < lowest) return 0;
      view.setInt32(pos, value | 0, true);
      view.setInt32(pos + 4, Math.floor(value * 2 ** -32) + 0x380000, true);
    }
  }
  return isNeeded(values, start, stop, width) ? width : 0;
}

/** Decodes one block of a packed integer list (a size byte, then integers of that size) into `values[start..stop]`. */
function readBlock(from: ListInput, values: number[], start: number, stop: number, name: string, lowest: number): void {
  const { view } = from;
  if (from.pos >= from.end) failTruncated();
  const width = from.bytes[from.pos++] as number;
  let { pos } = from;
  if (width === 0 || width > 7) fail("malformed", `invalid integer width in list: ${width} bytes, expected 1 to 7`);
  if ((stop - start) * width > from.end - pos) failTruncated();
  let mayBeInvalid = lowest === 0;
  if (width === 7) mayBeInvalid = readWidest(view, pos, values, start, stop) || mayBeInvalid;
  else if (width > 4) {
    // The upper bytes are loaded as the end of a word, and shifted down with their sign.
    const shift = 8 * (8 - width);
    const back = width - 4;
    for (let i = start; i < stop; i++, pos += width) {
      values[i] = (view.getInt32(pos + back, true) >> shift) * 4294967296 + view.getUint32(pos, true);
    }
  } else {
    let signs = 0;
    for (let i = start; i < stop; i++, pos += width) signs |= values[i] = readSmall(view, pos, width);
    mayBeInvalid &&= signs < 0;
  }
  from.pos += width * (stop - start);
  if (mayBeInvalid && findInvalid(values, start, stop, lowest) >= 0) fail("range", `${name} out of range`);
}

/** Decodes 7-byte integers into `values[start..stop]`. Returns whether any may be outside the safe integer range. */
function readWidest(view: DataView, firstPos: number, values: number[], start: number, stop: number): boolean {
  let pos = firstPos;
  let outside = 0;
  for (let i = start; i < stop; i++, pos += 7) {
    const upper = view.getInt32(pos + 3, true) >>> 8;
    // Safe integers have 0x180000 to 0x57ffff here. 0x180000 is flagged too, because it includes -2^53.
    outside |= (upper - 0x180000) | (upper - 0x180001);
    values[i] = (upper - 0x380000) * 4294967296 + view.getUint32(pos, true);
  }
  return (outside & 0xffc00000) !== 0;
}

/** Returns the index of the first value that is not a safe integer of at least `lowest`, or -1 if there is none. */
function findInvalid(values: readonly unknown[], start: number, stop: number, lowest: number): number {
  for (let i = start; i < stop; i++) {
    const value = values[i] as number;
    if (!(value >= lowest && Number.isSafeInteger(value))) return i;
  }
  return -1;
}

/** Reads a signed little-endian integer of `width` bytes (1 to 4). */
function readSmall(view: DataView, pos: number, width: number): number {
  if (width === 1) return view.getInt8(pos);
  if (width === 2) return view.getInt16(pos, true);
  // There is always a preceding byte: the end of another value, or the block's width.
  if (width === 3) return view.getInt32(pos - 1, true) >> 8;
  return view.getInt32(pos, true);
}

export const intList: DenseList = /* @__PURE__ */ int53List("int", -0x1f_ffff_ffff_ffff);
export const uintList: DenseList = /* @__PURE__ */ int53List("uint", 0);
