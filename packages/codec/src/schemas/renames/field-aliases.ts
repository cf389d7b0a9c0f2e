/** What the aliases of a struct's fields say about its other versions. */
import type { FieldSchema } from "../../engine/schema.ts";

export type Field = Pick<FieldSchema, "name" | "aliases">;

/** The fields of one version. */
export type Fields = readonly Field[];

/** Maps the field names of one version to those of another. Fields that the other lacks have no entry. */
export type Step = ReadonlyMap<string, string>;

/** Returns a field's name, its aliases, their aliases in any version, and so on, nearest first. */
export type NamesOf = (field: Field) => string[];

/** Takes the fields of all versions. */
export function aliasFollower(all: Fields): NamesOf {
  const known = new Map<string, Set<string>>();
  for (const { name, aliases = [] } of all) known.set(name, new Set([...(known.get(name) ?? []), ...aliases]));
  return ({ name, aliases = [] }) => {
    const names = new Set([name, ...aliases]);
    for (const one of names) for (const alias of known.get(one) ?? []) names.add(alias);
    return [...names].filter((one) => known.has(one));
  };
}

/** Matches fields as a reader does that knows no other version: by name, and then by alias. */
export function matchByName(written: Fields, current: Fields): Step {
  const names = byName(written);
  const matches = [
    ...current.map(({ name }) => [name, name] as const),
    ...current.flatMap(({ name, aliases = [] }) => aliases.map((alias) => [alias, name] as const)),
  ];
  return firstMatches(matches.filter(([from]) => names.has(from)));
}

/** Matches two consecutive versions. A rename frees the old name, so a field that has it afterwards is another one. */
export function stepBetween(before: Fields, after: Fields): Step {
  const earlier = byName(before);
  const later = byName(after);
  const unmatched = new Map(earlier);
  const step = new Map<string, string>();
  const gainsAlias = (name: string, alias: string): boolean =>
    later.get(name)?.aliases?.includes(alias) === true && !earlier.get(name)?.aliases?.includes(alias);
  const isSwapped = ({ name, aliases = [] }: Field): boolean =>
    aliases.some((alias) => alias !== name && gainsAlias(name, alias) && gainsAlias(alias, name));
  // A new field has no aliases, so one that keeps those of an earlier rename is still the same field.
  const continues = (old: Field): boolean => {
    const aliases = later.get(old.name)?.aliases ?? [];
    return aliases.length > 0 && aliases.every((alias) => old.aliases?.includes(alias) && !earlier.has(alias));
  };
  const newcomers = new Set(after.filter((field) => !earlier.has(field.name) || isSwapped(field)));
  for (const field of newcomers) {
    // A field may keep all its aliases, and the older ones may name other fields by now. Its predecessor is the one
    // that had those aliases, or else the one whose name is gone.
    const candidates = (field.aliases ?? [])
      .flatMap((alias) => unmatched.get(alias) ?? [])
      .filter((old) => old.name !== field.name && !continues(old));
    const [from] = candidates.sort(
      (a, b) =>
        addedAliases(a, field).length - addedAliases(b, field).length ||
        Number(later.has(a.name)) - Number(later.has(b.name)),
    );
    if (from === undefined) continue;
    step.set(from.name, field.name);
    unmatched.delete(from.name);
    if (later.has(from.name)) newcomers.add(later.get(from.name) as Field);
  }
  for (const field of after) if (!newcomers.has(field) && unmatched.has(field.name)) step.set(field.name, field.name);
  return step;
}

/** Indexes the fields of `before` by the names that they have after `step`. */
export function predecessorsOf(before: Fields, step: Step): ReadonlyMap<string | undefined, Field> {
  return new Map(before.map((field) => [step.get(field.name), field]));
}

/** The aliases of `field` that were neither the name nor an alias of `previous`, the same field one version earlier. */
export function addedAliases(previous: Field | undefined, field: Field): string[] {
  return (field.aliases ?? []).filter((alias) => alias !== previous?.name && !previous?.aliases?.includes(alias));
}

/** Keeps each match unless an earlier one has taken either of its names. */
export function firstMatches(matches: Iterable<readonly [from: string, to: string | undefined]>): Step {
  const step = new Map<string, string>();
  const taken = new Set<string>();
  for (const [from, to] of matches) {
    if (to === undefined || step.has(from) || taken.has(to)) continue;
    step.set(from, to);
    taken.add(to);
  }
  return step;
}

/** Indexes fields by their names. */
export function byName(fields: Fields): Map<string, Field> {
  return new Map(fields.map((field) => [field.name, field]));
}
