import type { FieldSchema, Schema } from "@pipit/codec";
import { findByName, Mismatches } from "@pipit/idl/internal";
import type { ProtoField, ProtoMessage, ProtoType } from "../proto/model/proto.ts";
import { matchField, matchOneof } from "./match-field.ts";
import { matchEnum, matchScalar } from "./match-scalar.ts";
import { type Matching, misfit, startMatching } from "./matching.ts";
import type { MemberPlan, MessagePlan, ValuePlan } from "./plan.ts";

/** How a type of a contract meets a message. */
export interface Match {
  /** To be used only if there is no misfit. */
  readonly plan: ValuePlan;
  /** What does not fit, each with its path: `request.age: helloworld.HelloRequest has no field of this name`. */
  readonly misfits: readonly string[];
}

/**
 * Matches a type of a contract with a message, by name.
 *
 * @param source a codec. For anything else, such as a Standard Schema, the `.proto` alone says what values are
 * @param path how misfits name the value, such as `request`
 */
export function matchMessage(source: unknown, message: ProtoMessage, path: string): Match {
  const misfits = new Mismatches();
  return { plan: planMessage(source, message, path, misfits), misfits: misfits.texts };
}

/** As {@link matchMessage}, for several types whose misfits are collected. */
export function planMessage(source: unknown, message: ProtoMessage, path: string, misfits: Mismatches): ValuePlan {
  const matching = startMatching(source, message, misfits, matchValue);
  return matchValue(matching, matching.schema, message, path);
}

function matchValue(matching: Matching, schema: Schema, type: ProtoType, path: string): ValuePlan {
  if (typeof type === "string") return matchScalar(matching, schema, type, path);
  if (type.kind === "enum") return matchEnum(matching, schema, type, path);
  const known = matching.plans.get(schema)?.get(type) ?? matchWellKnown(schema, type);
  if (known !== undefined) return known;
  const members: MemberPlan[] = [];
  const composite = typeof schema === "object" ? schema : undefined;
  const form = composite?.type === "struct" ? "object" : composite?.type === "tuple" ? "tuple" : "value";
  const plan: MessagePlan = { kind: "message", name: type.name, form, members };
  const plans = matching.plans.get(schema) ?? new Map<ProtoMessage, MessagePlan>();
  matching.plans.set(schema, plans.set(type, plan));
  if (composite?.type === "struct") members.push(...matchMembers(matching, composite.fields, type, path));
  // The elements of a tuple are the fields `item1`, `item2`, …
  else if (composite?.type === "tuple") {
    const items = composite.of.map((of, i) => ({ name: `item${i + 1}`, of }));
    members.push(...matchMembers(matching, items, type, path));
  } else {
    const member = matchOnlyMember(matching, schema, type, path);
    if (member === undefined) return misfit(matching, path, schema, type.name);
    members.push(member);
  }
  return plan;
}

/** Messages with a meaning of their own. `Struct` and `ListValue` need nothing, as they have one field. */
function matchWellKnown(schema: Schema, { name }: ProtoMessage): ValuePlan | undefined {
  if (name === "google.protobuf.Timestamp" && schema === "date") return { kind: "date" };
  if (name === "google.protobuf.Value" && schema === "any") return { kind: "json" };
  const isMs = schema === "f64" || schema === "int" || schema === "uint";
  return name === "google.protobuf.Duration" && isMs ? { kind: "duration", type: schema } : undefined;
}

function matchMembers(
  matching: Matching,
  fields: readonly FieldSchema[],
  message: ProtoMessage,
  path: string,
): MemberPlan[] {
  const matched = new Map<string, string>();
  const lone = message.fields.filter(({ oneof }) => oneof === undefined);
  const plans = fields.flatMap((field): MemberPlan[] => {
    const where = `${path}.${field.name}`;
    const refuse = (text: string): [] => {
      matching.misfits.add(where, text, `${message.name}.${field.name}`);
      return [];
    };
    const found = findByName([...lone, ...message.oneofs], field.name, field.aliases);
    const [member] = found;
    if (member === undefined) {
      const [inside] = findByName(message.fields, field.name, field.aliases);
      if (inside === undefined) return refuse(`${message.name} has no field of this name`);
      return refuse(`${message.name} has it in the oneof ${inside.oneof}, which is a union in a contract`);
    }
    if (found.length > 1) return refuse(`it can be ${found.map(({ name }) => name).join(" and ")} of ${message.name}`);
    const other = matched.get(member.name);
    if (other !== undefined) return refuse(`${member.name} of ${message.name} is ${other} already`);
    matched.set(member.name, field.name);
    const plan = (): MemberPlan =>
      "fields" in member ? matchOneof(matching, field, member, where) : matchField(matching, field, member, where);
    const matchedPlan = matching.misfits.within(where, `${message.name}.${member.name}`, plan);
    // In a `google.protobuf.Value`, null is a value.
    const isJson = matchedPlan.kind === "field" && matchedPlan.value.kind === "json";
    return [matching.isInferred && !isJson ? { ...matchedPlan, mayBeOmitted: true } : matchedPlan];
  });
  const missing = lone.find(({ presence, name }) => presence === "required" && !matched.has(name));
  if (missing !== undefined) {
    matching.misfits.add(path, `${message.name} requires ${missing.name}, which the contract lacks`, message.name);
  }
  return plans;
}

/** A message with one field, or one oneof, may stand for its value: wrappers, lists in lists, unions that are no field. */
function matchOnlyMember(
  matching: Matching,
  schema: Schema,
  message: ProtoMessage,
  path: string,
): MemberPlan | undefined {
  const [field] = message.fields;
  const [oneof] = message.oneofs;
  if (field === undefined || isEndless(message)) return undefined;
  const value = { name: field.name, of: schema };
  if (message.fields.length === 1 && field.oneof === undefined) return matchField(matching, value, field, path);
  const inner = typeof schema === "object" && schema.type === "nullable" ? schema.of : schema;
  const isUnion = typeof inner === "object" && inner.type === "union";
  const isOneof = oneof !== undefined && oneof.fields.length === message.fields.length;
  return isUnion && isOneof ? matchOneof(matching, value, oneof, path) : undefined;
}

/** Whether a message has nothing but itself, so that no value is ever reached. */
function isEndless(message: ProtoMessage): boolean {
  const seen = new Set<ProtoType>();
  for (let type: ProtoType | undefined = message; typeof type === "object" && type.kind === "message"; ) {
    if (seen.has(type)) return true;
    seen.add(type);
    const [only, ...more]: readonly ProtoField[] = type.fields;
    type = more.length === 0 && only?.cardinality === "one" ? only.type : undefined;
  }
  return false;
}
