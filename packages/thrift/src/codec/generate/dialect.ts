import type { EncoderSource } from "@pipit/codec/internal";
import type { ScalarPlan } from "../../match/plan.ts";
import type { WireType } from "../../protocol/wire-type.ts";

/**
 * The code templates that differ between the binary and the compact protocol. Besides the variables of `EncoderSource`
 * and `DecoderSource`, encoders use `l` for the previous field id, and decoders use `t` for the current field's id and
 * type: see {@link Dialect.keysOf}.
 */
export interface Dialect {
  readonly name: "binary" | "compact";
  /** The encoder's helper functions, including `Z(p,s,r)` and `Y(p,b,r)` for length-prefixed strings and bytes. */
  encoderFunctions(source: EncoderSource): string;
  /** Writes a field header. `last` is the previous field id, or undefined if it is known only at run time, in `l`. */
  writeField(id: number, type: WireType, last: number | undefined): string;
  writeBoolField(id: number, v: string, last: number | undefined): string;
  /** Writes the boolean `v` as an element. */
  writeBool(v: string): string;
  /** Writes the integer `v`, which fits into 32 bits. */
  writeInteger(wire: "i8" | "i16" | "i32", v: string): string;
  /** Writes the safe integer `v` as an `i64`. */
  writeLong(source: EncoderSource, v: string): string;
  /** Writes an `i64` from its 32-bit halves, at run time. Returns the end position. */
  putHalves(bytes: Uint8Array, view: DataView, start: number, low: number, high: number): number;
  writeDouble(v: string): string;
  writeListHeader(type: WireType, count: string): string;
  writeMapHeader(key: WireType, value: WireType, count: string): string;

  /** Functions for the decoder. */
  readonly decoderFunctions: string;
  /** The values of `t` that identify a field. A boolean field has two in the compact protocol. */
  keysOf(id: number, type: WireType): readonly number[];
  /** Reads the next field header into `t`. Breaks out of the label `fields` at the end of the struct. */
  readonly nextField: string;
  /** Skips the value of the field `t`. `x` is the external that skips a value of a given type. */
  skipField(x: string): string;
  /** The value of the boolean field `t`, if the header contains it. `undefined` if the value follows the header. */
  readonly boolField: string | undefined;
  readonly readBool: string;
  /** Declares the variable `x`, and reads an integer into it. */
  readInteger(wire: "i8" | "i16" | "i32", x: string): string;
  /** Reads an `i64` into `x`. The external `join` converts its halves; with `isNumber`, small values skip `join`. */
  readLong(x: string, join: string, isNumber: boolean): string;
  readDouble(x: string): string;
  /** Reads the length of a string or binary value. The caller checks it. */
  readLength(n: string): string;
  /** Reads a list or set header, and checks the element type unless the container is empty. */
  readListHeader(type: WireType, n: string): string;
  readMapHeader(key: WireType, value: WireType, n: string): string;
}

/** Whether `wire` is an integer type of at most 32 bits. */
export function isShort(wire: ScalarPlan["wire"]): wire is "i8" | "i16" | "i32" {
  return wire === "i8" || wire === "i16" || wire === "i32";
}
