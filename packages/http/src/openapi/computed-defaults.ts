import type { ZodContext } from "@pipit/core/internal";

/**
 * Adds a hook to a validator's options that omits Zod's computed defaults. Zod would show one result of the function,
 * such as one random id, and generated clients would send that with every call.
 */
export function withoutComputedDefaults(options: object): object {
  return {
    ...options,
    override(context: ZodContext): void {
      (options as { override(context: ZodContext): void }).override(context);
      // Since 4.7, Zod marks the getter of a computed default.
      const { get = {} } = Object.getOwnPropertyDescriptor(context.zodSchema._zod.def, "defaultValue") ?? {};
      if ("~defaultFn" in get) Reflect.deleteProperty(context.jsonSchema, "default");
    },
  };
}
