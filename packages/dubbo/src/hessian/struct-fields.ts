import type { FieldSchema } from "@pipit/codec";

/** Maps the fields of a contract struct to the fields of a Java class. */
export interface StructFields {
  readonly fields: readonly FieldSchema[];
  /** The index in the Java class of each struct field, or -1. */
  readonly positions: readonly number[];
}

/** Matches fields by name or alias. If a class repeats a name, Java uses the last: see `JavaObject.get`. */
export function findFields(fields: readonly FieldSchema[], names: readonly string[]): StructFields {
  const positions = fields.map(({ name, aliases = [] }) => {
    const found = [name, ...aliases].find((one) => names.includes(one));
    return found === undefined ? -1 : names.lastIndexOf(found);
  });
  return { fields, positions };
}
