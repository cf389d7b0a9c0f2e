import type { LeafType, Schema } from "@pipit/codec";
import { childrenOf, forEachTemporal } from "@pipit/codec/internal";
import { sampleOfTemporal } from "../messages/shape-template.ts";
import { keyOf } from "./key-source.ts";

/** The source of each primitive type's emptiest value. Other numeric types use 0. */
const emptyLeaves: Readonly<Partial<Record<LeafType, string>>> = {
  bool: "false",
  string: '""',
  bytes: "new Uint8Array()",
  u64: "0n",
  i64: "0n",
  int64String: '"0"',
  date: "new Date(0)",
  uuid: '"00000000-0000-0000-0000-000000000000"',
  any: "null",
  ...forEachTemporal((type) => `${type}.from(${JSON.stringify(sampleOfTemporal(type))})`),
};

/** Most parts of a value to visit. A server's schema can double in size at each level. */
const maxParts = 1000;

/**
 * Returns the TypeScript source of a type's emptiest value. Undefined if every value is endless, or too large.
 *
 * @param typesById resolves the references in `root`
 */
export function emptyValueSource(root: Schema, typesById: ReadonlyMap<unknown, Schema>): string | undefined {
  const open = new Set<Schema>();
  let parts = 0;
  return sourceOf(root);

  function sourceOf(schema: Schema): string | undefined {
    if (++parts > maxParts || open.has(schema)) return undefined;
    if (typeof schema === "string") return emptyLeaves[schema] ?? "0";
    open.add(schema);
    const source = compositeOf(schema);
    open.delete(schema);
    return source;
  }

  function compositeOf(schema: Exclude<Schema, string>): string | undefined {
    switch (schema.type) {
      case "ref":
        return sourceOf(typesById.get(schema.id) ?? "any");
      case "nullable":
        return "null";
      case "array":
        return "[]";
      case "record":
        return "{}";
      case "set":
        return "new Set()";
      case "map":
        return "new Map()";
      case "typedArray":
        return `new ${schema.of}()`;
      case "enumeration":
        return schema.of[0] === undefined ? "0" : JSON.stringify(schema.of[0]);
      case "tuple": {
        const items = childrenOf(schema).map(sourceOf);
        return items.includes(undefined) ? undefined : `[${items.join(", ")}]`;
      }
      case "union":
        for (const { tag, of } of schema.of) {
          const value = sourceOf(of);
          if (value !== undefined) return `{ type: ${JSON.stringify(tag)}, value: ${value} }`;
        }
        return undefined;
      case "struct": {
        const fields = schema.fields.filter(({ optional, implicit }) => optional !== true || implicit);
        const values = fields.map(({ of }) => sourceOf(of));
        if (values.includes(undefined)) return undefined;
        const members = fields.map(({ name }, i) => `${keyOf(name)}: ${values[i]}`);
        return members.length === 0 ? "{}" : `{ ${members.join(", ")} }`;
      }
    }
  }
}
