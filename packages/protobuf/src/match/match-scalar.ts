import type { Schema } from "@pipit/codec";
import type { ScalarType } from "@pipit/codec/internal";
import { matchChoices } from "@pipit/idl/internal";
import type { ProtoEnum, ProtoScalar } from "../proto/model/proto.ts";
import { type Matching, misfit } from "./matching.ts";
import type { ValuePlan } from "./plan.ts";

const integers: readonly ScalarType[] = ["u8", "u16", "u32", "uint", "u64", "i8", "i16", "i32", "int", "i64"];

/** The types of a contract that each scalar can have. */
function typesFor(wire: ProtoScalar): readonly ScalarType[] {
  switch (wire) {
    case "bool":
    case "bytes":
      return [wire];
    case "string":
      return ["string", "uuid"];
    case "double":
      return ["f64"];
    case "float":
      return ["f32"];
    default:
      return integers;
  }
}

/** Matches a type with a scalar of the `.proto`. */
export function matchScalar(matching: Matching, schema: Schema, wire: ProtoScalar, path: string): ValuePlan {
  const isBytes = typeof schema === "object" && schema.type === "typedArray" && schema.of === "Uint8Array";
  const name = isBytes ? "bytes" : schema;
  const type = typesFor(wire).find((one) => one === name);
  if (type === undefined) {
    const isRounded = wire === "float" && schema === "f64";
    return misfit(matching, path, schema, wire, isRounded ? "It would be rounded: use f32" : "");
  }
  // Without a contract, a large integer is a bigint, and loses nothing.
  return { kind: "scalar", wire, type: matching.isInferred && (type === "int" || type === "uint") ? "integer" : type };
}

/** Matches a type with an enum of the `.proto`. */
export function matchEnum(matching: Matching, schema: Schema, type: ProtoEnum, path: string): ValuePlan {
  if (typeof schema === "string" || schema.type !== "enumeration") return misfit(matching, path, schema, type.name);
  const { fallback } = schema;
  const choices = matchChoices(schema, type, (text) => matching.misfits.add(path, text, type.name));
  // Such a fallback is sent as zero, if that means nothing else.
  if (fallback !== undefined && !choices.some(({ name, number }) => name === fallback || number === 0)) {
    choices.push({ name: fallback, number: 0 });
  }
  // Without a contract nothing says what others would mean, and a newer peer may have more.
  const isOpen = matching.isInferred && !type.closed;
  const closed = type.closed ? type.values.map(({ number }) => number) : undefined;
  return { kind: "enum", choices, fallback, isOpen, closed };
}
