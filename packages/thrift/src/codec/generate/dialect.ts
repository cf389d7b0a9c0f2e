import type { EncoderSource } from "@pipit/codec/internal";
import type { ScalarPlan } from "../../match/plan.ts";
import type { WireType } from "../../protocol/wire-type.ts";

/**
 * The source text in which a protocol differs from the other. Names in it:
 *
 * | name | what it is |
 * |---|---|
 * | `x0`, `x1` … | externals, which is all that comes from a contract or a `.thrift`: see `EncoderSource` |
 * | `bad()` | gives up. The interpreter then repeats the whole message, and says what is wrong with it |
 * | `B`, `V`, `p` | the bytes, their `DataView`, and the position in them |
 * | `l` | writing: the number of the field before |
 * | `t` | reading: the number and type of the current field: see {@link Dialect.keysOf} |
 * | `P` | the position after what a function has read |
 */
export interface Dialect {
  readonly name: "binary" | "compact";
  /** Functions for the encoder, which has `G`, `B`, `V` and `L`. Among them `Z(p,s,r)` and `Y(p,b,r)`: text and bytes with their lengths. */
  encoderFunctions(source: EncoderSource): string;
  /** Writes the head of a field. `last`: the field before; undefined if that is known only as `l`. */
  writeField(id: number, type: WireType, last: number | undefined): string;
  writeBoolField(id: number, v: string, last: number | undefined): string;
  /** Writes the boolean `v` as an element. */
  writeBool(v: string): string;
  /** Writes the integer `v`, which fits into 32 bits. */
  writeInteger(wire: "i8" | "i16" | "i32", v: string): string;
  /** Writes the safe integer `v` as an `i64`. */
  writeLong(source: EncoderSource, v: string): string;
  /** Writes the halves of an `i64` for generated code. Returns the position after them. */
  putHalves(bytes: Uint8Array, view: DataView, start: number, low: number, high: number): number;
  writeDouble(v: string): string;
  writeListHead(type: WireType, count: string): string;
  writeMapHead(key: WireType, value: WireType, count: string): string;

  /** Functions for the decoder. */
  readonly decoderFunctions: string;
  /** The values of `t` for a field: two for booleans of the compact protocol. `undefined` is the beginning of a struct. */
  keysOf(id: number, type: WireType): readonly number[];
  /** Reads the head of the next field into `t`. Leaves the loop `fields` at the end of the struct. */
  readonly nextField: string;
  /** Skips the value of the field with this `t`. `x` is the external that skips a value of a type at a position. */
  skipField(x: string): string;
  /** The expression for the field `t`, which is a boolean; `undefined` if its value follows. */
  readonly boolField: string | undefined;
  readonly readBool: string;
  /** Reads into the variable `x`, which is declared here. */
  readInteger(wire: "i8" | "i16" | "i32", x: string): string;
  /** Reads an `i64` into the variable `x`. `join`: the external that makes the value of its halves. `isNumber`: it may also be taken as it is. */
  readLong(x: string, join: string, isNumber: boolean): string;
  readDouble(x: string): string;
  /** Reads the length of text or bytes. It is checked by the caller. */
  readLength(n: string): string;
  /** Reads the head of a list or set, and checks the type of its items if it has any. */
  readListHead(type: WireType, n: string): string;
  readMapHead(key: WireType, value: WireType, n: string): string;
}

/** Integers of 32 bits or less. */
export function isShort(wire: ScalarPlan["wire"]): wire is "i8" | "i16" | "i32" {
  return wire === "i8" || wire === "i16" || wire === "i32";
}
