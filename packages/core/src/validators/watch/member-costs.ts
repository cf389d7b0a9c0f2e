/* What a part takes for a large value in loops that run no watched part, and that the meter therefore cannot interrupt. */
// Tested in test/integration/validation/request-values.test.ts and test/peers/validators/extended/large-requests.test.ts.
import { describeRun, type PartRun, partsInside, stepsPerIssue } from "./running-parts.ts";
import type { Bulk } from "../../request-size/measure-request.ts";
import type { Context } from "./watched-part.ts";

/** The bytes to await a member. */
export const bytesToAwait = 300;
/** The bytes to list a byte as a key, and to check a member asynchronously. */
const [bytesToList, bytesToCheck] = [200, 4000];
/** Zod 3 makes two copies of a list before it runs the first item, and a third after the last. */
const bytesToCopy = 24;
/** Before 4.7, an intersection of Zod 4 compares each key with all others. This many comparisons count as a step. */
const comparisonsPerStep = 12;
/** Ends the search in a schema whose getters make new parts without end. */
const maxSearchedParts = 1000;

/** The bytes that a part takes for each member of a value. */
export function bytesPerMember(is: PartRun, value: unknown, context: Context): number {
  const { library, kind, definition, isCollection, listsKeys } = is;
  if ("pipe" in definition) return 0;
  if (ArrayBuffer.isView(value)) return listsKeys ? bytesToList : 0;
  if (definition["async"] === true && kind === "check_items") return bytesToCheck;
  const awaitsAll = library === "zod3" ? context.async === true : definition["async"] === true;
  if (awaitsAll && isCollection) return bytesToAwait;
  return library === "zod3" && isCollection ? bytesToCopy : 0;
}

/** The steps of the loops over a value's keys that run no watched part. */
export function stepsForKeys({ kind, minor, listsKeys, definition }: PartRun, value: unknown, bulk: Bulk): number {
  if (kind === "intersection" && minor < 7 && [definition["left"], definition["right"]].every(mayHaveManyKeys))
    return bulk.keyPairs / comparisonsPerStep;
  if (ArrayBuffer.isView(value)) return listsKeys ? bulk.members * stepsPerIssue : 0;
  return listsKeys || kind === "intersection" ? bulk.members * stepsPerIssue : bulk.members;
}

/** Whether the output or the issues of a schema of Zod 4 may have keys that it does not declare. */
function mayHaveManyKeys(schema: unknown): boolean {
  const parts = new Set([schema as object]);
  try {
    for (const part of parts) {
      const { kind, listsKeys } = describeRun(part);
      if (listsKeys || /^(?:record|unknown|any|custom|transform)$/.test(kind) || parts.size > maxSearchedParts)
        return true;
      const { fields, others } = partsInside(part);
      for (const inner of [...fields.map(([, field]) => field), ...others]) parts.add(inner);
    }
    return false;
  } catch {
    // A getter has thrown. The validator calls it only for a value that has this part.
    return true;
  }
}
