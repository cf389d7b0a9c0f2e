import type { FieldSchema } from "@pipit/codec";

/** Maps the fields of a contract struct to the fields of a Java class. */
export interface StructFields {
  readonly fields: readonly FieldSchema[];
  /** For each field of the struct, its index among the Java class's fields; -1 if the class lacks the field. */
  readonly positions: readonly number[];
}

/** Finds each struct field among a Java class's field `names`, by name or alias. As in Java, the last repeat wins. */
export function findFields(fields: readonly FieldSchema[], names: readonly string[]): StructFields {
  const positions = fields.map(({ name, aliases = [] }) => {
    const found = [name, ...aliases].find((one) => names.includes(one));
    return found === undefined ? -1 : names.lastIndexOf(found);
  });
  return { fields, positions };
}
