import type { FieldSchema, Schema } from "@pipit/codec";
import type { TypedArrayName } from "@pipit/codec/internal";
import { findByName, matchChoices, Mismatches, typedArrayItems } from "@pipit/idl/internal";
import { describeType } from "../idl/describe-type.ts";
import type {
  ThriftEnum,
  ThriftField,
  ThriftList,
  ThriftMap,
  ThriftScalar,
  ThriftStruct,
  ThriftType,
} from "../idl/model.ts";
import { defaultMaker } from "./default-maker.ts";
import { type Matching, misfit, startMatching } from "./matching.ts";
import { inferredSchema } from "./inferred-schema.ts";
import type { ListPlan, MemberPlan, ScalarType, StructPlan, ValuePlan } from "./plan.ts";

/** How a type of a contract meets one of the `.thrift`. */
export interface Match {
  /** To be used only if there is no misfit. */
  readonly plan: ValuePlan;
  /** What does not fit, each with its path: `Order.age: Order has no field of this name`. */
  readonly misfits: readonly string[];
}

/**
 * Matches a type of a contract with one of a `.thrift`, by name.
 *
 * @param source a codec. For anything else, such as a Standard Schema, the `.thrift` alone says what values are
 * @param path how misfits name the value, such as `Order`
 */
export function matchType(source: unknown, type: ThriftType, path: string): Match {
  const misfits = new Mismatches();
  const matching = startMatching(source, misfits, () => inferredSchema(type));
  return { plan: matchValue(matching, matching.schema, type, path), misfits: misfits.texts };
}

function matchValue(matching: Matching, schema: Schema, type: ThriftType, path: string): ValuePlan {
  if (typeof type === "string") return matchScalar(matching, schema, type, path);
  switch (type.kind) {
    case "enum":
      return matchEnum(matching, schema, type, path);
    case "list":
    case "set":
      return matchList(matching, schema, type, path);
    case "map":
      return matchMap(matching, schema, type, path);
    default:
      return matchStruct(matching, schema, type, path);
  }
}

const integers: readonly ScalarType[] = ["u8", "u16", "u32", "uint", "u64", "i8", "i16", "i32", "int", "i64"];

/** The types of a contract that each scalar can have. */
const typesFor: Readonly<Record<ThriftScalar, readonly ScalarType[]>> = {
  bool: ["bool"],
  i8: integers,
  i16: integers,
  i32: integers,
  i64: [...integers, "date"],
  double: ["f64", "f32"],
  string: ["string", "uuid"],
  binary: ["bytes"],
  uuid: ["uuid"],
};

function matchScalar(matching: Matching, schema: Schema, wire: ThriftScalar, path: string): ValuePlan {
  const isBytes = typeof schema === "object" && schema.type === "typedArray" && schema.of === "Uint8Array";
  const name = isBytes ? "bytes" : schema;
  const type = typesFor[wire].find((one) => one === name);
  if (type === undefined) return misfit(matching, path, schema, wire);
  // Without a contract, a large integer is a bigint, and loses nothing.
  return { kind: "scalar", wire, type: matching.isInferred && type === "int" ? "integer" : type };
}

function matchEnum(matching: Matching, schema: Schema, type: ThriftEnum, path: string): ValuePlan {
  if (typeof schema === "string" || schema.type !== "enumeration") return misfit(matching, path, schema, type.name);
  const choices = matchChoices(schema, type, (text) => matching.misfits.add(path, text, type.name));
  return { kind: "enum", choices, fallback: schema.fallback };
}

function matchList(matching: Matching, schema: Schema, type: ThriftList, path: string): ValuePlan {
  const plan = (container: ListPlan["container"], item: Schema): ListPlan => {
    return { kind: "list", wire: type.kind, item: matchValue(matching, item, type.of, `${path}[]`), container };
  };
  if (typeof schema === "object") {
    if (schema.type === "array" || schema.type === "set") return plan(schema.type, schema.of);
    const item = schema.type === "typedArray" ? typedArrayItems[schema.of as TypedArrayName] : undefined;
    if (item !== undefined) return plan((schema as { readonly of: TypedArrayName }).of, item);
  }
  return misfit(matching, path, schema, describeType(type));
}

function matchMap(matching: Matching, schema: Schema, type: ThriftMap, path: string): ValuePlan {
  const composite = typeof schema === "object" ? schema : undefined;
  const isMap = composite?.type === "map";
  if (!isMap && !(composite?.type === "record" && type.key === "string")) {
    const hint = composite?.type === "record" ? "Use map(…), as the keys are no text" : "";
    return misfit(matching, path, schema, describeType(type), hint);
  }
  const key = matchValue(matching, isMap ? composite.key : "string", type.key, `${path} (key)`);
  const value = matchValue(matching, composite.of, type.of, `${path}[]`);
  return { kind: "map", key, value, container: isMap ? "map" : "record" };
}

