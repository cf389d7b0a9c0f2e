/*
 * A small bigint, such as a `COUNT(*)`, is a number where its validator names a number and no bigint. Trying one type
 * after the other cannot tell, since a fallback such as `.catch(20)` hides the failure.
 */
// Tested in test/integration/validation/declared-types.test.ts.
import type { StandardSchemaV1 } from "@pipit/codec";
import { isSmallBigint, type ValidatorInput } from "@pipit/codec/internal";
import { planWalk } from "./declared-parts.ts";

/** A message whose small bigints have the types that its validator names. */
export interface WithNumbers {
  readonly message: unknown;
  /** Whether a bigint has become a number. */
  readonly hasChanged: boolean;
  /** Whether the validator names a bigint for one of them, so that it cannot accept the message with only numbers. */
  readonly needsBigint: boolean;
}

/** Returns a function that converts the small bigints of a message in place. */
export function numberConverter(schema: StandardSchemaV1): (message: unknown) => WithNumbers {
  const walk = planWalk(schema, {
    isTarget: (input) => takes(input, "number") || takes(input, "bigint"),
    ignoresPreprocess: true,
  });
  return (given) => {
    let hasChanged = false;
    let needsBigint = false;
    const message = walk?.(given, (value, parts) => {
      if (!isSmallBigint(value)) return value;
      const takesNumber = parts.some(({ input }) => takes(input, "number"));
      needsBigint ||= !takesNumber;
      if (parts.some(({ input }) => takes(input, "bigint"))) return value;
      hasChanged = true;
      return Number(value);
    });
    return { message: walk === undefined ? given : message, hasChanged, needsBigint };
  };
}

function takes({ types }: ValidatorInput, type: "number" | "bigint"): boolean {
  return types.includes(type);
}
