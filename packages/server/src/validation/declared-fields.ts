import {
  classNameOf,
  defineOwn,
  getOwn,
  isInstance,
  type TypeGraph,
  typeGraphOf,
  unknownKey,
} from "@pipit/codec/internal";
import { type MisspeltField, misspeltFieldFinder } from "./misspelt-fields.ts";
import type { FieldSchema, Schema } from "@pipit/codec";

/**
 * Returns a function that copies a value with only the fields that `codec` declares, at every depth. Invalid parts are
 * left as they are, for the encoder to report. Without a codec, the function returns its argument.
 *
 * @param onMisspelt called with the properties of an object that hold the data of its absent fields
 */
export function declaredFields(
  codec: unknown,
  onMisspelt?: (found: readonly MisspeltField[]) => void,
): (value: unknown) => unknown {
  let graph: TypeGraph | undefined;
  const finders = new Map<readonly FieldSchema[], ReturnType<typeof misspeltFieldFinder>>();
  const onAbsent: OnAbsent = (fields, object, absent) => {
    let find = finders.get(fields);
    if (find === undefined) finders.set(fields, (find = misspeltFieldFinder(fields)));
    const found = find(object, absent);
    if (found.length > 0) onMisspelt?.(found);
  };
  return (value) => {
    graph ??= typeGraphOf(codec);
    return graph === undefined ? value : copy(graph.schema, value, [], onAbsent);
  };
}

/** Called for each object that lacks some of its struct's fields, with their names. */
type OnAbsent = (fields: readonly FieldSchema[], object: Record<string, unknown>, absent: readonly string[]) => void;

function copy(schema: Schema, value: unknown, ancestors: readonly unknown[], onAbsent: OnAbsent): unknown {
  if (typeof schema === "string" || typeof value !== "object" || value === null) return value;
  if (schema.type === "nullable") return copy(schema.of, value, ancestors, onAbsent);
  // A back reference that is declared with the same type would never end.
  if (ancestors.some((one, i) => one === value && ancestors[i + 1] === schema)) return value;
  const path = [...ancestors, value, schema];
  const part = (of: Schema | undefined, item: unknown): unknown =>
    of === undefined ? item : copy(of, item, path, onAbsent);
  const object = value as Record<string, unknown>;
  const kind = classNameOf(value);
  if (schema.type === "struct") {
    const result = {};
    const absent: string[] = [];
    for (const { name, of } of schema.fields) {
      const field = name in Object.prototype ? getOwn(object, name) : object[name];
      if (field !== undefined) defineOwn(result, name, part(of, field));
      else if (name !== unknownKey) absent.push(name);
    }
    if (absent.length > 0) onAbsent(schema.fields, object, absent);
    // A date or a promise must not pass as an empty message.
    return kind === "Object" || Object.keys(result).length > 0 ? result : value;
  }
  if (schema.type === "union") {
    const { type } = object;
    return { type, value: part(schema.of.find(({ tag }) => tag === type)?.of, object["value"]) };
  }
  if (schema.type === "record" && kind === "Object") {
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, part(schema.of, item)]));
  }
  if (schema.type === "map" && isInstance(value, Map)) {
    return new Map(Array.from(value, ([key, item]) => [part(schema.key, key), part(schema.of, item)]));
  }
  if (schema.type === "set" && isInstance(value, Set))
    return new Set(Array.from(value, (item) => part(schema.of, item)));
  if (schema.type === "array" && Array.isArray(value)) return Array.from(value, (item) => part(schema.of, item));
  return schema.type === "tuple" && Array.isArray(value) ? value.map((item, i) => part(schema.of[i], item)) : value;
}
