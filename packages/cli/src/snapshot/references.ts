/** Finds the named and recursive types that differ between two versions of a message. */
import { isDeepStrictEqual } from "node:util";
import type { ValidatorSchema } from "@pipit/core/internal";
import { targetOf } from "./validator-cases.ts";

/** Lists each `$ref` within a part of a schema, even under unknown keywords. */
export function referencesIn(part: unknown): string[] {
  if (typeof part !== "object" || part === null) return [];
  return Object.entries(part).flatMap(([key, value]) =>
    key === "$ref" && typeof value === "string" ? [value] : referencesIn(value),
  );
}

/** The references of `read` whose target is different in `written`, or leads to a target that is. */
export function changedReferences(written: ValidatorSchema, read: ValidatorSchema): ReadonlySet<string> {
  const all = [...new Set(referencesIn(read))];
  const targets = all.map((ref) => ({ ref, uses: new Set(referencesIn(targetOf(ref, read))) }));
  const changed = new Set(all.filter((ref) => !isDeepStrictEqual(targetOf(ref, written), targetOf(ref, read))));
  // Iterating a Set also visits the entries that are added during the loop.
  for (const used of changed) for (const { ref, uses } of targets) if (uses.has(used)) changed.add(ref);
  return changed;
}
