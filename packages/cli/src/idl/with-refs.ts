import type { Schema } from "@pipit/codec";

/** Copies a schema without cycles, so that it can be serialized: a repeated type becomes a reference by id. */
export function withRefs(root: Schema, isAllOptional = false): Schema {
  const ids = new Map<Schema, number>();
  const copy = (schema: Schema): Schema => {
    if (typeof schema === "string" || schema.type === "ref") return schema;
    const known = ids.get(schema);
    if (known !== undefined) return { type: "ref", id: known };
    const id = ids.size + 1;
    ids.set(schema, id);
    switch (schema.type) {
      case "struct": {
        const fields = schema.fields.map((field) => {
          return { ...field, of: copy(field.of), ...(isAllOptional ? { optional: true as const } : {}) };
        });
        return { ...schema, id, fields };
      }
      case "union":
        return { ...schema, id, of: schema.of.map((one) => ({ ...one, of: copy(one.of) })) };
      case "tuple":
        return { ...schema, id, of: schema.of.map(copy) };
      case "map":
        return { ...schema, id, key: copy(schema.key), of: copy(schema.of) };
      case "enumeration":
      case "typedArray":
        return { ...schema, id };
      default:
        return { ...schema, id, of: copy(schema.of) };
    }
  };
  return copy(root);
}
