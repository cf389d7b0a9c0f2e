import { type Definition, definitionOf, zodChildrenOf, zodClassOf } from "./definitions.ts";
import type { MaybeZodSchema } from "./zod-internals.ts";

/** Zod's kinds of schemas and checks that never wait for a promise, unless one of their parts does. */
export const syncKinds: ReadonlySet<unknown> = /* @__PURE__ */ new Set(
  `string number bigint boolean date null undefined any unknown never literal enum object array tuple record map
  set union optional nullable nonoptional default readonly overwrite less_than greater_than multiple_of
  number_format bigint_format string_format min_length max_length length_equals min_size max_size size_equals
  discriminatedunion nativeenum branded`.split(/\s+/),
);

/** The other kinds that never wait. The tests of what a schema does to a value know only {@link syncKinds}. */
const otherSyncKinds: ReadonlySet<unknown> = /* @__PURE__ */ new Set(
  "lazy intersection pipe pipeline catch prefault template_literal file mime_type void nan describe meta".split(" "),
);

/** Ends the search in an endless schema, before Zod's own recursion over the expanded levels overflows the stack. */
const maxParts = 1000;

/** Whether a Zod schema certainly validates synchronously: it has no refinement, transform or unknown part. */
export function isSyncZod(schema: object): boolean {
  return everyDefinition(schema, (def, part) => {
    // The function of `z.instanceof` is Zod's own.
    if (zodClassOf(part) !== undefined) return true;
    // Zod 3 has names such as `ZodString`.
    const kind = def.typeName?.replace("Zod", "").toLowerCase() ?? def["check"] ?? def["type"];
    // A `z.codec` is a pipe with a function.
    return syncKinds.has(kind) || (otherSyncKinds.has(kind) && !("transform" in def));
  });
}

/** Whether a Zod 4 schema certainly has no function that replaces a value. It may have refinements and defaults. */
export function lacksTransforms(schema: object): boolean {
  return everyDefinition(schema, (def) => {
    const kind = def["check"] ?? def["type"];
    // `refine` has a predicate. The functions of `check` and `superRefine` can replace the value.
    return kind === "custom" ? typeof def["fn"] === "function" : syncKinds.has(kind) && kind !== "overwrite";
  });
}

/**
 * Whether all parts of a Zod schema pass `test`. False if they cannot all be visited.
 *
 * @param isExempt whether a part passes as a whole, with everything inside it
 */
export function everyDefinition(
  schema: object,
  test: (def: Definition, part: object) => boolean,
  isExempt?: (part: object) => boolean,
): boolean {
  const parts = new Set([schema]);
  try {
    for (const part of parts) {
      if (isExempt?.(part) === true) continue;
      const def = isZodPart(part) ? definitionOf(part) : {};
      if (parts.size > maxParts || !test(def, part)) return false;
      const lazy = def.typeName === "ZodLazy" ? def.getter?.() : (part as MaybeZodSchema)._zod?.innerType;
      for (const inner of [...zodChildrenOf(def), lazy]) if (isZodPart(inner)) parts.add(inner);
    }
    return true;
  } catch {
    // A getter in a shape has thrown. Zod calls it only for a value that has this field.
    return false;
  }
}

function isZodPart(value: unknown): value is object {
  const schema = value as MaybeZodSchema | undefined;
  return (schema?._zod?.def ?? schema?._def) !== undefined;
}
