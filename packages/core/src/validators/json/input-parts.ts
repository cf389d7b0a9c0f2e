// Tested in packages/http/test/plain-requests.test.ts and packages/cli/peers/validators/plain-requests.test.ts.
import type { StandardSchemaV1 } from "@pipit/codec";
import { type Part, partOf, rootOf, zodChecksOf, zodDefinitionOf } from "@pipit/codec/internal";
import { inputJsonSchema, libraryOptions, type ValibotContext } from "./library-options.ts";

/** Describes a schema inside one validator. Without an argument, describes the outermost. */
export type ReadPart = (schema?: unknown) => Part;

/** How many results of lazy schemas are kept. Their functions may make new schemas without end. */
const maxLazyContents = 4000;

/**
 * Returns a function that reads the parts of a message's validator. A lazy part keeps its content, so a recursive
 * validator has a finite number of schemas. Undefined for a codec, and for a validator that reveals no parts.
 */
export function inputPartsOf(source: unknown): ReadPart | undefined {
  const root = outermostOf(source);
  if (root === undefined) return undefined;
  const contents = new Map<unknown, readonly unknown[]>();
  return (schema = root) => {
    const part = partOf(schema as object, root);
    const { getter } = part.definition;
    if (getter === undefined) return part;
    function inner(): readonly unknown[] {
      const content = contents.get(getter) ?? part.inner();
      if (contents.size < maxLazyContents) contents.set(getter, content);
      return content;
    }
    return { ...part, inner };
  };
}

function outermostOf(source: unknown): object | undefined {
  const validator = Object(source) as StandardSchemaV1;
  if (!("~standard" in validator) || "~def" in validator) return undefined;
  try {
    const isWrapped = validator["~standard"].vendor === "valibot" && partOf(validator).library !== "valibot";
    return isWrapped ? unwrapValibot(validator) : rootOf(validator);
  } catch {
    // A validator that cannot describe itself can still validate.
    return undefined;
  }
}

/** `toStandardJsonSchema` hides the schema that it wraps, but its conversion visits that schema last. */
function unwrapValibot(wrapper: unknown): object | undefined {
  let last: object | undefined;
  function overrideSchema(context: ValibotContext): unknown {
    last = context.valibotSchema;
    return (libraryOptions as { overrideSchema: typeof overrideSchema }).overrideSchema(context);
  }
  // A schema that is among the global definitions would be visited with them, and not last.
  inputJsonSchema(wrapper, { ...libraryOptions, definitions: {}, overrideSchema });
  return last;
}

/** The format of a string, as JSON Schema names it. Undefined if it has none, or only a pattern. */
export function stringFormatOf({ schema, definition }: Part): unknown {
  const checks = zodChecksOf(zodDefinitionOf(schema));
  const format = definition["format"] ?? checks.map((check) => check.format).findLast(Boolean);
  return format === "datetime" ? "date-time" : format === "regex" ? undefined : format;
}
