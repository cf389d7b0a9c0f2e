import type { FieldSchema } from "@pipit/codec";
import { unknownKey } from "@pipit/codec/internal";
import type { JavaClass } from "./java-values.ts";
import type { SchemaOf } from "./schema-of.ts";

/** Maps the fields of a contract struct to the fields of a Java class. */
export interface StructFields {
  readonly fields: readonly FieldSchema[];
  /** For each field of the struct, its index among the Java class's fields; -1 if the class lacks the field. */
  readonly positions: readonly number[];
  /** The indexes of the Java class's fields that the struct lacks. */
  readonly unknown: readonly number[];
}

/** Finds each struct field among a Java class's fields, by name or alias. As in Java, the last repeat wins. */
export function findFields(fields: readonly FieldSchema[], type: JavaClass): StructFields {
  if (type.lastRead?.fields === fields) return type.lastRead;
  const names = type.fields;
  const positions = fields.map(({ name, aliases = [] }) => {
    const found = [name, ...aliases].find((one) => names.includes(one));
    return found === undefined ? -1 : names.lastIndexOf(found);
  });
  const known = new Set(positions.map((position) => names[position]));
  // An inner class's reference to its enclosing instance is left out, as it is when decoding without a schema.
  const unknown = names.flatMap((name, i) => (known.has(name) || name.startsWith("this$") ? [] : i));
  return (type.lastRead = { fields, positions, unknown });
}

const declared = new WeakMap<object, readonly FieldSchema[]>();

/** Returns a struct's fields without the `$unknown` field of a message. */
export function declaredFields(schema: SchemaOf<"struct">): readonly FieldSchema[] {
  let fields = declared.get(schema);
  if (fields === undefined) declared.set(schema, (fields = schema.fields.filter(({ name }) => name !== unknownKey)));
  return fields;
}
