/**
 * Works out which fields are the same in the versions of one struct. A name can belong to several fields over time, so
 * the answer depends on the order of the versions. Users may list them in any order: the listed order counts unless
 * another one explains the aliases better.
 */
import type { FieldSchema } from "../engine/schema.ts";

/** The fields of one version. */
type Fields = readonly Pick<FieldSchema, "name" | "aliases">[];

/** Maps the field names of one version to those of a later version. Removed fields have no entry. */
type Names = ReadonlyMap<string, string>;

/** The edit between two consecutive versions. */
interface Step {
  readonly names: Names;
  readonly cost: number;
}

/** For each field name of a version, the current fields that it may have become. More than one is ambiguous. */
export type Successors = Map<string, Set<string>>;

/** The cost of an edit that suggests a wrong order. Adding or removing a field costs 1. */
const unlikelyEdit = 2 ** 20;
/** The search takes exponential time. If it would visit more sets of versions than this, the listed order counts. */
const maxSubsets = 4096;

/** Returns the successors of each version's fields. The last version is the current one. */
export function traceFields(versions: readonly Fields[]): Successors[] {
  const traced = versions.map((): Successors => new Map());
  const groups = Array.from(aliasGroups(versions.flat()), (group) =>
    versions.map((fields) => fields.filter(({ name }) => group.has(name))),
  );
  if (!groups.every(isInOrder) && groups.map(reverseEarlier).every(isInOrder))
    return reverseEarlier(traceFields(reverseEarlier(versions)));
  for (const parts of groups) {
    const listed = traceListedOrder(parts);
    const matches = traceBetterOrders(parts, listed.cost) ?? listed.matches;
    for (const [i, successors] of traced.entries()) {
      for (const names of matches[i] ?? [])
        for (const [from, to] of names) successors.set(from, (successors.get(from) ?? new Set<string>()).add(to));
    }
  }
  for (const [i, fields] of versions.entries()) matchRemaining(fields, versions.at(-1) ?? [], traced[i] as Successors);
  return traced;
}

function isInOrder(versions: readonly Fields[]): boolean {
  return traceListedOrder(versions).cost < unlikelyEdit;
}

/** Turns a list that starts with the newest version around. The current version stays last. */
function reverseEarlier<T>(versions: readonly T[]): T[] {
  return [...versions.slice(0, -1).reverse(), ...versions.slice(-1)];
}

/** The sets of names that aliases connect. Each has a history that is independent of the others. */
function aliasGroups(fields: Fields): Set<ReadonlySet<string>> {
  const groups = new Map<string, ReadonlySet<string>>();
  for (const { name, aliases = [] } of fields) {
    if (aliases.length === 0) continue;
    const group = new Set([name, ...aliases].flatMap((one) => [...(groups.get(one) ?? [one])]));
    for (const one of group) groups.set(one, group);
  }
  return new Set(groups.values());
}

/**
 * Matches the other fields as `readerOf` does. A gap in a field's history does not prove that it was removed, because
 * the version without it may be the oldest, or be later than the current one.
 */
function matchRemaining(fields: Fields, current: Fields, successors: Successors): void {
  const written = new Set(fields.map(({ name }) => name));
  const taken = new Set([...successors.values()].flatMap((names) => [...names]));
  const match = (from: string, to: string): void => {
    if (!written.has(from) || successors.has(from) || taken.has(to)) return;
    successors.set(from, new Set([to]));
    taken.add(to);
  };
  for (const { name } of current) match(name, name);
  for (const { name, aliases = [] } of current) for (const alias of aliases) match(alias, name);
}