function matchStruct(matching: Matching, schema: Schema, type: ThriftStruct, path: string): ValuePlan {
  const known = matching.plans.get(schema)?.get(type);
  if (known !== undefined) return known;
  const members: MemberPlan[] = [];
  const form = formOf(schema, type);
  if (form === undefined) return misfit(matching, path, schema, type.name, type.kind === "union" ? "Use a union" : "");
  const plan: StructPlan = { kind: "struct", name: type.name, form, members };
  const plans = matching.plans.get(schema) ?? new Map<ThriftStruct, StructPlan>();
  matching.plans.set(schema, plans.set(type, plan));
  members.push(...matchMembers(matching, membersOf(schema, form, type.fields), type, path));
  return plan;
}

/** What a contract has for a struct. Undefined if the two do not fit. */
function formOf(schema: Schema, { kind, fields }: ThriftStruct): StructPlan["form"] | undefined {
  const type = typeof schema === "object" ? schema.type : schema;
  if (kind === "union") return type === "union" ? "union" : undefined;
  if (type === "struct") return "object";
  if (type === "tuple") return "tuple";
  return fields.length === 1 && !isEndless(fields) ? "value" : undefined;
}

/** Whether there is nothing but a struct with one field in another, so that no value is ever reached. */
function isEndless(fields: readonly ThriftField[]): boolean {
  const seen = new Set<ThriftType>();
  for (let inner = fields; inner.length === 1; ) {
    const { type } = inner[0] as ThriftField;
    if (typeof type === "string" || !("fields" in type)) return false;
    if (seen.has(type)) return true;
    seen.add(type);
    inner = type.fields;
  }
  return false;
}

/** The members of a type of a contract, as fields. */
function membersOf(schema: Schema, form: StructPlan["form"], own: readonly ThriftField[]): readonly FieldSchema[] {
  if (form !== "value" && typeof schema === "object") {
    if (schema.type === "struct") return schema.fields;
    if (schema.type === "tuple") return schema.of.map((of, i) => ({ name: `item${i + 1}`, of }));
    if (schema.type === "union") return schema.of.map(({ tag, of }) => ({ name: tag, of, optional: true }));
  }
  return own.map(({ name }) => ({ name, of: schema }));
}

/** What has fields: a struct, or a function with its arguments. */
export interface FieldOwner {
  readonly name: string;
  readonly fields: readonly ThriftField[];
}

/** Matches the fields of a contract's struct with those of the `.thrift`. */
export function matchMembers(
  matching: Matching,
  fields: readonly FieldSchema[],
  owner: FieldOwner,
  path: string,
): readonly MemberPlan[] {
  const matched = new Map<ThriftField, string>();
  const members = fields.flatMap((given): MemberPlan[] => {
    const where = `${path}.${given.name}`;
    const refuse = (text: string): [] => {
      matching.misfits.add(where, text, `${owner.name}.${given.name}`);
      return [];
    };
    const found = findByName(owner.fields, given.name, given.aliases);
    const [field] = found;
    if (field === undefined) return refuse(`${owner.name} has no field of this name`);
    if (found.length > 1) return refuse(`it can be ${found.map(({ name }) => name).join(" and ")} of ${owner.name}`);
    const other = matched.get(field);
    if (other !== undefined) return refuse(`${field.name} of ${owner.name} is ${other} already`);
    matched.set(field, given.name);
    const member = (): MemberPlan => matchField(matching, given, field, where);
    return [matching.misfits.within(where, `${owner.name}.${field.name}`, member)];
  });
  const missing = owner.fields.find((field) => field.requiredness === "required" && !matched.has(field));
  if (missing !== undefined) {
    matching.misfits.add(path, `${owner.name} requires ${missing.name}, which the contract lacks`, owner.name);
  }
  return members;
}

/** Matches one field. */
export function matchField(matching: Matching, given: FieldSchema, field: ThriftField, path: string): MemberPlan {
  const { name, of: declared, optional } = given;
  const isNullable = typeof declared === "object" && declared.type === "nullable";
  if (isNullable && optional === true) {
    matching.misfits.add(path, "Thrift cannot tell null from absent: use one of optional and nullable");
  }
  const value = matchValue(matching, isNullable ? declared.of : declared, field.type, path);
  const absent = isNullable ? "null" : optional === true ? "undefined" : "refused";
  const own = absent === "refused" ? defaultMaker(field.default, field.type, value) : undefined;
  const makeDefault = matching.defaults.get(given) ?? own;
  return { name, id: field.id, value, absent, isRequired: field.requiredness === "required", makeDefault };
}
