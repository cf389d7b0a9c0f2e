/** Thrift wire types. They determine a value's size, so that readers can skip unknown fields. */
import type { ValuePlan } from "../match/plan.ts";

/** The type ids of the binary protocol. {@link toCompact} converts them for the compact protocol. */
export const WireType = {
  stop: 0,
  bool: 2,
  i8: 3,
  double: 4,
  i16: 6,
  i32: 8,
  i64: 10,
  string: 11,
  struct: 12,
  map: 13,
  set: 14,
  list: 15,
  uuid: 16,
} as const;
export type WireType = (typeof WireType)[keyof typeof WireType];

/** The compact protocol's type id for a true boolean. A boolean field has no body: its type id holds its value. */
export const compactTrue = 1;
export const compactFalse = 2;

/** The wire types, indexed by compact type id. */
const compactOrder: readonly (WireType | undefined)[] = [
  WireType.stop,
  WireType.bool,
  WireType.bool,
  WireType.i8,
  WireType.i16,
  WireType.i32,
  WireType.i64,
  WireType.double,
  WireType.string,
  WireType.list,
  WireType.set,
  WireType.map,
  WireType.struct,
  WireType.uuid,
];

/** Returns the compact type id of a wire type. For booleans, returns {@link compactTrue}. */
export function toCompact(type: WireType): number {
  return compactOrder.indexOf(type);
}

/** Returns the wire type of a compact type id, or undefined if the id is invalid. */
export function fromCompact(number: number): WireType | undefined {
  return compactOrder[number];
}

/** Returns the Thrift wire type with which a value of the given type is encoded. */
export function wireTypeOf(plan: ValuePlan): WireType {
  switch (plan.kind) {
    case "scalar":
      return plan.wire === "binary" ? WireType.string : WireType[plan.wire];
    case "enum":
      return WireType.i32;
    case "list":
      return WireType[plan.wire];
    default:
      return WireType[plan.kind];
  }
}

/** The minimum size of a value by wire type, used to validate container counts. 0 for invalid types. */
export const minBytes: Readonly<Record<"binary" | "compact", readonly number[]>> = {
  binary: [0, 0, 1, 1, 8, 0, 2, 0, 4, 0, 8, 4, 1, 6, 5, 5, 16],
  compact: [0, 0, 1, 1, 8, 0, 1, 0, 1, 0, 1, 1, 1, 1, 1, 1, 16],
};

const uuidAsText: ValuePlan = { kind: "scalar", wire: "uuid", type: "uuid" };
const uuidAsBytes: ValuePlan = { kind: "scalar", wire: "uuid", type: "bytes" };

/**
 * Returns the plan that decodes a value of wire type `actual` for `plan`, or undefined if `plan` cannot read it. A
 * string or binary also reads a uuid, because stored values have that wire type where a file has `typedef string uuid`.
 */
export function planForWireType(plan: ValuePlan, actual: WireType): ValuePlan | undefined {
  const wanted = wireTypeOf(plan);
  if (actual === wanted) return plan;
  if (actual !== WireType.uuid || wanted !== WireType.string) return undefined;
  return plan.kind === "scalar" && plan.type === "bytes" ? uuidAsBytes : uuidAsText;
}
