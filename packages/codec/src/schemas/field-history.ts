/**
 * Works out which fields are the same in the versions of one struct. If the versions are listed oldest first or newest
 * first, each field is followed from one version to the next. In any other order only the aliases count, so a name that
 * has belonged to several fields can be ambiguous.
 */
import type { FieldSchema } from "../engine/schema.ts";

type Field = Pick<FieldSchema, "name" | "aliases">;

/** The fields of one version. */
type Fields = readonly Field[];

/** Maps the field names of one version to those of the next. Removed fields have no entry. */
type Step = ReadonlyMap<string, string>;

/** Returns a field's name, its aliases, their aliases in any version, and so on, nearest first. */
type NamesOf = (field: Field) => string[];

/** For each field name of a version, the current fields that it may have become. More than one is ambiguous. */
export type Successors = Map<string, readonly string[]>;

/** Returns the successors of each version's fields. The last version is the current one. */
export function traceFields(versions: readonly Fields[]): Successors[] {
  const earlier = versions.slice(0, -1);
  const current = versions.at(-1) ?? [];
  const namesOf = aliasFollower(versions.flat());
  const traced =
    traceInOrder(earlier, current, namesOf) ??
    traceInOrder([...earlier].reverse(), current, namesOf)?.reverse() ??
    earlier.map((fields) => traceAliases(fields, current, namesOf));
  return [...traced, new Map(current.map(({ name }) => [name, [name]]))];
}

function aliasFollower(all: Fields): NamesOf {
  const known = new Map<string, string[]>();
  for (const { name, aliases = [] } of all) known.set(name, [...(known.get(name) ?? []), ...aliases]);
  return ({ name, aliases = [] }) => {
    const names = new Set([name, ...aliases]);
    for (const one of names) for (const alias of known.get(one) ?? []) names.add(alias);
    return [...names].filter((one) => known.has(one));
  };
}

/** Follows each field from one version to the next. Returns `undefined` if the aliases contradict that order. */
function traceInOrder(earlier: readonly Fields[], current: Fields, namesOf: NamesOf): Successors[] | undefined {
  const versions = [...earlier, current];
  if (!versions.every((_, i) => isInPlace(versions, i, namesOf))) return undefined;
  const steps = earlier.map((fields, i) => stepBetween(fields, earlier[i + 1] ?? current));
  return earlier.map((fields, i) => {
    const successors: Successors = new Map();
    const missing: Field[] = [];
    for (const field of fields) {
      const { name, isRemoved } = follow(field.name, steps.slice(i));
      if (!isRemoved) successors.set(field.name, [name]);
      else if (name === field.name) missing.push(field);
    }
    // A gap does not prove that a field was removed, because the version without it may be out of order.
    const taken = new Set([...successors.values()].flat());
    const untaken = current.filter(({ name }) => !taken.has(name));
    for (const [written, name] of stepBetween(missing, untaken)) successors.set(written, [name]);
    return successors;
  });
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

/** Matches two consecutive versions. A rename frees the old name, so a field that has it afterwards is another one. */
function stepBetween(before: Fields, after: Fields): Step {
  const unmatched = new Set(before.map(({ name }) => name));
  const step = new Map<string, string>();
  const gainsAlias = (name: string, alias: string): boolean =>
    hasAlias(after, name, alias) && !hasAlias(before, name, alias);
  const isSwapped = ({ name, aliases = [] }: Field): boolean =>
    aliases.some((alias) => alias !== name && gainsAlias(name, alias) && gainsAlias(alias, name));
  const newcomers = new Set(after.filter((field) => !unmatched.has(field.name) || isSwapped(field)));
  for (const { name, aliases = [] } of newcomers) {
    // A field may keep all its aliases, and the older ones may name other fields by now.
    const candidates = aliases.filter((alias) => unmatched.has(alias));
    const from = candidates.find((alias) => !after.some((field) => field.name === alias)) ?? candidates[0];
    if (from === undefined) continue;
    step.set(from, name);
    unmatched.delete(from);
    for (const field of after) if (field.name === from) newcomers.add(field);
  }
  for (const { name } of after) if (unmatched.has(name)) step.set(name, name);
  return step;
}

/** Whether each new alias of a version belongs to a rename, and no rename runs backwards or happens twice. */
function isInPlace(versions: readonly Fields[], i: number, namesOf: NamesOf): boolean {
  const [before = [], fields = [], after = []] = [versions[i - 1], versions[i], versions[i + 1]];
  const [step, nextStep] = [stepBetween(before, fields), stepBetween(fields, after)];
  const removed = before.filter(({ name }) => !step.has(name));
  const later = versions.slice(i).flat();
  if (removed.some(({ name, aliases }) => aliases?.some((alias) => hasAlias(later, name, alias)))) return false;
  const removedNames = removed.flatMap(namesOf);
  const freedNames = before.map(({ name }) => name).filter((name) => step.get(name) !== name);
  return fields.every((field) => {
    const { name, aliases = [] } = field;
    const previous = before.find((one) => step.get(one.name) === name);
    if (previous === undefined && removedNames.includes(name)) return false;
    if (previous !== undefined && previous.name !== name) return true;
    // A rolling deployment gives a field its next name as an alias.
    const expected = [name, ...freedNames, ...(previous?.aliases ?? []), nextStep.get(name)];
    return namesOf(field).every((one) => !aliases.includes(one) || expected.includes(one));
  });
}

function hasAlias(fields: Fields, name: string, alias: string): boolean {
  return fields.some((field) => field.name === name && field.aliases?.includes(alias));
}

/** Matches each field with the current fields that aliases lead to, except those that another field must have become. */
function traceAliases(fields: Fields, current: Fields, namesOf: NamesOf): Successors {
  const unclaimed = new Map(current.map((field) => [field.name, namesOf(field)]));
  const candidatesOf = (written: string): string[] =>
    [...unclaimed].filter(([, names]) => names.includes(written)).map(([name]) => name);
  const unmatched = new Set(fields.map(({ name }) => name));
  const successors: Successors = new Map();
  let matched: number;
  do {
    matched = successors.size;
    for (const [name, names] of unclaimed) {
      const written = names.find((one) => unmatched.has(one) && candidatesOf(one).length === 1);
      if (written === undefined) continue;
      successors.set(written, [name]);
      unmatched.delete(written);
      unclaimed.delete(name);
    }
  } while (successors.size > matched);
  for (const written of unmatched) successors.set(written, candidatesOf(written));
  return successors;
}
