import { fail, failTruncated } from "@pipit/codec/internal";
import { MessageInput } from "@pipit/formats/internal";
import type { Output } from "./output.ts";
import { WireType } from "./wire-type.ts";

/** The base reader of both Thrift protocols. Checks every length, count and depth before allocating. */
export abstract class Input extends MessageInput {
  /** The wire type of the last field whose header {@link nextField} read. */
  fieldType: WireType = WireType.stop;
  fieldId = 0;
  /** The key type of the last map whose header was read. */
  keyType: WireType = WireType.stop;
  itemType: WireType = WireType.stop;
  count = 0;
  /** Whether more bytes may follow the input, so that a length or count may exceed it. Set it only to skip values. */
  isOpenEnded = false;

  /** The minimum size of a value, by wire type. */
  protected abstract readonly minBytes: readonly number[];
  /** Starts a struct. Pass the result to {@link endStruct}. */
  abstract beginStruct(): number;
  abstract endStruct(outer: number): void;
  /** Reads the next field header. Returns false at the end of the struct. */
  abstract nextField(): boolean;
  /** Continues after a field header that a generated decoder has read. `key` holds the field's id and type. */
  abstract resumeField(key: number): void;
  /** Reads the value of the current field, which must be a boolean. */
  abstract boolField(): boolean;
  abstract bool(): boolean;
  /** Reads an `i16` or `i32`. */
  abstract integer(type: typeof WireType.i16 | typeof WireType.i32): number;
  /** Reads an `i64` into {@link low} and {@link high}. */
  abstract i64(): void;
  abstract double(): number;
  /** Reads a list or set header. */
  abstract list(): void;
  abstract map(): void;

  i8(): number {
    return this.view.getInt8(this.take(1));
  }

  /** Checks that the whole input was decoded, and throws if bytes are left over. */
  finish(): void {
    if (this.pos !== this.end) fail("trailing", `${this.end - this.pos} bytes are left over after the Thrift value`);
  }

  /** Throws if the rest of the input is too short for the container. An empty container may declare any types. */
  protected checkCount(...types: readonly WireType[]): void {
    if (this.count === 0) return;
    let size = 0;
    for (const type of types) size += this.minBytes[type] || fail("malformed", `unknown wire type ${type}`);
    if (this.count < 0) fail("malformed", `negative element count ${this.count}`);
    if (this.count * size > this.end - this.pos && !this.isOpenEnded) failTruncated();
  }

  /** Skips the value of the current field. Copies the field to `out`, if given, which may use the other protocol. */
  skipField(out?: Output): void {
    const { fieldId, fieldType } = this;
    if (fieldType === WireType.bool) {
      const value = this.boolField();
      return out?.boolField(fieldId, value);
    }
    out?.field(fieldId, fieldType);
    this.skip(fieldType, out);
  }

  /** Skips a value, and copies it to `out` if given. */
  skip(type: WireType, out?: Output): void {
    switch (type) {
      case WireType.bool:
        if (out) out.bool(this.bool());
        else this.take(1);
        return;
      case WireType.i8:
        if (out) out.i8(this.i8());
        else this.take(1);
        return;
      case WireType.i16:
        if (out) out.i16(this.integer(type));
        else this.integer(type);
        return;
      case WireType.i32:
        if (out) out.i32(this.integer(type));
        else this.integer(type);
        return;
      case WireType.i64:
        this.i64();
        return out?.i64(this.low, this.high);
      case WireType.double:
        if (out) out.double(this.double());
        else this.take(8);
        return;
      case WireType.uuid:
        if (out) out.bytes(this.bytes.subarray(this.take(16), this.pos));
        else this.take(16);
        return;
      case WireType.string: {
        const start = this.take(this.length());
        return out?.binary(this.bytes.subarray(start, this.pos));
      }
      case WireType.struct:
      case WireType.map:
      case WireType.set:
      case WireType.list:
        this.enter();
        if (type === WireType.struct) this.#skipStruct(out);
        else this.#skipItems(type, out);
        return this.leave();
      default:
        return fail("malformed", `unknown wire type ${type}`);
    }
  }

  #skipStruct(out?: Output): void {
    const outer = this.beginStruct();
    const outerOfCopy = out?.beginStruct() ?? 0;
    while (this.nextField()) this.skipField(out);
    this.endStruct(outer);
    out?.endStruct(outerOfCopy);
  }

  #skipItems(type: WireType, out?: Output): void {
    if (type === WireType.map) this.map();
    else this.list();
    const { keyType, itemType, count } = this;
    if (type === WireType.map) out?.map(keyType, itemType, count);
    // An empty list may declare an invalid type, which the compact protocol cannot write.
    else out?.list(this.minBytes[itemType] ? itemType : WireType.stop, count);
    for (let i = 0; i < count; i++) {
      if (type === WireType.map) this.skip(keyType, out);
      this.skip(itemType, out);
    }
  }
}
