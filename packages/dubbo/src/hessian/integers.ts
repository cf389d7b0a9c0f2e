import type { SafeIntegerType } from "@pipit/codec/internal";

/** The contract types whose values are integers, as numbers or as bigints. */
export type IntegerType = SafeIntegerType | "u64" | "i64";

interface IntegerRange {
  readonly min: number;
  readonly max: number;
  readonly big?: true;
}

/** The range of each contract integer type, and whether its values are bigints. */
export const integers: Readonly<Record<IntegerType, IntegerRange>> = {
  u8: { min: 0, max: 0xff },
  u16: { min: 0, max: 0xffff },
  u32: { min: 0, max: 0xffffffff },
  i8: { min: -0x80, max: 0x7f },
  i16: { min: -0x8000, max: 0x7fff },
  i32: { min: -0x80000000, max: 0x7fffffff },
  uint: { min: 0, max: Number.MAX_SAFE_INTEGER },
  int: { min: Number.MIN_SAFE_INTEGER, max: Number.MAX_SAFE_INTEGER },
  // These maxima are exclusive, because 2^63 and 2^64 are exact as numbers and their predecessors are not.
  u64: { min: 0, max: 2 ** 64, big: true },
  i64: { min: -(2 ** 63), max: 2 ** 63, big: true },
};
