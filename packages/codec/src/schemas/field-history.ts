/** Works out which fields are the same in the versions of one struct. */
import { aliasFollower, type Field, type Fields, type NamesOf, type Step, stepBetween } from "./field-aliases.ts";
import { inferredOrder, listedOrder } from "./version-order.ts";

/** What became of the fields of each version. */
export interface FieldHistory {
  /** For each version, the current names of its fields. */
  readonly successors: readonly Step[];
  /** A name that several fields have had, if the order of the versions is unknown. The successors are then unreliable. */
  readonly ambiguousName: string | undefined;
}

/** Follows the fields of all versions to the last one, which is the current one. */
export function traceFields(versions: readonly Fields[]): FieldHistory {
  // Copied, so that a struct that two versions share has a place in the order for each.
  const earlier = versions.slice(0, -1).map((fields) => [...fields]);
  const current = versions.at(-1) ?? [];
  const namesOf = aliasFollower(versions.flat());
  const reused = reusedName(versions, namesOf);
  let order = listedOrder(earlier, current, namesOf);
  if (reused !== undefined) order ??= inferredOrder(earlier, current, namesOf);
  const inOrder = order && traceInOrder(order, current);
  const traced = earlier.map((fields) => inOrder?.get(fields) ?? traceAliases(fields, current, namesOf));
  return {
    successors: [...traced, new Map(current.map(({ name }) => [name, name]))],
    ambiguousName: order === undefined ? reused : undefined,
  };
}

/** Returns a name that the aliases connect with two fields of one version, if there is one. */
function reusedName(versions: readonly Fields[], namesOf: NamesOf): string | undefined {
  for (const fields of versions) {
    const seen = new Set<string>();
    for (const name of fields.flatMap(namesOf)) {
      if (seen.has(name)) return name;
      seen.add(name);
    }
  }
  return undefined;
}

/** Follows each field from one version to the next. */
function traceInOrder(earlier: readonly Fields[], current: Fields): Map<Fields, Step> {
  const steps = earlier.map((fields, i) => stepBetween(fields, earlier[i + 1] ?? current));
  const traced = new Map<Fields, Step>();
  for (const [i, fields] of earlier.entries()) {
    const successors = new Map<string, string>();
    const missing: Field[] = [];
    for (const field of fields) {
      const { name, isRemoved } = follow(field.name, steps.slice(i));
      if (!isRemoved) successors.set(field.name, name);
      else if (name === field.name) missing.push(field);
    }
    // A gap does not prove that a field was removed, because the version without it may be out of order.
    const taken = new Set(successors.values());
    const untaken = current.filter(({ name }) => !taken.has(name));
    for (const [written, name] of stepBetween(missing, untaken)) successors.set(written, name);
    traced.set(fields, successors);
  }
  return traced;
}

/** Returns the last name that a field has in the course of `steps`. */
function follow(written: string, steps: readonly Step[]): { readonly name: string; readonly isRemoved: boolean } {
  let name = written;
  for (const step of steps) {
    const next = step.get(name);
    if (next === undefined) return { name, isRemoved: true };
    name = next;
  }
  return { name, isRemoved: false };
}

/** Matches each current field with the nearest name that its aliases lead to. Right in any order, if no name is reused. */
function traceAliases(fields: Fields, current: Fields, namesOf: NamesOf): Step {
  const written = new Set(fields.map(({ name }) => name));
  const successors = new Map<string, string>();
  for (const field of current) {
    const name = namesOf(field).find((one) => written.has(one));
    if (name !== undefined) successors.set(name, field.name);
  }
  return successors;
}
