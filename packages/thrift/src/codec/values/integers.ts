import {
  contractRanges,
  expected,
  expectedNumber,
  fail,
  highHalf,
  highHalfOfBigint,
  isBigintType,
  lowHalfOfBigint,
  toBigint,
  toMs,
  toNumber,
} from "@pipit/codec/internal";
import type { ScalarPlan, ScalarType } from "../../match/plan.ts";

/** Least and greatest value of each integer of a `.thrift`. */
const wireRanges: Readonly<Record<"i8" | "i16" | "i32" | "i64", readonly [number | bigint, number | bigint]>> = {
  i8: [-128, 127],
  i16: [-32_768, 32_767],
  i32: [-(2 ** 31), 2 ** 31 - 1],
  i64: [-(2n ** 63n), 2n ** 63n - 1n],
};

/** The integers of a `.thrift`. */
export type WireInteger = keyof typeof wireRanges;

/** How far from 1970 a `Date` can be, in milliseconds. */
const maxDateMs = 8.64e15;

export function isInteger(wire: ScalarPlan["wire"]): wire is WireInteger {
  return Object.hasOwn(wireRanges, wire);
}

/** Whether all values of the type are safe integers, which generated code checks by itself. */
export function isPlain(type: ScalarType): type is Exclude<ScalarType, "date" | "u64" | "i64" | "integer"> {
  return type !== "date" && type !== "integer" && !isBigintType(type);
}

/** The number that is sent for a value of the contract. Refuses what is no value of both types. */
export function toWireInteger({ wire, type }: ScalarPlan, value: unknown): number | bigint {
  if (type === "date") return toMs(value);
  const [least, greatest] = contractRanges[type] as readonly [number | bigint, number | bigint];
  if (typeof value !== "number" && typeof value !== "bigint") expected(type, value);
  if (type !== "integer" && (typeof value === "bigint") !== isBigintType(type)) expected(type, value);
  if (typeof value === "number" && !Number.isSafeInteger(value)) expectedNumber(type, value);
  if (value < least || value > greatest) expectedNumber(type, value);
  const [wireLeast, wireGreatest] = wireRanges[wire as WireInteger];
  if (value < wireLeast || value > wireGreatest) expectedNumber(`${wire}, as the .thrift has it`, value);
  return value;
}

/** The value of the contract for an integer with these halves. Refuses what is none. */
export function fromHalves({ type }: ScalarPlan, low: number, high: number): unknown {
  const ms = toNumber(low, high, true);
  if (type === "date") {
    return Math.abs(ms) <= maxDateMs ? new Date(ms) : fail("range", `expected date, got ${toBigint(low, high, true)}`);
  }
  const [least, greatest] = contractRanges[type] as readonly [number | bigint, number | bigint];
  const isBig = isBigintType(type) || (type === "integer" && !Number.isSafeInteger(ms));
  const value = isBig ? toBigint(low, high, true) : ms;
  if (value < least || value > greatest) fail("range", `expected ${type}, got ${toBigint(low, high, true)}`);
  return value;
}

export function lowHalf(value: number | bigint): number {
  return typeof value === "bigint" ? lowHalfOfBigint(value) : value | 0;
}

export function upperHalf(value: number | bigint): number {
  return typeof value === "bigint" ? highHalfOfBigint(value) : highHalf(value);
}
