/** Creates the group varint encoding of `u32` or `i32` lists: a byte with four sizes, then the four integers. */
import { fail } from "../bytes/fault.ts";
import { failAtElement, filledArray, readInCalls, valuesPerCall } from "./lists.ts";
import type { DenseList, ListInput } from "./dense-list.ts";
import type { Writer } from "../bytes/writer.ts";

function groupList(name: string, signed: 0 | 1): DenseList {
  return {
    name,
    least: (n) => n + Math.ceil(n / 4),
    write(out, values, n) {
      for (let i = 0; i < n; i += valuesPerCall) {
        const stop = Math.min(i + valuesPerCall, n);
        const done = writeGroups(out, values, i, stop, signed);
        if (done < stop) writeRest(out, values, done, stop, name, signed);
      }
    },
    read(from, n) {
      // Read whole groups, and trim the padding of the last group afterwards.
      const missing = -n & 3;
      const values = filledArray(0, n + missing);
      readInCalls(from, n, (here, i) => readGroups(here, values, i, Math.min(i + valuesPerCall, n), signed));
      values.length = n;
      return values;
    },
  };
}

/**
 * The fast path of group varint encoding (a byte with four sizes, then four integers), for values below 2^31. Returns
 * the index of the first value that it did not write.
 */
function writeGroups(out: Writer, values: readonly unknown[], start: number, stop: number, signed: 0 | 1): number {
  // `| 0` keeps the counters in 32 bits. Handling other values or fewer than four here would be 20 % slower.
  out.reserve(5 * (stop - start) + 8);
  const { view } = out;
  let { pos } = out;
  const lowest = signed ? -0x8000_0000 : 0;
  let i = start | 0;
  for (; i < (stop & -4); i = (i + 4) | 0) {
    const a = values[i] as number;
    const b = values[i + 1] as number;
    const c = values[i + 2] as number;
    const d = values[i + 3] as number;
    if ((a | 0) !== a || (b | 0) !== b || (c | 0) !== c || (d | 0) !== d || (a | b | c | d) < lowest) break;
    const x = signed ? (a << 1) ^ (a >> 31) : a;
    const y = signed ? (b << 1) ^ (b >> 31) : b;
    const z = signed ? (c << 1) ^ (c >> 31) : c;
    const w = signed ? (d << 1) ^ (d >> 31) : d;
    // The unused bytes of each value, computed without branches because they would be unpredictable.
    const spareX = Math.clz32(x | 1) >> 3;
    const spareY = Math.clz32(y | 1) >> 3;
    const spareZ = Math.clz32(z | 1) >> 3;
    const spareW = Math.clz32(w | 1) >> 3;
    const second = pos + 5 - spareX;
    const third = second + 4 - spareY;
    const fourth = third + 4 - spareZ;
    view.setInt32(pos + 1, x, true);
    view.setInt32(second, y, true);
    view.setInt32(third, z, true);
    view.setInt32(fourth, w, true);
    view.setUint8(pos, (spareX | (spareY << 2) | (spareZ << 4) | (spareW << 6)) ^ 0xff);
    pos = fourth + 4 - spareW;
  }
  out.pos = pos;
  return i;
}

/** The slow path of group varint encoding: writes a list's last one to three integers, and `u32` values from 2^31. */
function writeRest(
  out: Writer,
  values: readonly unknown[],
  start: number,
  stop: number,
  name: string,
  signed: 0 | 1,
): void {
  const { view } = out;
  let { pos } = out;
  for (let i = start; i < stop;) {
    const control = pos++;
    let widths = 0;
    for (let shift = 0; shift < 8 && i < stop; shift += 2, i++) {
      const value = values[i] as number;
      if ((signed ? value | 0 : value >>> 0) !== value) failAtElement(name, value, i);
      const x = signed ? (value << 1) ^ (value >> 31) : value;
      const width = 3 - (Math.clz32(x | 1) >> 3);
      view.setInt32(pos, x, true);
      widths |= width << shift;
      pos += 1 + width;
    }
    view.setUint8(control, widths);
  }
  out.pos = pos;
}

/**
 * Decodes group varints (a byte with four sizes, then four integers) into `values`, and returns the next index. Stops
 * early near the end of the buffer. `signed` is 1 for zigzag-encoded integers.
 */
function readGroups(from: ListInput, values: number[], start: number, stop: number, signed: 0 | 1): number {
  // `signed` is used as a shift count, because a branch per value would be 10 % slower.
  const { view } = from;
  let { pos } = from;
  // The last position at which whole-word loads stay in bounds.
  const lastStart = Math.min(from.end, view.byteLength - 20);
  let widths = 0;
  let allBits = 0;
  let i = start | 0;
  for (; i < (stop | 0) && pos <= lastStart; i = (i + 4) | 0) {
    widths = view.getUint8(pos);
    // The unused bytes of each value.
    const spareX = ~widths & 3;
    const spareY = (~widths >> 2) & 3;
    const spareZ = (~widths >> 4) & 3;
    const spareW = (~widths >> 6) & 3;
    const second = pos + 5 - spareX;
    const third = second + 4 - spareY;
    const fourth = third + 4 - spareZ;
    const x = view.getInt32(pos + 1, true) & (-1 >>> (8 * spareX));
    const y = view.getInt32(second, true) & (-1 >>> (8 * spareY));
    const z = view.getInt32(third, true) & (-1 >>> (8 * spareZ));
    const w = view.getInt32(fourth, true) & (-1 >>> (8 * spareW));
    pos = fourth + 4 - spareW;
    values[i] = (x >>> signed) ^ -(x & signed);
    values[i + 1] = (y >>> signed) ^ -(y & signed);
    values[i + 2] = (z >>> signed) ^ -(z & signed);
    values[i + 3] = (w >>> signed) ^ -(w & signed);
    allBits |= x | y | z | w;
  }
  // Each missing value of the last group was read as one byte, so rewind.
  if (i > stop) {
    if (widths >> (2 * (stop & 3)) !== 0) fail("malformed", "padding bits of an integer list are not zero");
    pos += stop - i;
  }
  from.pos = pos;
  // A `u32` from 2^31 up was read as negative. Fix it afterwards, or the loop would turn every value into a double.
  if (!signed && allBits < 0) for (let k = start; k < i; k++) values[k] = (values[k] as number) >>> 0;
  return i;
}

export const u32List: DenseList = /* @__PURE__ */ groupList("u32", 0);
export const i32List: DenseList = /* @__PURE__ */ groupList("i32", 1);