/** Matches two consecutive versions, and rates how unlikely it is that `after` directly followed `before`. */
function stepBetween(before: Fields, after: Fields): Step {
  const unmatched = new Map(before.map(({ name, aliases = [] }) => [name, aliases]));
  const names = new Map<string, string>();
  const newcomers = new Set(after.filter(({ name }) => !unmatched.has(name)));
  let [added, unlikely] = [0, 0];
  for (const { name, aliases = [] } of newcomers) {
    // A field may keep all its aliases, and the older ones may name other fields by now.
    const candidates = aliases.filter((alias) => unmatched.has(alias));
    const from = candidates.find((alias) => !after.some((field) => field.name === alias)) ?? candidates[0];
    if (from === undefined) {
      added++;
      if (aliases.length > 0) unlikely++;
      continue;
    }
    names.set(from, name);
    unmatched.delete(from);
    for (const field of after) if (field.name === from) newcomers.add(field);
  }
  for (const { name, aliases = [] } of after) {
    const known = unmatched.get(name);
    if (known === undefined) continue;
    names.set(name, name);
    unmatched.delete(name);
    if (aliases.some((alias) => !known.includes(alias))) unlikely++;
  }
  // A rename without an alias is what a rename looks like in reverse.
  unlikely += Math.min(added, unmatched.size);
  return { names, cost: added + unmatched.size + unlikely * unlikelyEdit };
}

function compose(first: Names, second: Names): Names {
  return new Map([...first].flatMap(([from, to]) => (second.has(to) ? [[from, second.get(to) as string]] : [])));
}

function unchanged(fields: Fields = []): Names {
  return new Map(fields.map(({ name }) => [name, name]));
}

function traceListedOrder(versions: readonly Fields[]): { readonly matches: Names[][]; readonly cost: number } {
  const matches: Names[][] = [];
  let names = unchanged(versions.at(-1));
  let cost = 0;
  for (let i = versions.length - 1; i >= 0; i--) {
    matches.unshift([names]);
    const step = stepBetween(versions[i - 1] ?? [], versions[i] as Fields);
    names = compose(step.names, names);
    cost += step.cost;
  }
  return { matches, cost };
}

/**
 * Returns each version's matches in all orders of the lowest cost, if those have fewer unlikely edits than the listed
 * order. This is the Held–Karp algorithm, run backwards from the current version.
 */
function traceBetterOrders(versions: readonly Fields[], listedCost: number): Names[][] | undefined {
  if (listedCost < unlikelyEdit) return undefined;
  // Versions with equal names and aliases are interchangeable, so the first one represents them all.
  const keys = versions.map((fields) =>
    String(fields.map(({ name, aliases }) => JSON.stringify([name, aliases])).sort()),
  );
  const earlier = keys.map((key) => keys.indexOf(key));
  const current = earlier.pop() as number;
  const subsets = [...new Set(earlier)].reduce((n, one) => n * (earlier.filter((i) => i === one).length + 1), 1);
  if (subsets > maxSubsets) return undefined;

  const steps = versions.map((after) => versions.map((before) => stepBetween(before, after)));
  const predecessors = (last: number, left: readonly number[]) =>
    [...new Set(left)].map((version) => {
      const at = left.indexOf(version);
      const rest = left.filter((_, i) => i !== at);
      const { names, cost } = (steps[last] as Step[])[version] as Step;
      return { version, rest, names, cost: cost + lowestCost(version, rest) };
    });
  const costs = new Map<string, number>();
  function lowestCost(last: number, left: readonly number[]): number {
    if (left.length === 0) return stepBetween([], versions[last] as Fields).cost;
    const key = `${last} ${left.join()}`;
    if (!costs.has(key)) costs.set(key, Math.min(...predecessors(last, left).map(({ cost }) => cost)));
    return costs.get(key) as number;
  }
  if (lowestCost(current, earlier) >= listedCost - (listedCost % unlikelyEdit)) return undefined;

  const matches = versions.map((): Names[] => []);
  const visited = new Set<string>();
  function collect(last: number, left: readonly number[], toCurrent: Names): void {
    const key = JSON.stringify([last, left, ...toCurrent]);
    if (visited.has(key)) return;
    visited.add(key);
    for (const { version, rest, names, cost } of predecessors(last, left)) {
      if (cost > lowestCost(last, left)) continue;
      const match = compose(names, toCurrent);
      matches[version]?.push(match);
      collect(version, rest, match);
    }
  }
  collect(current, earlier, unchanged(versions[current]));
  return earlier.map((version) => matches[version] ?? []);
}
