/** The packed encoding of `u64` and `i64` lists: per pair of values, a byte with both sizes, then the two values. */
import { fail } from "../bytes/fault.ts";
import { failAtElement, readInCalls, valuesPerCall } from "./lists.ts";
import type { DenseList, ListInput } from "./dense-list.ts";
import type { Writer } from "../bytes/writer.ts";

/**
 * Scratch memory to convert two bigints to and from 32-bit halves (low first). Bigint arithmetic is 10 times slower.
 */
const scratch = /* @__PURE__ */ new ArrayBuffer(16);
export const scratchBigints: BigUint64Array = /* @__PURE__ */ new BigUint64Array(scratch);
export const scratchHalves: Int32Array = /* @__PURE__ */ new Int32Array(scratch);
const scratchSigned: BigInt64Array = /* @__PURE__ */ new BigInt64Array(scratch);

/** Bit masks for the low and the high 32 bits of a 64-bit integer, indexed by its encoded size in bytes. */
const lowMaskOfWidth: readonly number[] = [0, 0xff, 0xffff, 0xffffff, -1, -1, -1, -1, -1];
const highMaskOfWidth: readonly number[] = [0, 0, 0, 0, 0, 0xff, 0xffff, 0xffffff, -1];

function big64List(name: string, signed: boolean): DenseList {
  return {
    name,
    least: (n) => Math.ceil(n / 2),
    write(out, values, n) {
      for (let i = 0; i < n; i += valuesPerCall)
        writePairs(out, values, i, Math.min(i + valuesPerCall, n), name, signed);
    },
    read(from, n) {
      const values = new Array<bigint>(n);
      readInCalls(from, n, (here, i) => readPairs(here, values, i, n, signed));
      return values;
    },
  };
}

function readPairs(from: ListInput, values: bigint[], start: number, stop: number, signed: boolean): number {
  const { view } = from;
  const bigints = signed ? scratchSigned : scratchBigints;
  const halves = scratchHalves;
  const lowMasks = lowMaskOfWidth;
  const highMasks = highMaskOfWidth;
  // The last position at which whole-word loads stay in bounds.
  const lastStart = Math.min(from.end, view.byteLength - 20);
  let { pos } = from;
  let i = start;
  for (; i < stop && pos <= lastStart; i += 2) {
    const widths = view.getUint8(pos++);
    const widthA = widths & 15;
    const widthB = widths >> 4;
    const isAlone = i + 1 === stop;
    if (widthA > 8 || widthB > (isAlone ? 0 : 8))
      fail("malformed", "invalid byte width of an integer in a packed list");
    const second = pos + widthA;
    halves[0] = view.getInt32(pos, true) & (lowMasks[widthA] as number);
    halves[1] = view.getInt32(pos + 4, true) & (highMasks[widthA] as number);
    halves[2] = view.getInt32(second, true) & (lowMasks[widthB] as number);
    halves[3] = view.getInt32(second + 4, true) & (highMasks[widthB] as number);
    pos = second + widthB;
    if (signed) for (let k = 0; k < 4; k += 2) unzigzag64(k);
    values[i] = bigints[0] as bigint;
    if (!isAlone) values[i + 1] = bigints[1] as bigint;
  }
  from.pos = pos;
  return i;
}

function writePairs(
  out: Writer,
  values: readonly unknown[],
  start: number,
  stop: number,
  name: string,
  signed: boolean,
): void {
  out.reserve(9 * (stop - start) + 16);
  const { bytes, view } = out;
  let { pos } = out;
  for (let i = start; i < stop; i += 2) {
    // Read both before using the scratch memory, because a getter may encode other values. A missing second value is
    // written as 0, which takes no bytes.
    const value = values[i];
    const next = i + 1 < stop ? values[i + 1] : 0n;
    putBigint(0, value, i, name, signed);
    putBigint(1, next, i + 1, name, signed);
    if (signed) for (let k = 0; k < 4; k += 2) zigzag64(k);
    const lowA = scratchHalves[0] as number;
    const highA = scratchHalves[1] as number;
    const lowB = scratchHalves[2] as number;
    const highB = scratchHalves[3] as number;
    const widthA = width64(lowA, highA);
    const widthB = width64(lowB, highB);
    bytes[pos] = widthA | (widthB << 4);
    view.setInt32(pos + 1, lowA, true);
    view.setInt32(pos + 5, highA, true);
    pos += 1 + widthA;
    view.setInt32(pos, lowB, true);
    view.setInt32(pos + 4, highB, true);
    pos += widthB;
  }
  out.pos = pos;
}

/** Copies list element `i` to slot `k` of the 64-bit scratch array. Throws unless it is a bigint within range. */
function putBigint(k: number, value: unknown, i: number, name: string, signed: boolean): void {
  if (typeof value !== "bigint") failAtElement(name, value, i);
  scratchBigints[k] = value;
  if ((signed ? scratchSigned[k] : scratchBigints[k]) !== value) failAtElement(name, value, i);
}

/** Zigzag-encodes, in place, the 64-bit integer stored in `scratchHalves[k]` (low) and `[k + 1]` (high). */
function zigzag64(k: number): void {
  const low = scratchHalves[k] as number;
  const high = scratchHalves[k + 1] as number;
  scratchHalves[k] = (low << 1) ^ (high >> 31);
  scratchHalves[k + 1] = ((high << 1) | (low >>> 31)) ^ (high >> 31);
}

/** Zigzag-decodes, in place, the 64-bit integer stored in `scratchHalves[k]` (low) and `[k + 1]` (high). */
function unzigzag64(k: number): void {
  const low = scratchHalves[k] as number;
  const high = scratchHalves[k + 1] as number;
  scratchHalves[k] = ((low >>> 1) | (high << 31)) ^ -(low & 1);
  scratchHalves[k + 1] = (high >>> 1) ^ -(low & 1);
}

/** Returns the number of significant bytes (0 to 8) in a 64-bit integer, given its two 32-bit halves. */
function width64(low: number, high: number): number {
  if (high !== 0) return 8 - (Math.clz32(high) >> 3);
  return 4 - (Math.clz32(low) >> 3);
}

export const u64List: DenseList = /* @__PURE__ */ big64List("u64", false);
export const i64List: DenseList = /* @__PURE__ */ big64List("i64", true);
