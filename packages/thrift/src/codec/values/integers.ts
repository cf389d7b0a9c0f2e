import { contractRanges, integerChecker, integerJoiner, isBigintType, type Range } from "@pipit/formats/internal";
import { fail, maxDateMs, toMs } from "@pipit/codec/internal";
import type { ScalarPlan, ScalarType } from "../../match/plan.ts";
import { memoize } from "./memoize.ts";

/** The Thrift integer types. */
export type WireInteger = "i8" | "i16" | "i32" | "i64";

export function isInteger(wire: ScalarPlan["wire"]): wire is WireInteger {
  return wire === "i8" || wire === "i16" || wire === "i32" || wire === "i64";
}

/** Whether an integer type's values are always JavaScript numbers, so that generated code can check them inline. */
export function isAlwaysNumber(type: ScalarType): type is Exclude<ScalarType, "date" | "u64" | "i64" | "integer"> {
  return type !== "date" && type !== "integer" && !isBigintType(type);
}

/** Returns the function that converts a contract value to its wire integer, and checks the ranges of both types. */
export const toWireInteger: (plan: ScalarPlan) => (value: unknown) => number | bigint = /* @__PURE__ */ memoize(
  ({ wire, type }) =>
    type === "date"
      ? toMs
      : integerChecker(type, contractRanges[wire as WireInteger] as Range, `${wire} (the .thrift type)`),
);

/** Returns the function that converts the 32-bit halves of a wire integer to a contract value, and checks its range. */
export const fromHalves: (plan: ScalarPlan) => (low: number, high: number) => unknown = /* @__PURE__ */ memoize(
  ({ type }) => (type === "date" ? joinDate : integerJoiner(type, true)),
);

const joinMs = /* @__PURE__ */ integerJoiner("integer", true);

function joinDate(low: number, high: number): Date {
  const ms = joinMs(low, high);
  return Math.abs(Number(ms)) <= maxDateMs
    ? new Date(Number(ms))
    : fail("range", `expected date, got ${ms} ms, out of range for Date`);
}
