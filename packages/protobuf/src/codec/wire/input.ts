import { budgetFor, fail, failTruncated, maxDepth, viewOf } from "@pipit/codec/internal";
import { Wire } from "./wire-type.ts";

/** Bytes that are read, from `pos` to `end`: those of the message, or of the part of it that is read now. */
export class Input {
  declare readonly bytes: Uint8Array;
  declare readonly view: DataView;
  declare pos: number;
  declare end: number;
  /** Whether values of the type `bytes` are views of the input. */
  declare readonly views: boolean;
  /** How many messages there are around the current position. */
  #depth = 0;
  /** What the message may still take in memory beyond its own size: see `costs.ts`. */
  #budget: number;
  /** Where groups end that were skipped inside others, so that each part of the bytes is skipped only once. */
  #groupEnds: Map<number, number> | undefined;
  /** The halves of the last integer. */
  low = 0;
  high = 0;

  constructor(bytes: Uint8Array, start: number, end: number, views: boolean) {
    this.bytes = bytes;
    this.view = viewOf(bytes);
    this.pos = start;
    this.end = end;
    this.views = views;
    this.#budget = budgetFor(end - start);
  }

  /** Goes one level deeper, into a message. */
  enter(cost: number): void {
    if (++this.#depth > maxDepth) fail("depth", `nested deeper than ${maxDepth}`);
    this.#budget -= cost;
    if (this.#budget < 0) fail("limit", "the message would take much more memory than its size");
  }

  leave(): void {
    this.#depth--;
  }

  /** Skips `count` bytes, and returns the position where they begin. */
  take(count: number): number {
    const start = this.pos;
    if (count > this.end - start) failTruncated();
    this.pos = start + count;
    return start;
  }

  /** Reads an integer of up to 64 bits into `low` and `high`. Other writers may use more bytes for it than it needs. */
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

  /** Reads the length of what follows, and checks that it is there. */
  length(): number {
    this.varint();
    if (this.high !== 0 || this.low < 0 || this.low > this.end - this.pos) failTruncated();
    return this.low;
  }

  /** Reads the tag of the next field. */
  tag(): number {
    this.varint();
    const tag = this.low >>> 0;
    if (this.high !== 0 || tag < 8) fail("malformed", "field without a valid number");
    return tag;
  }

  /** Skips the value of a field with this tag. */
  skip(tag: number): void {
    switch (tag & 7) {
      case Wire.varint:
        return this.varint();
      case Wire.fixed64:
        return void this.take(8);
      case Wire.delimited:
        return void this.take(this.length());
      case Wire.fixed32:
        return void this.take(4);
      case Wire.groupStart:
        return void this.#endOfGroup(tag);
      default:
        fail("malformed", `unexpected wire type ${tag & 7}`);
    }
  }

  /** Skips a group after its first tag. Returns where its content ends. */
  group(start: number): number {
    const known = this.#groupEnds?.get(this.pos);
    if (known === undefined) return this.#endOfGroup(start, (this.#groupEnds ??= new Map()));
    this.pos = known;
    this.tag();
    return known;
  }

  /** Also notes where the groups inside end, by the positions of their content. */
  #endOfGroup(start: number, ends?: Map<number, number>): number {
    const open = [start];
    const positions = [this.pos];
    for (;;) {
      const contentEnd = this.pos;
      const tag = this.tag();
      const wire = tag & 7;
      if (wire === Wire.groupStart) {
        if (open.push(tag) > maxDepth) fail("depth", `nested deeper than ${maxDepth}`);
        positions.push(this.pos);
      } else if (wire !== Wire.groupEnd) this.skip(tag);
      else if (tag !== (open.pop() as number) + 1) fail("malformed", "end of a group that did not begin");
      else if (open.length === 0) return contentEnd;
      else ends?.set(positions.pop() as number, contentEnd);
    }
  }
}
