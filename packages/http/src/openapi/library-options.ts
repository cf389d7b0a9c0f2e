import type { JsonSchema } from "@pipit/codec";

/** The plain JSON of the types that JSON Schema lacks, by their name in lower case (docs/json.md). */
const plainForms: ReadonlyMap<unknown, JsonSchema> = new Map<unknown, JsonSchema>([
  ["date", { type: "string", format: "date-time" }],
  ["bigint", { type: "string", pattern: "^-?[0-9]+$", examples: ["0"] }],
  ["set", { type: "array", items: {} }],
  ["map", { type: "array", items: { type: "array", items: {}, minItems: 2, maxItems: 2 } }],
  ["uint8array", { type: "string", format: "byte" }],
]);

interface ZodContext {
  readonly zodSchema: { readonly def?: { readonly type: string } };
  readonly jsonSchema: JsonSchema;
}

interface ArkTypeContext {
  readonly code: string;
  readonly base: JsonSchema;
  readonly domain?: string;
  readonly proto?: { readonly name: string };
}

/** The options with which validators describe those types in Standard JSON Schema. Each ignores those of the others. */
export const libraryOptions: object = {
  // https://zod.dev/json-schema#override
  unrepresentable: "any",
  override({ zodSchema, jsonSchema }: ZodContext): void {
    Object.assign(jsonSchema, plainForms.get(zodSchema.def?.type));
  },
  // https://arktype.io/docs/configuration#tojsonschema
  fallback: ({ code, base, domain, proto }: ArkTypeContext): JsonSchema => ({
    ...base,
    ...plainForms.get(domain ?? proto?.name.toLowerCase() ?? code),
  }),
};
