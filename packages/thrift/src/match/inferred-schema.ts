import type { FieldSchema, LeafType, Schema } from "@pipit/codec";
import { enumerationOf, findByName, nameKey, inferredNames, propertyName } from "@pipit/idl/internal";
import type { ThriftField, ThriftScalar, ThriftStruct, ThriftType } from "../idl/model.ts";

/** The inferred contract type of each scalar. */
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
  return new InferredSchemas().of(type);
}

/** Infers the request schema from the arguments of a function. */
export function inferredRequest(fields: readonly ThriftField[]): Schema {
  const whole = requestOf(fields);
  return whole === undefined ? { type: "struct", fields: new InferredSchemas().fields(fields) } : inferredSchema(whole);
}

/**
 * The struct that is a function's whole request: its only argument, as in `Order create(1: CreateOrder request)`.
 * Undefined if the request is a struct of all arguments. That includes a struct with a field named like the argument,
 * which would be ambiguous.
 */
export function requestOf([only, ...more]: readonly ThriftField[]): ThriftStruct | undefined {
  if (more.length > 0 || typeof only?.type !== "object" || only.type.kind !== "struct") return undefined;
  return findByName(only.type.fields, only.name).length > 0 ? undefined : only.type;
}

/** The contract names of the declared errors: `notFound` for `throws (1: NotFoundException e)`. */
export function inferredErrors(throws: readonly ThriftField[]): readonly string[] {
  const names = throws.map(({ type }) => propertyName(errorName((type as ThriftStruct).name)));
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

class InferredSchemas {
  readonly #known = new Map<ThriftType, Schema>();

  of(type: ThriftType): Schema {
    if (typeof type === "string") return inferredLeaves[type];
    const known = this.#known.get(type);
    if (known !== undefined) return known;
    switch (type.kind) {
      case "list":
        return { type: "array", of: this.of(type.of) };
      case "set":
        return { type: "set", of: this.of(type.of) };
      case "map": {
        const of = this.of(type.of);
        return type.key === "string" ? { type: "record", of } : { type: "map", key: this.of(type.key), of };
      }
      case "enum":
        return this.#keep(type, enumerationOf(type));
      default:
        return this.#struct(type);
    }
  }

  fields(fields: readonly ThriftField[]): readonly FieldSchema[] {
    const names = inferredNames(fields);
    return fields.map(({ type, requiredness }, i) => {
      const field = { name: names[i] as string, of: this.of(type) };
      return requiredness === "optional" ? { ...field, optional: true } : field;
    });
  }

  #struct(type: ThriftStruct): Schema {
    if (type.kind === "union") {
      const of: { tag: string; of: Schema }[] = [];
      const union = this.#keep(type, { type: "union", of });
      of.push(...this.fields(type.fields).map((field) => ({ tag: field.name, of: field.of })));
      return union;
    }
    const fields: FieldSchema[] = [];
    const struct = this.#keep(type, { type: "struct", name: type.name, fields });
    fields.push(...this.fields(type.fields));
    return struct;
  }

  #keep(type: ThriftType, schema: Schema): Schema {
    this.#known.set(type, schema);
    return schema;
  }
}
