import { versionsOf } from "@pipit/codec/internal";
import { embeddedPart } from "../proto/embedded-part.ts";
import { declarationOf } from "../proto/embedded-proto.ts";
import type { ProtoEnum, ProtoField, ProtoMessage, ProtoType } from "../proto/model/proto.ts";
import type { ValuePlan } from "./plan.ts";

type Match = (codec: unknown, message: ProtoMessage) => ValuePlan | undefined;

/**
 * Returns a function that lists the plans of the generated versions of a message whose bytes are compatible with its
 * own. Each version is matched when it is first listed.
 */
export function compatibleVersions(type: ProtoMessage, fields: readonly string[], match: Match): () => ValuePlan[] {
  const plans = new WeakMap<object, ValuePlan | undefined>();
  const planOf = (codec: object): ValuePlan | undefined => {
    const [idl] = declarationOf(codec) ?? [];
    const other = idl?.format === "protobuf" ? embeddedPart(idl, type.name).types.get(type.name) : undefined;
    return other?.kind === "message" && agree(type, other, new Set()) ? match(codec, other) : undefined;
  };
  return () =>
    versionsOf(type.name, fields).flatMap(({ def }) => {
      if (!plans.has(def)) plans.set(def, planOf({ "~def": def }));
      return plans.get(def) ?? [];
    });
}

/** Whether each name and number has one meaning in two versions of a type, and in the types that they use. */
function agree(a: ProtoType, b: ProtoType, seen: Set<ProtoType>): boolean {
  if (typeof a === "string" || typeof b === "string") return a === b;
  if (a.name !== b.name || a.kind !== b.kind) return false;
  if (seen.has(a)) return true;
  seen.add(a);
  if (a.kind === "enum") {
    const numbers = new Map(a.values.map(({ name, number }) => [name, number]));
    return (b as ProtoEnum).values.every(({ name, number }) => (numbers.get(name) ?? number) === number);
  }
  const describe = ({ name, number, cardinality, mapKey }: ProtoField) => [name, number, cardinality, mapKey].join();
  return a.fields.every((one) =>
    (b as ProtoMessage).fields
      .filter(({ name, number }) => name === one.name || number === one.number)
      .every((other) => describe(one) === describe(other) && agree(one.type, other.type, seen)),
  );
}
