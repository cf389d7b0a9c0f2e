import type { CaseSchema, FieldSchema, LeafType, Schema } from "@pipit/codec";
import { enumerationOf, findByName, nameKey, inferredNames, propertyName } from "@pipit/formats/internal";
import type { ThriftField, ThriftScalar, ThriftStruct, ThriftType } from "../idl/model.ts";

/** The contract type that is inferred for each Thrift base type when a method has no codec. */
export const inferredLeaves: Readonly<Record<ThriftScalar, LeafType>> = {
  bool: "bool",
  i8: "i8",
  i16: "i16",
  i32: "i32",
  i64: "int",
  double: "f64",
  string: "string",
  binary: "bytes",
  uuid: "uuid",
};

/** Infers a type's schema from the `.thrift`, as `pipit import` prints it. Repeated types share one object. */
export function inferredSchema(type: ThriftType): Schema {
  return infer(type, new Map());
}

function infer(type: ThriftType, known: Map<ThriftType, Schema>): Schema {
  if (typeof type === "string") return inferredLeaves[type];
  if ("of" in type) {
    const of = infer(type.of, known);
    if (type.kind !== "map") return { type: type.kind === "list" ? "array" : "set", of };
    return type.key === "string" ? { type: "record", of } : { type: "map", key: infer(type.key, known), of };
  }
  if (!known.has(type)) {
    if (type.kind === "enum") known.set(type, enumerationOf(type));
    else if (type.kind === "union") {
      const of: CaseSchema[] = [];
      known.set(type, { type: "union", of });
      of.push(...inferredFields(type.fields, known).map((field) => ({ tag: field.name, of: field.of })));
    } else {
      const fields: FieldSchema[] = [];
      known.set(type, { type: "struct", name: type.name, fields });
      fields.push(...inferredFields(type.fields, known));
    }
  }
  return known.get(type) as Schema;
}

function inferredFields(fields: readonly ThriftField[], known: Map<ThriftType, Schema>): readonly FieldSchema[] {
  const names = inferredNames(fields);
  return fields.map(({ type, requiredness }, i) => {
    const field = { name: names[i] as string, of: infer(type, known) };
    return requiredness === "optional" ? { ...field, optional: true } : field;
  });
}

/** Infers the request schema from the arguments of a function. */
export function inferredRequest(fields: readonly ThriftField[]): Schema {
  const whole = requestOf(fields);
  return whole === undefined ? { type: "struct", fields: inferredFields(fields, new Map()) } : inferredSchema(whole);
}

/**
 * Returns the struct that serves as a function's request type if it is the only argument, as `CreateOrder` is in `Order
 * create(1: CreateOrder request)`. Otherwise returns undefined, and the request is a struct of all arguments. Also
 * undefined if the struct has a field named like the argument, which would be ambiguous.
 */
export function requestOf([only, ...more]: readonly ThriftField[]): ThriftStruct | undefined {
  if (more.length > 0 || typeof only?.type !== "object" || only.type.kind !== "struct") return undefined;
  return findByName(only.type.fields, only.name).length > 0 ? undefined : only.type;
}

/** The contract names of the declared errors: `notFound` for `throws (1: NotFoundException e)`. */
export function inferredErrors(
  throws: readonly ThriftField[],
  nameOf: (name: string) => string = propertyName,
): readonly string[] {
  const names = throws.map(({ type }) => nameOf(errorName((type as ThriftStruct).name)));
  const isUnambiguous = names.every((name, i) => findThrown(throws, name) === throws[i]);
  return isUnambiguous ? names : inferredNames(throws);
}

/** Finds a declared error by field or type name: `notFound` is `1: Missing notFound` or `1: NotFoundException e`. */
export function findThrown(throws: readonly ThriftField[], name: string): ThriftField | undefined {
  const [field] = findByName(throws, name);
  const key = nameKey(errorName(name));
  return field ?? throws.find(({ type }) => nameKey(errorName((type as ThriftStruct).name)) === key);
}

/** Strips the suffix of an exception name: `NotFound` for `NotFoundException` and `NotFoundError`. */
function errorName(name: string): string {
  return name.replace(/(?<=.)_?(?:exception|error)$/i, "");
}
