import type { JsonSchema } from "@pipit/codec";
import { definitionName } from "./library-options.ts";

// A reused schema is inlined, since the generated names of definitions would make an OpenAPI document hard to read.
// But models that embed each other then grow exponentially, so each library has a limit.

/** The number of inlined schemas and enum values above which Zod uses references. */
export const maxZodParts = 5000;
/** The number of inlined schemas and enum values above which Valibot, which can only inline, gives no shape. */
export const maxValibotParts = 20_000;
/** The inlined JSON length above which ArkType uses references. */
export const maxArkTypeChars = 100_000;

/** Estimates the JSON length of a shape with a copy of the definition at each `$ref` that is not recursive. */
export function inlinedLength({ $defs = {}, ...root }: { readonly $defs?: Readonly<Record<string, object>> }): number {
  const lengths = new Map<string, number>([["#", 0]]);

  function lengthOfDefinition(pointer: string): number {
    if (!lengths.has(pointer)) {
      // A recursive reference finds this entry.
      lengths.set(pointer, 0);
      lengths.set(pointer, lengthOf($defs[decodeURIComponent(definitionName(pointer))] ?? {}));
    }
    return lengths.get(pointer) as number;
  }

  function lengthOf(shape: object): number {
    let referencedLength = 0;
    const text = JSON.stringify(shape, (key, value: unknown) => {
      if (key === "$ref" && typeof value === "string") referencedLength += lengthOfDefinition(value);
      return value;
    });
    return text.length + referencedLength;
  }

  return lengthOf(root);
}

/** Returns a function that passes schemas through, and throws once they and their enum values exceed `maxParts`. */
export function partCounter(maxParts: number): (schema: JsonSchema) => JsonSchema {
  let parts = 0;
  return (schema) => {
    parts += 1 + ((schema["enum"] as readonly unknown[] | undefined)?.length ?? 0);
    if (parts > maxParts) throw new RangeError(`The schema has over ${maxParts} parts`);
    return schema;
  };
}
