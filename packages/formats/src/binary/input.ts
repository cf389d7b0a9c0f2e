import {
  boxedWords,
  chargeMemory,
  copyBytes,
  fail,
  failTruncated,
  heavyWords,
  maxDepth,
  readUtf8,
  viewOf,
} from "@pipit/codec/internal";
import { budgetFor } from "./budget.ts";

const stringWords = /* @__PURE__ */ boxedWords("string");

/** An interpreter's cursor over `bytes[pos … end)`. Enforces the bounds, the depth limit and the memory budget. */
export abstract class MessageInput {
  declare readonly bytes: Uint8Array;
  declare readonly view: DataView;
  declare pos: number;
  declare end: number;
  /** Whether byte strings are views of the input, not copies. */
  declare readonly views: boolean;
  /** The low and high 32 bits of the 64-bit integer that was read last. */
  low = 0;
  high = 0;
  #depth = 0;
  /** The remaining memory budget, in machine words. */
  #budget: number;

  constructor(bytes: Uint8Array, start: number, end: number, views = false) {
    this.bytes = bytes;
    this.view = viewOf(bytes);
    this.pos = start;
    this.end = end;
    this.views = views;
    this.#budget = budgetFor(end - start);
  }

  /** Reads a length prefix, and checks that the input has that many bytes left. */
  abstract length(): number;

  /** Enters a nested message, and enforces the depth limit. */
  enter(): void {
    if (++this.#depth > maxDepth) fail("depth", `nested deeper than ${maxDepth}`);
  }

  leave(): void {
    this.#depth--;
  }

  /** Deducts `words` machine words from the memory budget. */
  spendBudget(words: number): void {
    this.#budget -= words;
    if (this.#budget < 0) fail("limit", "the decoded message would take much more memory than its size on the wire");
  }

  /** Skips `count` bytes and returns their start position. */
  take(count: number): number {
    const start = this.pos;
    if (count < 0 || count > this.end - start) failTruncated();
    this.pos = start + count;
    return start;
  }

  /** Reads a length-prefixed UTF-8 string. */
  string(): string {
    const start = this.take(this.length());
    chargeMemory(stringWords);
    return readUtf8(this.bytes, start, this.pos);
  }

  /** Reads a length-prefixed byte string. */
  byteString(): Uint8Array {
    const start = this.take(this.length());
    chargeMemory(heavyWords);
    return this.views ? this.bytes.subarray(start, this.pos) : copyBytes(this.bytes, start, this.pos - start);
  }

  /** Reads a varint of up to 64 bits into `low` and `high`. Accepts non-minimal encodings. */
  varint(): void {
    const { pos } = this;
    const first = this.bytes[pos] as number;
    this.low = 0;
    this.high = 0;
    if (first < 128 && pos < this.end) {
      this.low = first;
      this.pos = pos + 1;
    } else this.#longVarint();
  }

  #longVarint(): void {
    for (let shift = 0; shift < 70; shift += 7) {
      const byte = this.bytes[this.take(1)] as number;
      const bits = byte & 127;
      if (shift < 32) this.low |= bits << shift;
      if (shift > 32) this.high |= bits << (shift - 32);
      else if (shift === 28) this.high |= bits >> 4;
      if (byte < 128) return;
    }
    fail("malformed", "integer of more than 10 bytes");
  }
}
