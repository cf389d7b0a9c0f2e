import type { FieldSchema, Schema } from "@pipit/codec";
import { typeGraphOf } from "@pipit/codec/internal";
import { describeSchema, type Mismatches } from "@pipit/idl/internal";
import type { ProtoField, ProtoMessage, ProtoType } from "../proto/model/proto.ts";
import { inferredSchema } from "./inferred-schema.ts";
import type { MessagePlan, ValuePlan } from "./plan.ts";

/** What the matching of one type of a contract needs in all its parts. */
export interface Matching {
  readonly schema: Schema;
  readonly misfits: Mismatches;
  /** Whether the schema was made from the `.proto`, since the contract has none. */
  readonly isInferred: boolean;
  /** What makes the contract's defaults, by the field. */
  readonly defaults: ReadonlyMap<FieldSchema, () => unknown>;
  /** Matches a type inside this one. */
  readonly match: MatchValue;
  /** The plans so far, as types may contain themselves. */
  readonly plans: Map<Schema, Map<ProtoMessage, MessagePlan>>;
}

/** Matches the type of one value: of a field, an item, or a whole message. */
export type MatchValue = (matching: Matching, schema: Schema, type: ProtoType, path: string) => ValuePlan;

/** Starts the matching of a type of a contract with a message. What is no codec, such as a Standard Schema, is as the `.proto` says. */
export function startMatching(
  source: unknown,
  message: ProtoMessage,
  misfits: Mismatches,
  match: MatchValue,
): Matching {
  const graph = typeGraphOf(source);
  const { schema, defaults } = graph ?? { schema: inferredSchema(message), defaults: new Map() };
  return { schema, misfits, isInferred: graph === undefined, defaults, match, plans: new Map() };
}

/** Reports that two types do not fit, and returns a plan to go on with. */
export function misfit(matching: Matching, path: string, schema: Schema, type: string, hint = ""): ValuePlan {
  const text = `the contract has ${describeSchema(schema)}, the .proto has ${type}${hint === "" ? "" : `. ${hint}`}`;
  matching.misfits.add(path, text);
  return { kind: "scalar", wire: "bytes", type: "bytes" };
}

/** A type of a `.proto` as it is written there. */
export function describeField({ cardinality, mapKey, type }: ProtoField): string {
  if (cardinality === "map") return `map<${mapKey}, ${describeType(type)}>`;
  return `${cardinality === "repeated" ? "repeated " : ""}${describeType(type)}`;
}

export function describeType(type: ProtoType): string {
  return typeof type === "string" ? type : type.name;
}
