import { classNameOf } from "../bytes/codec-error.ts";
import { defineOwn, getOwn } from "./own-properties.ts";
import { type Schema, type TypeGraph, typeGraphOf } from "./schema.ts";
import { isInstance } from "./values.ts";

/**
 * Returns a function that copies a value with only the fields that `codec` declares, at every depth. Invalid parts are
 * left as they are, for the encoder to report. Without a codec, the function returns its argument.
 */
export function declaredFields(codec: unknown): (value: unknown) => unknown {
  let graph: TypeGraph | undefined;
  return (value) => {
    graph ??= typeGraphOf(codec);
    return graph === undefined ? value : copy(graph.schema, value, []);
  };
}

function copy(schema: Schema, value: unknown, ancestors: readonly unknown[]): unknown {
  if (typeof schema === "string" || typeof value !== "object" || value === null) return value;
  if (schema.type === "nullable") return copy(schema.of, value, ancestors);
  // A back reference that is declared with the same type would never end.
  if (ancestors.some((one, i) => one === value && ancestors[i + 1] === schema)) return value;
  const path = [...ancestors, value, schema];
  const part = (of: Schema | undefined, item: unknown): unknown => (of === undefined ? item : copy(of, item, path));
  const object = value as Record<string, unknown>;
  const kind = classNameOf(value);
  if (schema.type === "struct") {
    const result = {};
    for (const { name, of } of schema.fields) {
      const field = name in Object.prototype ? getOwn(object, name) : object[name];
      if (field !== undefined) defineOwn(result, name, part(of, field));
    }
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
