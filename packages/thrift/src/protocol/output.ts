import { MessageOutput } from "@pipit/formats/internal";
import type { WireType } from "./wire-type.ts";

/** The base writer of both Thrift protocols. */
export abstract class Output extends MessageOutput {
  /** Starts a struct. Pass the result to {@link endStruct}. */
  abstract beginStruct(): number;
  abstract endStruct(outer: number): void;
  /** Writes a field header. Use {@link boolField} for boolean fields. */
  abstract field(id: number, type: WireType): void;
  abstract boolField(id: number, value: boolean): void;
  abstract bool(value: boolean): void;
  abstract i16(value: number): void;
  abstract i32(value: number): void;
  /** Writes an `i64` from its 32-bit halves. */
  abstract i64(low: number, high: number): void;
  abstract double(value: number): void;
  /** Writes the length prefix of a binary value. */
  abstract length(bytes: number): void;
  abstract list(type: WireType, count: number): void;
  abstract map(key: WireType, value: WireType, count: number): void;

  /** Writes a `binary` or `string` value from its bytes. */
  binary(value: Uint8Array): void {
    this.length(value.length);
    this.bytes(value);
  }

  i8(value: number): void {
    this.writer.reserve(1);
    this.writer.bytes[this.writer.pos++] = value;
  }
}
