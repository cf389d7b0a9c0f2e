/** The Thrift compact protocol: integers are zigzag varints, and field ids are deltas from the previous field. */
import { fail, failTruncated } from "@pipit/codec/internal";
import { maxVarintBytes, writeZigzagHalves } from "@pipit/formats/internal";
import { Input } from "./input.ts";
import { Output } from "./output.ts";
import { compactFalse, compactTrue, fromCompact, minBytes, toCompact, WireType } from "./wire-type.ts";

/** Reads the compact protocol. */
export class CompactInput extends Input {
  protected readonly minBytes: readonly number[] = minBytes.compact;
  /** The previous field id in the current struct. */
  #lastId = 0;
  #isTrue = false;

  beginStruct(): number {
    const outer = this.#lastId;
    this.#lastId = 0;
    return outer;
  }

  endStruct(outer: number): void {
    this.#lastId = outer;
  }

  nextField(): boolean {
    const head = this.bytes[this.take(1)] as number;
    this.fieldType = fromCompact(head & 15) ?? fail("malformed", `unknown wire type ${head & 15}`);
    if (this.fieldType === WireType.stop) return false;
    this.#isTrue = (head & 15) === compactTrue;
    this.#lastId = head > 15 ? this.#lastId + (head >> 4) : this.integer(WireType.i16);
    this.fieldId = this.#lastId;
    return true;
  }

  resumeField(key: number): void {
    this.fieldType = typeOf(key & 15);
    this.#isTrue = (key & 15) === compactTrue;
    this.fieldId = key >> 4;
  }

  boolField(): boolean {
    return this.#isTrue;
  }

  bool(): boolean {
    return this.bytes[this.take(1)] === compactTrue;
  }

  integer(type: typeof WireType.i16 | typeof WireType.i32): number {
    this.varint();
    const value = (this.low >>> 1) ^ -(this.low & 1);
    return type === WireType.i16 ? (value << 16) >> 16 : value;
  }

  i64(): void {
    this.varint();
    const sign = -(this.low & 1);
    this.low = ((this.low >>> 1) | (this.high << 31)) ^ sign;
    this.high = (this.high >>> 1) ^ sign;
  }

  double(): number {
    return this.view.getFloat64(this.take(8), true);
  }

  length(): number {
    const size = this.#size();
    if (size > this.end - this.pos && !this.isOpenEnded) failTruncated();
    return size;
  }

  list(): void {
    const head = this.bytes[this.take(1)] as number;
    this.count = head >> 4 === 15 ? this.#size() : head >> 4;
    this.itemType = typeOf(head & 15);
    this.checkCount(this.itemType);
  }

  map(): void {
    this.count = this.#size();
    const types = this.count === 0 ? 0 : (this.bytes[this.take(1)] as number);
    this.keyType = typeOf(types >> 4);
    this.itemType = typeOf(types & 15);
    this.checkCount(this.keyType, this.itemType);
  }

  /** Reads a length or a count: a non-negative 32-bit varint. */
  #size(): number {
    this.varint();
    if (this.high !== 0 || this.low < 0) fail("malformed", "Thrift length or element count exceeds 2^31 - 1");
    return this.low;
  }
}

/** Converts a container's compact element type id to a wire type. An invalid id fails later, if there are elements. */
function typeOf(number: number): WireType {
  return fromCompact(number) ?? WireType.stop;
}

/** Writes the compact protocol. */
export class CompactOutput extends Output {
  #lastId = 0;

  beginStruct(): number {
    const outer = this.#lastId;
    this.#lastId = 0;
    return outer;
  }

  endStruct(outer: number): void {
    this.i8(WireType.stop);
    this.#lastId = outer;
  }

  field(id: number, type: WireType): void {
    this.#field(id, toCompact(type));
  }

  boolField(id: number, value: boolean): void {
    this.#field(id, value ? compactTrue : compactFalse);
  }

  #field(id: number, type: number): void {
    const step = id - this.#lastId;
    this.#lastId = id;
    if (step > 0 && step <= 15) return this.i8((step << 4) | type);
    this.i8(type);
    this.i16(id);
  }

  bool(value: boolean): void {
    this.i8(value ? compactTrue : compactFalse);
  }

  i16(value: number): void {
    this.i32(value);
  }

  i32(value: number): void {
    this.varint(((value << 1) ^ (value >> 31)) >>> 0);
  }

  i64(low: number, high: number): void {
    const { writer } = this;
    writer.reserve(maxVarintBytes);
    writer.pos = writeZigzagHalves(writer.bytes, writer.pos, low, high);
  }

  double(value: number): void {
    const { writer } = this;
    writer.reserve(8);
    writer.view.setFloat64(writer.pos, value, true);
    writer.pos += 8;
  }

  length(bytes: number): void {
    this.varint(bytes);
  }

  list(type: WireType, count: number): void {
    this.i8((Math.min(count, 15) << 4) | toCompact(type));
    if (count >= 15) this.varint(count);
  }

  map(key: WireType, value: WireType, count: number): void {
    this.varint(count);
    if (count > 0) this.i8((toCompact(key) << 4) | toCompact(value));
  }
}
