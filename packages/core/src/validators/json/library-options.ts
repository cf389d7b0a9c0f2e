import { leafJsonSchemas, temporalTypeOf, zodClassOf, zodDefinitionOf, zodVersionOf } from "@pipit/codec/internal";
import type { JsonSchema } from "@pipit/codec";
import { ignoreRejections, ignoringRejectedDefaults } from "../own-defaults.ts";

/** The plain JSON of the types that JSON Schema lacks, by their name in lower case (docs/json.md). */
export const plainForms: ReadonlyMap<unknown, JsonSchema> = new Map<unknown, JsonSchema>([
  ["date", { type: "string", format: "date-time" }],
  ["bigint", { type: "string", pattern: "^-?[0-9]+$", examples: ["0"] }],
  ["set", { type: "array", items: {} }],
  ["map", { type: "array", items: { type: "array", items: {}, minItems: 2, maxItems: 2 } }],
  ["uint8array", { type: "string", format: "byte" }],
]);

/** The JSON Schema of a Temporal class's text. Undefined for anything else. */
function temporalForm(instanceClass: unknown): JsonSchema | undefined {
  const type = temporalTypeOf(instanceClass);
  return type && leafJsonSchemas[type];
}

/** The part of Standard JSON Schema (https://standardschema.dev/json-schema) that is used here. */
interface JsonSchemaSource {
  readonly "~standard": { readonly vendor: string; readonly jsonSchema?: { input(options: object): JsonSchema } };
}

/** What Zod passes to its `override` hook for each schema. */
export interface ZodContext {
  readonly zodSchema: object;
  readonly jsonSchema: JsonSchema;
}

/** What ArkType reports of a type that JSON Schema lacks. */
export interface ArkTypeContext {
  readonly code: string;
  readonly base: JsonSchema;
  readonly domain?: string;
  readonly proto?: { readonly name: string };
  /** The value of a literal. */
  readonly unit?: unknown;
}

/** What `@valibot/to-json-schema` passes to its hook for each schema. */
export interface ValibotContext {
  readonly valibotSchema: {
    readonly type: string;
    readonly literal?: unknown;
    readonly class?: unknown;
    readonly default?: unknown;
  };
  readonly jsonSchema: JsonSchema;
}

/** The options with which validators describe those types in Standard JSON Schema. Each ignores those of the others. */
export const libraryOptions: object = {
  // https://zod.dev/json-schema#override
  unrepresentable: "any",
  override({ zodSchema, jsonSchema }: ZodContext): void {
    Object.assign(jsonSchema, plainForms.get(zodDefinitionOf(zodSchema).type), temporalForm(zodClassOf(zodSchema)));
  },
  // https://arktype.io/docs/configuration#tojsonschema
  fallback: (context: ArkTypeContext): JsonSchema => ({
    ...context.base,
    ...(temporalForm(context.proto) ?? plainForms.get(arkTypeName(context))),
  }),
  // By default, Valibot throws at an action that JSON Schema lacks, such as `trim` or `check`.
  errorMode: "ignore",
  overrideSchema({ valibotSchema, jsonSchema }: ValibotContext): JsonSchema {
    const { default: value } = jsonSchema;
    ignoreRejections(value);
    const plainDefault = typeof value === "bigint" && { default: String(value) };
    return {
      ...jsonSchema,
      ...plainForms.get(valibotSchema.type),
      ...temporalForm(valibotSchema.class),
      ...plainDefault,
    };
  },
};

/** The name of an ArkType type, as in {@link plainForms}. */
export function arkTypeName({ code, domain, proto }: ArkTypeContext): string {
  return domain ?? proto?.name.toLowerCase() ?? code;
}

/** The part of the module `zod/mini` or `zod` that {@link registerZod} uses. */
export interface ZodModule {
  readonly core: { readonly version: { readonly major: number; readonly minor: number } };
  /** Zod's converter to JSON Schema. */
  readonly toJSONSchema: (schema: never, options: never) => unknown;
}

/** The modules that {@link registerZod} has received, by the minor version of Zod 4. */
const zodModules = /* @__PURE__ */ new Map<number | undefined, ZodModule>();

/**
 * Lets `toOpenApi` and server reflection describe schemas of `zod/mini`, which have no converter to JSON Schema of their
 * own. Call it when the server starts, and not in the contract, or every page bundles the converter. Validation does not
 * need it, nor does a `pipit` command that loads the contract's file.
 *
 * @param z the module from `import * as z from "zod/mini"`. It describes the schemas of its own minor version
 * @throws TypeError for anything but the module of Zod 4.2 or a later 4.x
 */
export function registerZod(z: ZodModule): void {
  const version = (z as Partial<ZodModule> | undefined)?.core?.version;
  if (version?.major !== 4 || version.minor < 2 || typeof z.toJSONSchema !== "function")
    throw new TypeError('registerZod takes the module of Zod 4.2 or a later 4.x: import * as z from "zod/mini"');
  zodModules.set(version.minor, z);
}

/**
 * Describes the input of a validator, with options for its library. Undefined if it has no Standard JSON Schema, and
 * {@link registerZod} has not received its Zod.
 */
export function inputJsonSchema(validator: unknown, options: object): JsonSchema | undefined {
  const target = "draft-2020-12";
  const standard = (validator as JsonSchemaSource | undefined)?.["~standard"];
  const describeItself = () => standard?.jsonSchema?.input({ target, libraryOptions: options });
  if (standard?.vendor !== "zod") return describeItself();
  // The module also describes classic schemas, whose own converter throws at a field from `zod/mini`.
  const z = zodModules.get(zodVersionOf(validator)?.minor);
  if (z === undefined) return ignoringRejectedDefaults(validator, describeItself);
  const convert = z.toJSONSchema as (schema: unknown, options: object) => JsonSchema;
  return ignoringRejectedDefaults(validator, () => convert(validator, { ...options, target, io: "input" }));
}

/** The key in `$defs` that a `$ref` points to (RFC 6901). */
export function definitionName(pointer: string): string {
  return (pointer.split("/").at(-1) as string).replaceAll("~1", "/").replaceAll("~0", "~");
}
