/** Decides which case of a reader's union takes a writer's value. All cases are results of `casesOf`. */
import { isDeepStrictEqual } from "node:util";
import type { ValidatorSchema } from "@pipit/core/internal";
import { casesOf, fieldOf, fieldsOf, isAny, isCatch, namesOf, recordValuesOf } from "./validator-cases.ts";

/** The two versions of a whole message, in which references are resolved. */
interface Roots {
  readonly written: ValidatorSchema;
  readonly read: ValidatorSchema;
}

/** Whether `read` allows the type or the constant of `written`. */
export function acceptsType(written: ValidatorSchema, read: ValidatorSchema): boolean {
  if ("const" in read) return isDeepStrictEqual(written["const"], read["const"]);
  return written.type === read.type || (written.type === "integer" && read.type === "number");
}

/** Whether two objects agree on their constant fields, as two versions of a discriminated union's member do. */
export function hasSameTags(written: ValidatorSchema, read: ValidatorSchema): boolean {
  return [...fieldsOf(read)].every(
    ([name, { const: tag }]) => tag === undefined || (fieldOf(written, name)?.["const"] ?? tag) === tag,
  );
}

/** Names a value of an enum, or a case of a discriminated union by its tags. Empty for other types. */
export function choiceOf(schema: ValidatorSchema): string[] {
  const constants = [schema, ...fieldsOf(schema).values()].filter((each) => "const" in each);
  const tags = constants.map((each) => JSON.stringify(each["const"])).sort();
  return tags.length === 0 ? [] : [tags.join(" ")];
}

/** Whether a value has parts, which a validator may drop. */
export function isComposite({ type }: ValidatorSchema): boolean {
  return type === "object" || type === "array";
}

/**
 * A union takes the first of its `cases` that accepts a value. Says whether that may be another case than `closest`,
 * or whether `closest` drops a field that a later case would have kept.
 */
export function isCaptured(
  written: ValidatorSchema,
  closest: ValidatorSchema,
  cases: readonly ValidatorSchema[],
  roots: Roots,
): boolean {
  if (cases.length < 2 || !isComposite(written)) return false;
  const takers = cases.filter((read) => read === closest || mayAccept(written, read, roots));
  const dropped = namesOf(written).filter((name) => fieldOf(closest, name) === undefined);
  return takers[0] !== closest || takers.some((read) => dropped.some((name) => fieldOf(read, name)));
}

/** Whether an object of a union may be taken by an earlier case of the same union, which lacks one of its fields. */
export function hasShadowedCase(cases: readonly ValidatorSchema[], root: ValidatorSchema): boolean {
  const objects = cases.filter(({ type }) => type === "object");
  const shadows = (earlier: ValidatorSchema, later: ValidatorSchema): boolean =>
    earlier.additionalProperties === undefined &&
    hasSameTags(later, earlier) &&
    namesOf(later).some((name) => fieldOf(earlier, name) === undefined) &&
    mayAccept(later, earlier, { written: root, read: root });
  return objects.some((later, i) => objects.slice(0, i).some((earlier) => shadows(earlier, later)));
}

/** False only if a field that `read` requires is missing from `written`, or has another type or constant. */
function mayAccept(written: ValidatorSchema, read: ValidatorSchema, roots: Roots): boolean {
  return (read.required ?? []).every((name) => {
    const sent = casesOf(fieldOf(written, name) ?? recordValuesOf(written) ?? false, roots.written);
    return casesOf(fieldOf(read, name) ?? true, roots.read).some(
      (wanted) => isAny(wanted) || isCatch(wanted) || sent.some((each) => overlap(each, wanted)),
    );
  });
}

/** Whether a value of `written` may pass `read`, which may convert it if it has a hidden rule. */
function overlap(written: ValidatorSchema, read: ValidatorSchema): boolean {
  return isAny(written) || "x-opaque" in read || acceptsType(written, read) || acceptsType(read, written);
}
