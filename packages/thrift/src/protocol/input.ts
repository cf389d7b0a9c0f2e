import { fail, failTruncated, MessageInput } from "@pipit/codec/internal";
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
    if (this.count * size > this.end - this.pos) failTruncated();
  }

  /** Skips the value of the current field. */
  skipField(): void {
    if (this.fieldType === WireType.bool) this.boolField();
    else this.skip(this.fieldType);
  }

  /** Skips a value. */
  skip(type: WireType): void {
    switch (type) {
      case WireType.bool:
      case WireType.i8:
        return void this.take(1);
      case WireType.i16:
      case WireType.i32:
        return void this.integer(type);
      case WireType.i64:
        return this.i64();
      case WireType.double:
        return void this.take(8);
      case WireType.uuid:
        return void this.take(16);
      case WireType.string:
        return void this.take(this.length());
      case WireType.struct:
      case WireType.map:
      case WireType.set:
      case WireType.list:
        this.enter();
        if (type === WireType.struct) this.#skipStruct();
        else this.#skipItems(type);
        return this.leave();
      default:
        return fail("malformed", `unknown wire type ${type}`);
    }
  }

  #skipStruct(): void {
    const outer = this.beginStruct();
    while (this.nextField()) this.skipField();
    this.endStruct(outer);
  }

  #skipItems(type: WireType): void {
    if (type === WireType.map) this.map();
    else this.list();
    const { keyType, itemType, count } = this;
    for (let i = 0; i < count; i++) {
      if (type === WireType.map) this.skip(keyType);
      this.skip(itemType);
    }
  }
}
