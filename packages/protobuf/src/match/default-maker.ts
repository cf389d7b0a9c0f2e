import { copyBytes } from "@pipit/codec/internal";
import type { ProtoField } from "../proto/model/proto.ts";
import type { ValuePlan } from "./plan.ts";

/** Makes the default that the `.proto` gives a field, in the contract's type. Undefined if it gives none. */
export function defaultMaker({ default: value }: ProtoField, plan: ValuePlan): (() => unknown) | undefined {
  if (value === undefined) return undefined;
  if (value instanceof Uint8Array) return () => copyBytes(value);
  if (plan.kind === "enum") {
    const choice = plan.choices.find(({ number }) => number === value)?.name ?? plan.fallback;
    return choice === undefined ? undefined : () => choice;
  }
  if (plan.kind !== "scalar" || typeof value === "string" || typeof value === "boolean") return () => value;
  const isLarge = plan.type === "integer" && !Number.isSafeInteger(Number(value));
  const isBig = plan.type === "u64" || plan.type === "i64" || isLarge;
  const converted = isBig ? BigInt(value) : Number(value);
  return () => converted;
}
