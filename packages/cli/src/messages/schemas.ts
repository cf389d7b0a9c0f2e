import type { Schema } from "@pipit/codec";
import { childrenOf } from "@pipit/codec/internal";

/** A codec's schema; undefined for a Standard Schema, or if the messages are not checked. */
export function schemaOf(source: unknown): Schema | undefined {
  return (source as { readonly schema?: Schema } | undefined)?.schema;
}

/** Indexes the types within a schema by numeric id, to resolve the references that recursive types contain. */
export function schemasById(schema: Schema): ReadonlyMap<number, Schema> {
  const found = new Map<number, Schema>();
  const collect = (part: Schema): void => {
    if (typeof part === "string" || part.type === "ref") return;
    if (part.id !== undefined) found.set(part.id, part);
    for (const child of childrenOf(part)) collect(child);
  };
  collect(schema);
  return found;
}
