/* Describes the files of a reply, which a plain JSON client gets as objects (docs/spec/http-extensions.md, "Files"). */
import type { JsonSchema } from "@pipit/codec";
import { zodClassOf } from "@pipit/codec/internal";
import {
  type ArkTypeContext,
  arkTypeName,
  libraryOptions,
  type ValibotContext,
  type ZodContext,
} from "@pipit/core/internal";

interface Hooks {
  override(context: ZodContext): void;
  fallback(context: ArkTypeContext): JsonSchema;
  overrideSchema(context: ValibotContext): JsonSchema;
}

const fileSchema: JsonSchema = {
  type: "object",
  properties: { name: { type: "string" }, type: { type: "string" }, content: { type: "string", format: "byte" } },
  required: ["name", "type", "content"],
};

/** What Zod writes for a file and its checks, which describes the content alone. */
const contentKeywords = ["format", "contentEncoding", "contentMediaType", "minLength", "maxLength", "anyOf"];

const hooks = libraryOptions as Hooks;

/** Like `libraryOptions`, for the validator of a reply. */
export const replyOptions: Hooks & { readonly fileSchema: JsonSchema } = {
  ...hooks,
  // For the types that the command line gets by reflection.
  fileSchema,
  override(context) {
    hooks.override(context);
    const { zodSchema, jsonSchema } = context;
    if (!isFileType(zodSchema._zod.def.type) && !isFileClass(zodClassOf(zodSchema))) return;
    for (const keyword of contentKeywords) Reflect.deleteProperty(jsonSchema, keyword);
    Object.assign(jsonSchema, fileSchema);
  },
  fallback: (context) => (isFileType(arkTypeName(context)) ? fileSchema : hooks.fallback(context)),
  overrideSchema(context) {
    const { valibotSchema } = context;
    const isFile = isFileType(valibotSchema.type) || isFileClass(valibotSchema.class);
    return isFile ? { ...context.jsonSchema, ...fileSchema } : hooks.overrideSchema(context);
  },
};

/** Whether a validator's name for a type, in lower case, is that of a file. */
export function isFileType(name: string): boolean {
  return name === "file" || name === "blob";
}

function isFileClass(instanceClass: unknown): boolean {
  return instanceClass === File || instanceClass === Blob;
}
