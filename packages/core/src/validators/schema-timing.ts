import type { StandardSchemaV1 } from "@pipit/codec";
import { isSyncZod, lacksAsyncFunctions } from "@pipit/codec/internal";

/** Whether a schema returns its result or a promise. `unknown` if that depends on what a user's function returns. */
export type Timing = "sync" | "async" | "unknown";

/** Reads a schema's timing from its definition, without running it. */
export function timingOf(schema: StandardSchemaV1): Timing {
  switch (schema["~standard"].vendor) {
    case "arktype":
      return "sync";
    case "valibot":
      return (schema as { readonly async?: boolean }).async === false ? "sync" : "async";
    case "zod":
      if (isSyncZod(schema)) return "sync";
      return lacksAsyncFunctions(schema) ? "unknown" : "async";
    default:
      return "unknown";
  }
}
