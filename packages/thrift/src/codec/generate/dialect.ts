import type { EncoderSource } from "@pipit/formats/internal";
import type { ScalarPlan } from "../../match/plan.ts";
import type { WireType } from "../../protocol/wire-type.ts";

/**
 * The code templates that differ between the binary and the compact protocol. Besides the variables of `EncoderSource`
 * and `DecoderSource`, encoders use `l` for the previous field id, and decoders use `t` for the current field's id and
 * type: see {@link Dialect.keysOf}.
 */
export interface Dialect {
  readonly name: "binary" | "compact";
  /** Returns the source of the helper functions, such as string writers, that every generated encoder includes. */
  encoderFunctions(source: EncoderSource): string;
  /** Returns code that writes a field header. `last` is the previous field id, or undefined if only run time knows. */
  writeField(id: number, type: WireType, last: number | undefined): string;
  writeBoolField(id: number, v: string, last: number | undefined): string;
  /** Returns code that writes the boolean expression `v` as an element of a list, set or map. */
  writeBool(v: string): string;
  /** Returns code that writes the integer expression `v` as a Thrift `i8`, `i16` or `i32`. */
  writeInteger(wire: "i8" | "i16" | "i32", v: string): string;
  /** Returns code that writes the expression `v`, a safe JavaScript integer, as a Thrift `i64`. */
  writeLong(source: EncoderSource, v: string): string;
  /** Writes an `i64` from its 32-bit halves, at run time. Returns the end position. */
  putHalves(bytes: Uint8Array, view: DataView, start: number, low: number, high: number): number;
  writeDouble(v: string): string;
  writeListHeader(type: WireType, count: string): string;
  writeMapHeader(key: WireType, value: WireType, count: string): string;

  /** The source of the protocol's helper functions, which is included in every generated decoder. */
  readonly decoderFunctions: string;
  /** Returns the `case` labels for a field in the generated decoder's `switch`. Each combines field id and type. */
  keysOf(id: number, type: WireType): readonly number[];
  /** Generated code that reads the next field header, or exits the decoder's field loop at the end of the struct. */
  readonly nextField: string;
  /** Returns code that skips the current field's value. `x` names the helper that skips a value of a given type. */
  skipField(x: string): string;
  /** The expression for a boolean field's value if the field header holds it (compact protocol), else `undefined`. */
  readonly boolField: string | undefined;
  readonly readBool: string;
  /** Returns code that declares the variable named by `x`, and reads a Thrift integer into it. */
  readInteger(wire: "i8" | "i16" | "i32", x: string): string;
  /**
   * Returns code that reads a Thrift `i64` into the variable `x`.
   *
   * @param join the name of a function that converts the low and high 32 bits to the value
   * @param isNumber whether the value is a JavaScript number, so that small values need no call to `join`
   */
  readLong(x: string, join: string, isNumber: boolean): string;
  readDouble(x: string): string;
  /** Returns code that reads a string's or binary's length into the variable `n`. The caller checks its bounds. */
  readLength(n: string): string;
  /** Returns code that reads a list or set header's count into `n`, and checks the element type unless `n` is 0. */
  readListHeader(type: WireType, n: string): string;
  readMapHeader(key: WireType, value: WireType, n: string): string;
}

/** Whether `wire` is an integer type of at most 32 bits. */
export function isShort(wire: ScalarPlan["wire"]): wire is "i8" | "i16" | "i32" {
  return wire === "i8" || wire === "i16" || wire === "i32";
}
