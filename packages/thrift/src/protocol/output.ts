import { MessageOutput } from "@pipit/codec/internal";
import type { WireType } from "./wire-type.ts";

/** Writes values one after the other. What all protocols have in common. */
export abstract class Output extends MessageOutput {
  /** Begins a struct. Give what it returns to {@link endStruct}. */
  abstract beginStruct(): number;
  abstract endStruct(outer: number): void;
  /** Writes the head of a field. Fields with a boolean are written by {@link boolField}. */
  abstract field(id: number, type: WireType): void;
  abstract boolField(id: number, value: boolean): void;
  abstract bool(value: boolean): void;
  abstract i16(value: number): void;
  abstract i32(value: number): void;
  /** Writes an `i64` of its halves. */
  abstract i64(low: number, high: number): void;
  abstract double(value: number): void;
  /** Writes the length of bytes that follow. */
  abstract length(bytes: number): void;
  abstract list(type: WireType, count: number): void;
  abstract map(key: WireType, value: WireType, count: number): void;

  i8(value: number): void {
    this.writer.reserve(1);
    this.writer.bytes[this.writer.pos++] = value;
  }
}
