import { fail, failTruncated, maxDepth, MessageInput } from "@pipit/codec/internal";
import { Wire } from "./wire-type.ts";

/** Bytes that are read, from `pos` to `end`: those of the message, or of the part of it that is read now. */
export class Input extends MessageInput {
  /** Where groups end that were skipped inside others, so that each part of the bytes is skipped only once. */
  #groupEnds: Map<number, number> | undefined;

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
