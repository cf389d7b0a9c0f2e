// The facts about a `Part` that only some of its readers need. Tested in packages/codec/test/parts.test.ts.
import { type Members, resultOf } from "./definitions.ts";
import { type Part, partOf } from "./part.ts";
import type { MaybeZodSchema } from "./zod-internals.ts";

/** Whether a part converts any value to its type first, as `z.coerce.date()` does. */
export function coerces({ definition }: Part): boolean {
  return definition["coerce"] === true;
}

/** The key that selects the member of a discriminated union. Undefined for other parts. */
export function discriminatorOf({ kind, key, definition }: Part): string | undefined {
  return kind === "union" ? ((definition["discriminator"] ?? key) as string | undefined) : undefined;
}

/** Whether an object may lack the key of a part that accepts `undefined`. Zod 3 always allows that. */
export function hasOptionalKey({ library, schema }: Part): boolean {
  return library === "zod3" || (schema as MaybeZodSchema)._zod?.optin !== undefined;
}

/** Makes a value, and may call a function of the user for that. */
type MakeValue = () => unknown;

/**
 * For a part that may be absent: makes the input that has the same result as an absent value.
 *
 * @param ofContent the same function for the part's content
 */
export function defaultOf(part: Part, ofContent: MakeValue | undefined): MakeValue | undefined {
  const { library, kind, definition } = part;
  if (kind === "default" || kind === "prefault") {
    // Zod 4's default is an output. If it skips a transform, no input is known to have the same result.
    const isOutput = library === "zod4" && kind === "default" && contentOf(part).stages !== undefined;
    return isOutput ? undefined : () => resultOf(definition["defaultValue"]);
  }
  // Only Zod 4 applies a default that is inside of an optional schema.
  if (library === "zod4") return ofContent;
  return definition["default"] === undefined ? undefined : () => resultOf(definition["default"]);
}

/** The kinds that return a zero or empty value as it is, unless a pipe extends them. */
const plainKinds = ["array", "set", "map", "record", "string", "number", "bigint", "boolean"];

/**
 * Undefined unless a part replaces an invalid or absent value, as `.catch()` does. `make` returns the replacement, if that
 * is always the same and no transform precedes it.
 */
export function fallbackOf(part: Part): { readonly make: MakeValue | undefined } | undefined {
  const { catchValue, fallback = catchValue } = part.definition;
  if (fallback === undefined) return undefined;
  // A function that reads the error may return another value each time.
  const varies = typeof fallback === "function" && fallback.length > 0;
  const { kind, stages } = part.kind === "catch" ? contentOf(part) : part;
  return { make: !varies && plainKinds.includes(kind) && stages === undefined ? () => resultOf(fallback) : undefined };
}

function contentOf({ inner }: Part): Part {
  return partOf(inner()[0] as object);
}

/** The members of a definition that are a default or a fallback. Reading one may call a function of the user. */
export const defaultNames: readonly string[] = ["defaultValue", "catchValue", "default", "fallback"];

/**
 * The values of all members of a definition, with lists flattened. Among them are its checks, and the schemas of kinds that
 * Pipit does not know, but not an object's fields.
 */
export function memberValuesOf(definition: Members): unknown[] {
  return Object.keys(definition).flatMap((name) =>
    defaultNames.includes(name) || name === "~standard" ? [] : definition[name],
  );
}
