import { fail, failTruncated, MessageInput } from "@pipit/codec/internal";
import { WireType } from "./wire-type.ts";

/**
 * Reads values one after the other from `bytes[pos … end)`. What all protocols have in common: bounds on every length, count and depth, checked
 * before memory is taken.
 */
export abstract class Input extends MessageInput {
  /** The last field that {@link nextField} found. */
  fieldType: WireType = WireType.stop;
  fieldId = 0;
  /** The types and the number of elements of the last list, set or map. */
  keyType: WireType = WireType.stop;
  itemType: WireType = WireType.stop;
  count = 0;

  /** Fewest bytes that a value of each type takes. */
  protected abstract readonly leastBytes: readonly number[];
  /** Begins a struct. Give what it returns to {@link endStruct}. */
  abstract beginStruct(): number;
  abstract endStruct(outer: number): void;
  /** Reads the head of the next field. Returns false at the end of the struct. */
  abstract nextField(): boolean;
  /** The value of the last field, which is a boolean. */
  abstract boolField(): boolean;
  abstract bool(): boolean;
  /** Reads an `i16` or `i32`. */
  abstract integer(type: typeof WireType.i16 | typeof WireType.i32): number;
  /** Reads into {@link low} and {@link high}. */
  abstract i64(): void;
  abstract double(): number;
  /** Reads the head of a list or a set. */
  abstract list(): void;
  abstract map(): void;

  i8(): number {
    return this.view.getInt8(this.take(1));
  }

  /** Refuses bytes that are left over. */
  finish(): void {
    if (this.pos !== this.end) fail("trailing", `${this.end - this.pos} bytes are left over`);
  }

  /** Refuses a container whose elements cannot all be there. An empty one may name any types. */
  protected checkCount(...types: readonly WireType[]): void {
    if (this.count === 0) return;
    let size = 0;
    for (const type of types) size += this.leastBytes[type] || fail("malformed", `unknown type ${type}`);
    if (this.count < 0) fail("malformed", `a count of ${this.count}`);
    if (this.count * size > this.end - this.pos) failTruncated();
  }

  /** Skips the value of a field that is not known. */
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
        return fail("malformed", `unknown type ${type}`);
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
