/*
 * Standard Schema cannot describe a schema. Zod, Valibot and JSON Schema expose their parts as properties, and this
 * file knows the names. Other validators appear to have no parts, so no result may depend on finding them.
 */

/** The properties that hold an object's fields, a collection's items, and other schemas of the same value. */
const names = {
  fields: ["shape", "entries", "properties"],
  items: ["element", "item", "items", "valueType", "valueSchema", "value", "additionalProperties"],
  inner: ["innerType", "in", "unwrap", "removeDefault", "wrapped", "options", "anyOf", "left", "right"],
} as const;

/** A part of a validator, to be read by key. */
export type Members = Readonly<Record<string, unknown>>;

/** Returns the parts of one kind that a part of a validator has, as properties or as the results of methods. */
export function partsOf(part: unknown, kind: keyof typeof names): unknown[] {
  if (typeof part !== "object" || part === null) return [];
  const found = names[kind].map((name): unknown => {
    try {
      const member = ((part as Members)["def"] as Members | undefined)?.[name] ?? (part as Members)[name];
      return typeof member === "function" ? member.call(part) : member;
    } catch {
      // Zod's `value` throws for a literal with several values.
      return undefined;
    }
  });
  return [...new Set(found.flat())].filter((member) => typeof member === "object" && member !== null);
}
