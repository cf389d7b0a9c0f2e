import type { StandardIssue } from "@pipit/codec";
import { issuePath } from "@pipit/codec/internal";
import type { EntityCopy } from "./entity-copy.ts";
import { isObjectOrArrayLiteral } from "./members.ts";
import { isObject, isPlainObject } from "./same-value.ts";

/** A field that a validation issue names, and that the encoded message lacks. */
export interface MissingField {
  readonly owner: EntityCopy;
  readonly key: PropertyKey;
  /** The path from the root of the message, such as `$.author.email`. */
  readonly path: string;
  /** Whether the schema always requires the field. A refinement or one member of a union may be satisfied otherwise. */
  readonly isRequired: boolean;
  /** Whether an object on the path has a `toJSON`. */
  readonly isBehindToJson: boolean;
}

/** What Zod and Valibot report beyond Standard Schema. */
interface Issue extends StandardIssue {
  readonly code?: unknown;
  /** The rejected value. */
  readonly input?: unknown;
  /** The issues of each member of a union in Zod 4, with paths from the union. */
  readonly errors?: readonly (readonly Issue[])[];
  /** The issues of each member of a union in Zod 3, with paths from the root. */
  readonly unionErrors?: readonly { readonly issues: readonly Issue[] }[];
}

/** Returns the fields whose absence from the message `root` causes `issues`. A wrong value yields none. */
export function missingFields(issues: readonly StandardIssue[], root: EntityCopy): MissingField[] {
  return Array.from(issues).flatMap((issue) => causesOf(issue, root, []));
}

function causesOf(issue: Issue, root: EntityCopy, base: readonly PropertyKey[]): MissingField[] {
  const steps = [...base, ...Array.from(issue.path ?? [], (step) => (isObject(step) ? step.key : step))];
  let owner = root;
  let isBehindToJson = false;
  for (const key of steps) {
    isBehindToJson ||= owner.isFiltered;
    const member = owner.member(key);
    if (member === undefined) {
      const path = issuePath({ path: steps, message: "" });
      return [{ owner, key, path, isRequired: !isFromRefinement(issue), isBehindToJson }];
    }
    owner = member;
  }
  if (issue.code !== "invalid_union") return [];
  const members =
    issue.errors?.map((issues) => issues.map((one) => causesOf(one, root, steps))) ??
    issue.unionErrors?.map(({ issues }) => issues.map((one) => causesOf(one, root, []))) ??
    [];
  // No further field helps a member that rejects a value.
  const incomplete = members.filter((causes) => causes.every((fields) => fields.length > 0));
  return causesInUnion(incomplete.map((causes) => causes.flat()));
}

/**
 * Whether an issue about a missing field comes from a refinement of an enclosing object or array, which is then its
 * input. Zod 3 reports no input, and the `input` of ArkType's issues, which are instances, has another meaning.
 */
function isFromRefinement(issue: Issue): boolean {
  // A discriminated union also reports the whole object, and always requires its discriminator.
  return isObjectOrArrayLiteral(issue.input) && issue.code !== "invalid_union" && isPlainObject(issue);
}

/** @param members the missing fields of each member of a union */
function causesInUnion(members: readonly (readonly MissingField[])[]): MissingField[] {
  const fields = closestMember(members);
  // Getters may be costly, so they are tried only after the fields that all members require.
  if (fields.some(({ isRequired }) => isRequired)) return fields;
  const possible = members.filter((member) => member.every((field) => !field.isRequired || mayExist(field)));
  return possible.length > 0 ? closestMember(possible) : fields;
}

/** The fields of the member that lacks fewest. Each counts as required only if all members require it. */
function closestMember(members: readonly (readonly MissingField[])[]): MissingField[] {
  const required = members.map((fields) => new Set(fields.filter((one) => one.isRequired).map(({ path }) => path)));
  const [closest = []] = [...members].sort((a, b) => a.length - b.length);
  return closest.map((field) => ({ ...field, isRequired: required.every((paths) => paths.has(field.path)) }));
}

function mayExist({ owner, key }: MissingField): boolean {
  try {
    return owner.read(key) !== undefined;
  } catch {
    // A relation is not loaded. That matters only if this member of the union is chosen.
    return true;
  }
}
