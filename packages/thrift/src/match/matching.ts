import type { FieldSchema, Schema } from "@pipit/codec";
import { typeGraphOf } from "@pipit/codec/internal";
import { describeSchema, type Mismatches } from "@pipit/idl/internal";
import type { ThriftStruct } from "../idl/model.ts";
import type { StructPlan, ValuePlan } from "./plan.ts";

/** What the matching of one type of a contract needs in all its parts. */
export interface Matching {
  readonly schema: Schema;
  readonly misfits: Mismatches;
  /** Whether the schema was made from the `.thrift`, since the contract has none. */
  readonly isInferred: boolean;
  /** What makes the contract's defaults, by the field. */
  readonly defaults: ReadonlyMap<FieldSchema, () => unknown>;
  /** The plans so far, as types may contain themselves. */
  readonly plans: Map<Schema, Map<ThriftStruct, StructPlan>>;
}

/**
 * Starts the matching of a type of a contract.
 *
 * @param source a codec. For anything else, such as a Standard Schema, `natural` gives what the `.thrift` says
 */
export function startMatching(source: unknown, misfits: Mismatches, natural: () => Schema): Matching {
  const graph = typeGraphOf(source);
  const { schema, defaults } = graph ?? { schema: natural(), defaults: new Map() };
  return { schema, misfits, isInferred: graph === undefined, defaults, plans: new Map() };
}

/** Reports that two types do not fit, and returns a plan to go on with. */
export function misfit({ misfits }: Matching, path: string, schema: Schema, type: string, hint = ""): ValuePlan {
  const text = `the contract has ${describeSchema(schema)}, the .thrift has ${type}`;
  misfits.add(path, hint === "" ? text : `${text}. ${hint}`);
  return { kind: "scalar", wire: "binary", type: "bytes" };
}
