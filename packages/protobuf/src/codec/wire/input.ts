import { fail, failTruncated, maxDepth } from "@pipit/codec/internal";
import { MessageInput } from "@pipit/formats/internal";
import { Wire } from "./wire-type.ts";

/** Reads the Protobuf wire format from `pos` to `end`, which delimit the current message or field. */
export class Input extends MessageInput {
  /** The end offset of each nested proto2 group already scanned, by start offset, so that no byte is scanned twice. */
  #groupEnds: Map<number, number> | undefined;

  /** Reads a length prefix, and checks that the input has that many bytes left. */
  length(): number {
    this.varint();
    if (this.high !== 0 || this.low < 0 || this.low > this.end - this.pos) failTruncated();
    return this.low;
  }

  /** Reads the tag of the next field. */
  tag(): number {
    const { pos } = this;
    this.varint();
    if (this.pos - pos > 5) fail("malformed", "protobuf tag of more than 5 bytes");
    const tag = this.low >>> 0;
    if (this.high !== 0 || tag < 8) fail("malformed", "invalid field number in a protobuf tag: expected 1 to 2^29 - 1");
    return tag;
  }

  /** Skips the value of a field with this tag. */
  skip(tag: number): void {
    switch (tag & 7) {
      case Wire.varint:
        return this.varint();
      case Wire.fixed64:
        this.take(8);
        return;
      case Wire.delimited:
        this.take(this.length());
        return;
      case Wire.fixed32:
        this.take(4);
        return;
      case Wire.groupStart:
        this.#endOfGroup(tag);
        return;
      default:
        fail("malformed", `unexpected wire type ${tag & 7}`);
    }
  }

  /** Skips a proto2 group whose start tag was just read. Returns the end position of its content. */
  group(start: number): number {
    const known = this.#groupEnds?.get(this.pos);
    if (known === undefined) return this.#endOfGroup(start, (this.#groupEnds ??= new Map()));
    this.pos = known;
    this.tag();
    return known;
  }

  /** Skips a proto2 group, and returns the offset where its content ends. Caches nested groups' ends in `ends`. */
  #endOfGroup(start: number, ends?: Map<number, number>): number {
    const open = [start];
    const positions = [this.pos];
    for (;;) {
      const contentEnd = this.pos;
      const tag = this.tag();
      const wire = tag & 7;
      if (wire === Wire.groupStart) {
        if (open.push(tag) > maxDepth) fail("depth", `groups are nested deeper than ${maxDepth} levels`);
        positions.push(this.pos);
      } else if (wire !== Wire.groupEnd) this.skip(tag);
      else if (tag !== (open.pop() as number) + 1) fail("malformed", "end-group tag without a matching start");
      else if (open.length === 0) return contentEnd;
      else ends?.set(positions.pop() as number, contentEnd);
    }
  }
}
