// The facts that only Zod 4 reveals of a schema, for its descriptions. Tested in packages/cli/test/validators.
import { definitionOf } from "./definitions.ts";
import type { MaybeZodSchema, ZodDefinition, ZodInternals } from "./zod-internals.ts";

function internalsOf(schema: unknown): ZodInternals | undefined {
  return (Object(schema) as MaybeZodSchema)._zod;
}

/** The release that made a schema of Zod 4. Undefined for any other value. */
export function zodVersionOf(schema: unknown): ZodInternals["version"] {
  return internalsOf(schema)?.version;
}

/** {@link definitionOf}, for a schema or check that is known to be of Zod 4. */
export function zodDefinitionOf(schema: object): ZodDefinition {
  return definitionOf(schema) as ZodDefinition;
}

/** The definitions of a schema's checks. A format such as `z.email()` is its own first check. */
export function zodChecksOf(def: ZodDefinition): ZodDefinition[] {
  return [def, ...(def.checks ?? []).map(zodDefinitionOf)].filter(({ check }) => check !== undefined);
}

/** The schema of which another is a copy, as `.describe()` makes. */
export function zodOriginalOf(schema: object): object | undefined {
  return internalsOf(schema)?.parent;
}

/** The content of a wrapper, or the one result of a lazy schema's function that Zod keeps. */
export function zodContentOf(schema: object): object | undefined {
  return internalsOf(schema)?.innerType ?? zodDefinitionOf(schema).innerType;
}

/** All values that a schema accepts, if it can list them. Unlike a part's literals, these include a union's. */
export function zodValuesOf(schema: object): ReadonlySet<unknown> | undefined {
  return internalsOf(schema)?.values;
}

/** Whether a schema allows an absent key, but not `undefined`. */
export function isExactOptional(schema: object): boolean {
  return internalsOf(schema)?.traits?.has("$ZodExactOptional") === true;
}

/**
 * Whether a function may compute a schema's default, or the fallback of its `.catch()`. Zod marks a constant fallback,
 * and since 4.7 a computed default. In an earlier release, every default may be computed.
 */
export function mayComputeDefault(schema: object): boolean {
  const def = zodDefinitionOf(schema);
  if (def.type === "catch") return !("~constantCatch" in Object(def["catchValue"]));
  const property = Object.getOwnPropertyDescriptor(def, "defaultValue");
  if (property === undefined) return false;
  const { get = {} } = property;
  return "~defaultFn" in get || (zodVersionOf(schema)?.minor ?? 0) < 7;
}
