import type { Schema } from "@pipit/codec";

/** A codec's schema; undefined for a Standard Schema, or if the messages are not checked. */
export function schemaOf(source: unknown): Schema | undefined {
  return (source as { readonly schema?: Schema } | undefined)?.schema;
}
