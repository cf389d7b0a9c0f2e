import type { LeafType } from "@pipit/codec";
import type { ScalarType, TypedArrayName } from "@pipit/codec/internal";

/** What the elements of each typed array are in a contract. */
export const typedArrayItems: Readonly<Record<TypedArrayName, ScalarType & LeafType>> = {
  Int8Array: "i8",
  Uint8Array: "u8",
  Uint8ClampedArray: "u8",
  Int16Array: "i16",
  Uint16Array: "u16",
  Int32Array: "i32",
  Uint32Array: "u32",
  Float32Array: "f32",
  Float64Array: "f64",
  BigInt64Array: "i64",
  BigUint64Array: "u64",
};
