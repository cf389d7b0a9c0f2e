/** What the aliases of a struct's fields say about its other versions. */
import type { FieldSchema } from "../engine/schema.ts";

export type Field = Pick<FieldSchema, "name" | "aliases">;

/** The fields of one version. */
export type Fields = readonly Field[];

/** Maps the field names of one version to those of a later one. Removed fields have no entry. */
export type Step = ReadonlyMap<string, string>;

/** Returns a field's name, its aliases, their aliases in any version, and so on, nearest first. */
export type NamesOf = (field: Field) => string[];

/** Takes the fields of all versions. */
export function aliasFollower(all: Fields): NamesOf {
  const known = new Map<string, string[]>();
  for (const { name, aliases = [] } of all) known.set(name, [...(known.get(name) ?? []), ...aliases]);
  return ({ name, aliases = [] }) => {
    const names = new Set([name, ...aliases]);
    for (const one of names) for (const alias of known.get(one) ?? []) names.add(alias);
    return [...names].filter((one) => known.has(one));
  };
}

/** Matches two consecutive versions. A rename frees the old name, so a field that has it afterwards is another one. */
export function stepBetween(before: Fields, after: Fields): Step {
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

/** Whether the field called `name` has this alias. */
export function hasAlias(fields: Fields, name: string, alias: string): boolean {
  return fields.some((field) => field.name === name && field.aliases?.includes(alias));
}
