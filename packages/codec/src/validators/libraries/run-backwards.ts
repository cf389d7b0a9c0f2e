// Tested in test/integration/validation/reply-transforms.test.ts.
import type { StandardSchemaV1 } from "../../engine/types.ts";
import type { MaybeZodSchema } from "./zod-internals.ts";

/**
 * Runs the codecs of Zod 4 backwards, as `z.encode` does. Also returns whether that has inverted the whole schema, so that
 * the result can be trusted for objects with private fields. The caller must validate the result.
 *
 * @param extent `partly` leaves a value as it is if its input type differs, such as a date that a transform made of text.
 *   `unchecked` runs no refinements, which in a request may be asynchronous
 * @throws for other validators
 */
export function runBackwards(
  schemas: readonly StandardSchemaV1[],
  output: unknown,
  extent: "wholly" | "partly" | "unchecked" = "wholly",
): [message: unknown, isInverse: boolean] {
  const abortEarly = extent !== "partly";
  const skipChecks = extent === "unchecked";
  const skipsTransforms = { hasSkipped: false };
  const message = schemas.reduceRight((value, schema) => {
    const context = { async: false, abortEarly, direction: "backward", skipChecks, skipsTransforms } as const;
    const result = (schema as MaybeZodSchema)._zod?.run({ value, issues: [] }, context);
    // Nobody waits for an asynchronous `encode`, whose rejection would end the process.
    if (result instanceof Promise) result.catch(() => {});
    if (result === undefined || result instanceof Promise || (abortEarly && result.issues.length > 0))
      throw new Error("No inverse");
    return result.value;
  }, output);
  return [message, !skipsTransforms.hasSkipped];
}
