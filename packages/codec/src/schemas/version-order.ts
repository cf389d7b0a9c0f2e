/** Finds the order in which the versions of a struct were written, since users may list them in any order. */
import { type Field, type Fields, hasAlias, type NamesOf, stepBetween } from "./field-aliases.ts";

/** The earlier versions, oldest first. */
type Order = readonly Fields[];

/** Returns the listed order, or else its reverse, unless the aliases contradict both. */
export function listedOrder(earlier: readonly Fields[], current: Fields, namesOf: NamesOf): Order | undefined {
  return [earlier, [...earlier].reverse()].find((order) =>
    [...order, current].every((_, i, versions) => isInPlace(versions, i, namesOf)),
  );
}

/**
 * Returns an order that the aliases allow, for a list that is shuffled or has lost its oldest versions. The aliases of
 * the first version are not checked, because they may refer to those.
 */
export function inferredOrder(earlier: readonly Fields[], current: Fields, namesOf: NamesOf): Order | undefined {
  return [earlier, [...earlier].reverse(), bySimilarity(earlier, current)].find((order) =>
    [...order, current].every((_, i, versions) => i === 0 || isInPlace(versions, i, namesOf)),
  );
}

/** Goes back from the current version, each time to the version that is the fewest edits away. */
function bySimilarity(earlier: readonly Fields[], current: Fields): Fields[] {
  const left = [...earlier];
  const order: Fields[] = [];
  while (left.length > 0) {
    const edits = left.map((fields) => countEdits(fields, order[0] ?? current));
    order.unshift(...left.splice(edits.lastIndexOf(Math.min(...edits)), 1));
  }
  return order;
}

/** Counts the fields that were added or removed, and the aliases that were added. */
function countEdits(before: Fields, after: Fields): number {
  const kept = stepBetween(before, after).size;
  const aliased = after.filter(({ name, aliases }) => aliases?.some((alias) => !hasAlias(before, name, alias)));
  return before.length + after.length - 2 * kept + aliased.length;
}

/** Whether each new alias of a version belongs to a rename, and no rename runs backwards or happens twice. */
function isInPlace(versions: readonly Fields[], i: number, namesOf: NamesOf): boolean {
  const [before = [], fields = [], after = []] = [versions[i - 1], versions[i], versions[i + 1]];
  const [step, nextStep] = [stepBetween(before, fields), stepBetween(fields, after)];
  const removed = before.filter(({ name }) => !step.has(name));
  const returnsLater = ({ name, aliases = [] }: Field): boolean =>
    aliases.some((alias) => versions.slice(i).some((later) => hasAlias(later, name, alias)));
  if (removed.some(returnsLater)) return false;
  if (removed.some(({ name }) => isRenamedLater(name, before, versions.slice(i)))) return false;
  const predecessors = new Map(before.map((field) => [step.get(field.name), field]));
  const removedNames = removed.flatMap(namesOf);
  const freedNames = before.map(({ name }) => name).filter((name) => step.get(name) !== name);
  return fields.every((field) => {
    const { name, aliases = [] } = field;
    const previous = predecessors.get(name);
    if (previous === undefined && removedNames.includes(name)) return false;
    if (previous !== undefined && previous.name !== name) return true;
    // A rolling deployment gives a field its next name as an alias.
    const expected = [name, ...freedNames, ...(previous?.aliases ?? []), nextStep.get(name)];
    return namesOf(field).every((one) => !aliases.includes(one) || expected.includes(one));
  });
}

/** Whether a name next appears as a new alias. Its field was then not removed, and a future version is in between. */
function isRenamedLater(name: string, before: Fields, later: readonly Fields[]): boolean {
  const isAlias = (fields: Fields): boolean => fields.some(({ aliases }) => aliases?.includes(name));
  const next = later.find((fields) => isAlias(fields) || fields.some((field) => field.name === name));
  return next !== undefined && isAlias(next) && !isAlias(before);
}
