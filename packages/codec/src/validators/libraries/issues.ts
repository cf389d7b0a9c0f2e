// Tested in test/integration/validation/undefined-properties.test.ts and test/peers/values/empty-form.test.ts.
import type { StandardIssue } from "../../engine/types.ts";

/**
 * Whether an issue may be about a missing key.
 *
 * @param vendor the validator's library, as Standard Schema names it
 * @param endsInObject whether the issue's path leads to an object or array of the message
 */
export function mayConcernKey(issue: StandardIssue, vendor: string, endsInObject: boolean): boolean {
  // Effect's issues have no code, but the path of a missing key always ends in that key.
  return vendor === "effect" ? !endsInObject : !isRefinement(issue);
}

/**
 * The results of {@link isRefinement}. The members of Zod's union share the issues of a field, so asking again would double
 * the work at every level of a message.
 */
const refinementsByIssue = /* @__PURE__ */ new WeakMap<object, boolean>();

/** Whether an issue of Zod, Valibot or ArkType says that a value has the right structure, but fails a further check. */
function isRefinement(given: unknown): boolean {
  const issue = Object(given) as Readonly<Record<string, unknown>>;
  const { code, kind, errors, issues } = issue;
  // A union lists the issues of each branch, or in Valibot those of the branches that came closest.
  const branches: unknown[] = Array.isArray(errors) ? errors : Array.isArray(issues) ? [issues] : [];
  const result =
    refinementsByIssue.get(issue) ??
    (["custom", "too_small", "predicate", "validation", "transformation"].includes((code ?? kind) as string) ||
      branches.some((branch) => [branch].flat().every(isRefinement)));
  refinementsByIssue.set(issue, result);
  return result;
}
