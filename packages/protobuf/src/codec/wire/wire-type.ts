/** Protobuf wire types. They determine a value's size, so that readers can skip unknown fields. */
import type { ValuePlan } from "../../match/plan.ts";

export const Wire = { varint: 0, fixed64: 1, delimited: 2, groupStart: 3, groupEnd: 4, fixed32: 5 } as const;
export type Wire = (typeof Wire)[keyof typeof Wire];

/** The tag that precedes a field: its field number and its wire type. */
export function tagOf(number: number, wire: Wire): number {
  return ((number << 3) | wire) >>> 0;
}

/** Returns the Protobuf wire type of a value type. `isGroup` selects the group encoding, for messages only. */
export function wireTypeOf(plan: ValuePlan, isGroup = false): Wire {
  if (plan.kind === "enum") return Wire.varint;
  if (plan.kind !== "scalar") return isGroup ? Wire.groupStart : Wire.delimited;
  switch (plan.wire) {
    case "string":
    case "bytes":
      return Wire.delimited;
    case "double":
    case "fixed64":
    case "sfixed64":
      return Wire.fixed64;
    case "float":
    case "fixed32":
    case "sfixed32":
      return Wire.fixed32;
    default:
      return Wire.varint;
  }
}
