/**
 * Helpers for dense number lists (docs/spec/codec-format.md, section 6). Writers report the first invalid element. Readers
 * load whole words, which may extend past `from.end` into the rest of the buffer, but never use those bytes.
 */
import { expectedNumber, failTruncated, withSegment } from "../bytes/fault.ts";
import type { DenseList, ListInput } from "./dense-list.ts";

/**
 * Number arrays up to this length start as a copy of a filled array. `new Array(n)` has holes, so V8 checks each
 * access, and it is reallocated when the first double is stored.
 */
const templateLength = 16_384;
/**
 * The number of list elements that an encode or decode loop processes per call. V8 optimizes a long loop while it runs,
 * but deoptimizes at its end if the following code has never run: a single loop over lists of 10,000 stayed slow for
 * hundreds of lists. Functions that return often are optimized as a whole (docs/decisions/0010-codec-speed.md).
 */
export const valuesPerCall = 256;

/** Prefilled arrays that are sliced to allocate number arrays quickly: index 0 for small integers, 1 for doubles. */
const templates: number[][] = [];
/** A zero-padded copy of a list's last bytes (fewer than 20), so that 32-bit reads near its end stay in bounds. */
const lastBytes: Uint8Array = /* @__PURE__ */ new Uint8Array(64);

/** Returns a preallocated array of `n` doubles, to be overwritten. */
export function doublesArray(n: number): number[] {
  return filledArray(0.5, n);
}

/**
 * Returns a preallocated array of `n` numbers, to be overwritten.
 *
 * @param sample 0 for small integers, or 0.5 for doubles: V8 stores them differently
 */
export function filledArray(sample: 0 | 0.5, n: number): number[] {
  if (n > templateLength) return new Array<number>(n);
  let template = templates[sample * 2];
  if (template === undefined) {
    template = templates[sample * 2] = [];
    for (let i = 0; i < templateLength; i++) template.push(sample);
  }
  return template.slice(0, n);
}

/** Throws for `value`, the invalid element at `index` in a list of `what`. */
export function failAtElement(what: string, value: unknown, index: number): never {
  try {
    expectedNumber(what, value);
  } catch (error) {
    throw withSegment(error, `[${index}]`);
  }
}

/** Creates the list encoding that packs fixed-size values back to back. `put` returns false for an invalid value. */
export function fixedList(
  name: string,
  size: number,
  put: (view: DataView, pos: number, value: unknown) => boolean,
  get: (view: DataView, pos: number) => unknown,
): DenseList {
  return {
    name,
    least: (n) => n * size,
    write(out, values, n) {
      out.reserve(n * size);
      const { view } = out;
      let { pos } = out;
      for (let i = 0; i < n; i++, pos += size) if (!put(view, pos, values[i])) failAtElement(name, values[i], i);
      out.pos = pos;
    },
    read(from, n) {
      const { view } = from;
      let { pos } = from;
      const values = new Array<unknown>(n);
      for (let i = 0; i < n; i++, pos += size) values[i] = get(view, pos);
      from.pos = pos;
      return values;
    },
  };
}

/**
 * Decodes a list of `n` numbers in batches: each call of `read` starts at index `i` and returns the next index. `read`
 * stops where its 32-bit reads would pass the end of the buffer; the rest is then read from a zero-padded copy.
 */
export function readInCalls(from: ListInput, n: number, read: (from: ListInput, i: number) => number): void {
  let i = 0;
  while (i < n) {
    const next = read(from, i);
    if (next === i) break;
    i = next;
  }
  if (i < n) {
    const start = from.pos;
    const end = from.end - start;
    lastBytes.fill(0);
    for (let k = 0; k < end; k++) lastBytes[k] = from.bytes[start + k] as number;
    const rest: ListInput = { bytes: lastBytes, view: new DataView(lastBytes.buffer), pos: 0, end };
    read(rest, i);
    from.pos = start + rest.pos;
  }
  // If the buffer extends past the message, the reads may have overrun the message.
  if (from.pos > from.end) failTruncated();
}
