/* What the command line needs of a validator to derive an IDL file from it. */
// Tested in packages/cli/test/idl/proto.
import { partOf, temporalTypeOf, zodDefinitionOf, zodOriginalOf, zodVersionOf } from "@pipit/codec/internal";
import { extendedSchemaOf, type ReadDefault, type ValidatorSchema } from "./extended-schema.ts";
import { registerZod, type ZodModule } from "./library-options.ts";
import { isFileClass } from "./plain-schema.ts";

/** A validator's JSON Schema, with the keywords that decide the type and the presence of a field. */
export interface IdlSchema extends ValidatorSchema {
  /** The name under which the module exports the part, or its `id`. */
  "x-name"?: string;
  /** Set for `z.any()` and `z.unknown()`. */
  "x-any"?: true;
  /** Set for a coercion or `catch`, which accepts more types than it declares. */
  "x-converts"?: true;
  "x-coerces"?: true;
  "x-catches"?: true;
  "x-preprocessed"?: true;
  "x-transforms"?: true;
  /** Whether the default is a transform's result, and not its input. */
  "x-skips-transform"?: true;
}

/**
 * Returns a validator's JSON Schema with the keywords of {@link IdlSchema}, or undefined if it has none.
 *
 * @param names the export names of the module's validators
 * @throws what the validator throws for a schema that it cannot describe
 */
export function idlSchemaOf(
  source: unknown,
  readDefault: ReadDefault,
  names?: ReadonlyMap<unknown, string>,
): IdlSchema | undefined {
  return extendedSchemaOf(source, readDefault, (zod, schema: IdlSchema) => {
    const def = zodDefinitionOf(zod);
    const { kind, instanceOf } = partOf(zod);
    const name = names?.get(zod) ?? names?.get(zodOriginalOf(zod));
    if (name !== undefined) schema["x-name"] ??= name;
    if (def.type === "any" || def.type === "unknown") schema["x-any"] = true;
    if (def.coerce === true || def.type === "catch") schema["x-converts"] = true;
    if (def.coerce === true) schema["x-coerces"] = true;
    if (def.type === "catch") schema["x-catches"] = true;
    if (kind === "preprocess") schema["x-preprocessed"] = true;
    if (def.type === "pipe") schema["x-transforms"] = true;
    if (def.type === "default" && schema["x-transforms"]) schema["x-skips-transform"] = true;
    if (["custom", "symbol", "function"].includes(def.type))
      schema.type = typeOfClass(instanceOf) ?? temporalTypeOf(instanceOf) ?? def.type;
  });
}

/** The types of the classes that `z.instanceof` may name. */
function typeOfClass(instanceClass: unknown): string | undefined {
  if (instanceClass === Uint8Array) return "bytes";
  return isFileClass(instanceClass) ? "file" : undefined;
}

/** Whether each part of a validator that accepts any value has `x-any`. Otherwise a part without a type does. */
export function marksAnyValue(validator: unknown): boolean {
  return zodVersionOf(validator) !== undefined;
}

/** Registers the converter of the Zod that `load` finds, for schemas of `zod/mini`. */
export function registerConverters(load: (specifier: string) => unknown): void {
  registerZod(load("zod/mini") as ZodModule);
}
