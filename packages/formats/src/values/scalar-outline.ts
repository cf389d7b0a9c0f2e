import type { ScalarType } from "./integers.ts";
import type { Outline } from "@pipit/codec/internal";

/** Returns the outline of a scalar whose type is inferred from an IDL. */
export function scalarOutline(type: ScalarType | "date"): Outline {
  return { isNumber: ["integer", "i8", "i16", "i32", "u32", "f32", "f64"].includes(type) };
}
