/* The JSON Schema of a validator's messages as plain JSON (docs/json.md), for OpenAPI. */
// Tested in packages/http/src/openapi and packages/cli/peers/validators/descriptions.test.ts.
import type { JsonSchema } from "@pipit/codec";
import { mayComputeDefault, zodClassOf, zodDefinitionOf, zodVersionOf } from "@pipit/codec/internal";
import { ignoreRejections } from "../own-defaults.ts";
import {
  type ArkTypeContext,
  arkTypeName,
  inputJsonSchema,
  libraryOptions,
  type ValibotContext,
  type ZodContext,
} from "./library-options.ts";

interface Hooks {
  override(context: ZodContext): void;
  fallback(context: ArkTypeContext): JsonSchema;
  overrideSchema(context: ValibotContext): JsonSchema;
}

/** What Zod writes for a file and its checks, which describes the content alone. */
const contentKeywords = ["format", "contentEncoding", "contentMediaType", "minLength", "maxLength", "anyOf"];

/**
 * Describes the input of a validator. Undefined if it cannot describe itself.
 *
 * The computed defaults of Zod and Valibot are omitted. Each library would show one result of the function, which may be
 * a secret, or one random id that generated clients would send with every call.
 *
 * @param fileSchema describes each file, in place of what the validator's library would write
 */
export function plainSchemaOf(validator: unknown, fileSchema?: JsonSchema): JsonSchema | undefined {
  const hooks = libraryOptions as Hooks;
  return inputJsonSchema(validator, {
    ...hooks,
    // For the types that the command line gets by reflection.
    fileSchema,
    override(context: ZodContext): void {
      hooks.override(context);
      const { zodSchema, jsonSchema } = context;
      if (mayComputeDefault(zodSchema)) Reflect.deleteProperty(jsonSchema, "default");
      if (!fileSchema || !(isFileType(zodDefinitionOf(zodSchema).type) || isFileClass(zodClassOf(zodSchema)))) return;
      for (const keyword of contentKeywords) Reflect.deleteProperty(jsonSchema, keyword);
      Object.assign(jsonSchema, fileSchema);
    },
    fallback: (context: ArkTypeContext): JsonSchema =>
      fileSchema && isFileType(arkTypeName(context)) ? fileSchema : hooks.fallback(context),
    overrideSchema(context: ValibotContext): JsonSchema {
      if (typeof context.valibotSchema.default === "function") {
        ignoreRejections(context.jsonSchema["default"]);
        Reflect.deleteProperty(context.jsonSchema, "default");
      }
      const isFile = isFileType(context.valibotSchema.type) || isFileClass(context.valibotSchema.class);
      return fileSchema && isFile ? { ...context.jsonSchema, ...fileSchema } : hooks.overrideSchema(context);
    },
  });
}

/** Whether a validator could describe itself after a call of `registerZod`, and cannot now. */
export function lacksConverter(validator: unknown): boolean {
  return zodVersionOf(validator) !== undefined && plainSchemaOf(validator) === undefined;
}

/** Whether a validator's name for a type, in lower case, is that of a file. */
export function isFileType(name: string): boolean {
  return name === "file" || name === "blob";
}

/** Whether the instances of a class are sent as files. */
export function isFileClass(instanceClass: unknown): boolean {
  return instanceClass === File || instanceClass === Blob;
}
