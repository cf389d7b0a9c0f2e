/** The dense encoding of `f64` lists: eight bytes per value. */
import { doublesArray, failAtElement, valuesPerCall } from "./lists.ts";
import type { DenseList, ListInput } from "./dense-list.ts";
import type { Writer } from "../bytes/writer.ts";

export const f64List: DenseList = {
  name: "f64",
  least: (n) => n * 8,
  write(out, values, n) {
    out.reserve(n * 8);
    for (let i = 0; i < n; i += valuesPerCall) writeDoubles(out, values, i, Math.min(i + valuesPerCall, n));
  },
  read(from, n) {
    const values = doublesArray(n);
    for (let i = 0; i < n; i += valuesPerCall) readDoubles(from, values, i, Math.min(i + valuesPerCall, n));
    return values;
  },
};

function writeDoubles(out: Writer, values: readonly unknown[], start: number, stop: number): void {
  const { view } = out;
  let { pos } = out;
  // A sum is NaN if any value is NaN (or both infinities occur); NaN payloads must then be removed. Checking each value
  // would make V8 box it. Two sums, because each addition has to wait for the previous result.
  let sum = 0;
  let otherSum = 0;
  let i = start | 0;
  for (; i <= stop - 4; i = (i + 4) | 0, pos = (pos + 32) | 0) {
    const a = values[i];
    const b = values[i + 1];
    const c = values[i + 2];
    const d = values[i + 3];
    if (typeof a !== "number" || typeof b !== "number" || typeof c !== "number" || typeof d !== "number") break;
    view.setFloat64(pos, a, true);
    view.setFloat64(pos + 8, b, true);
    view.setFloat64(pos + 16, c, true);
    view.setFloat64(pos + 24, d, true);
    sum += a + c;
    otherSum += b + d;
  }
  for (; i < stop; i++, pos += 8) {
    const value = values[i];
    if (typeof value !== "number") failAtElement("f64", value, i);
    view.setFloat64(pos, value, true);
    sum += value;
  }
  out.pos = pos;
  if (sum === sum && otherSum === otherSum) return;
  while (i > start) {
    pos -= 8;
    if (Number.isNaN(values[--i])) view.setFloat64(pos, Number.NaN, true);
  }
}

function readDoubles(from: ListInput, values: number[], start: number, stop: number): void {
  const { view } = from;
  let { pos } = from;
  let i = start;
  for (; i + 4 <= stop; i += 4, pos += 32) {
    const a = view.getFloat64(pos, true);
    const b = view.getFloat64(pos + 8, true);
    const c = view.getFloat64(pos + 16, true);
    const d = view.getFloat64(pos + 24, true);
    values[i] = a;
    values[i + 1] = b;
    values[i + 2] = c;
    values[i + 3] = d;
  }
  for (; i < stop; i++, pos += 8) values[i] = view.getFloat64(pos, true);
  from.pos = pos;
}
