// Tested in packages/reply-stores/src/database/stored-schemas.test.ts.
import type { Schema } from "@pipit/codec";

/**
 * Whether a field, a case or an enumeration value that occurs in `value` has moved, or has lost its position to another.
 * Reading the value's bytes with the reader's schema would then confuse the two. Both schemas are type graphs.
 */
export function hasMovedNames(value: unknown, writer: Schema, reader: Schema | undefined): boolean {
  if (typeof writer === "string" || reader === undefined || typeof reader === "string") return false;
  if (writer.type === "nullable") return value !== null && hasMovedNames(value, writer.of, reader);
  if (reader.type === "nullable") return hasMovedNames(value, writer, reader.of);
  if (writer.type === "enumeration")
    return reader.type === "enumeration" && hasMoved(writer.of.indexOf(value as string), writer.of, reader.of);
  const written = childSchemasOf(writer);
  const read = childSchemasOf(reader);
  return valuesOf(value, writer).some(
    ([at, part]) =>
      hasMoved(at, written.names, read.names) || hasMovedNames(part, written.of[at] as Schema, read.of[at]),
  );
}

function hasMoved(at: number, written: readonly string[], read: readonly string[]): boolean {
  const [before, now] = [written[at], read[at]];
  if (before === now || before === undefined) return false;
  return read.includes(before) || (now !== undefined && written.includes(now));
}

/** The schemas within a schema, in their order, and their names if they have any. */
function childSchemasOf(schema: Exclude<Schema, string>): { readonly names: string[]; readonly of: readonly Schema[] } {
  switch (schema.type) {
    case "struct":
      return { names: schema.fields.map(({ name }) => name), of: schema.fields.map(({ of }) => of) };
    case "union":
      return { names: schema.of.map(({ tag }) => tag), of: schema.of.map(({ of }) => of) };
    case "tuple":
      return { names: [], of: schema.of };
    case "map":
      return { names: [], of: [schema.key, schema.of] };
    case "record":
      return { names: [], of: ["string", schema.of] };
    case "array":
    case "set":
    case "nullable":
      return { names: [], of: [schema.of] };
    case "enumeration":
    case "typedArray":
    case "ref":
      return { names: [], of: [] };
  }
}

/** The values within a value, each with the position of its schema in {@link childSchemasOf}. */
function valuesOf(value: unknown, schema: Exclude<Schema, string>): (readonly [at: number, value: unknown])[] {
  switch (schema.type) {
    case "struct": {
      const fields = new Map<string, unknown>(Object.entries(value as object));
      return schema.fields.flatMap(({ name }, at) => (fields.has(name) ? [[at, fields.get(name)] as const] : []));
    }
    case "union": {
      const chosen = value as { readonly type: string; readonly value: unknown };
      return [[schema.of.findIndex(({ tag }) => tag === chosen.type), chosen.value]];
    }
    case "tuple":
      return [...(value as unknown[]).entries()];
    case "map":
      return [...(value as Map<unknown, unknown>)].flatMap((entry) => [...entry.entries()]);
    case "record":
      return Object.values(value as object).map((item) => [1, item]);
    case "array":
    case "set":
      return Array.from(value as Iterable<unknown>, (item) => [0, item]);
    case "nullable":
    case "enumeration":
    case "typedArray":
    case "ref":
      return [];
  }
}
