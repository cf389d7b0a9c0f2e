/*
 * Finds the order in which the versions of a struct were written, since users may list them in any order.
 *
 * In this example, `phone(tel)` is a field `phone` with the alias `tel`. Each version is one edit after the previous:
 *
 *   v1        tel
 *   v2        phone(tel)           a rename
 *   v3        phone(tel), tel      a new field reuses the name
 *   current   mobile(phone), tel   another rename
 *
 * The order matters here, because the `tel` of v1 is today's `mobile`, and the `tel` of v3 is today's `tel`.
 * `listedOrders` reads the list forwards and backwards, and keeps the orders that the aliases allow:
 *
 *   earlier      likely orders         why
 *   v1, v2, v3   v1, v2, v3, current   backwards, the rename of `tel` would be undone without an alias
 *   v3, v2, v1   v1, v2, v3, current   the same list, newest first
 *   v2, v1, v3   none                  in both directions, `phone(tel)` disappears and returns
 *   v1, v3, v2   v1, v3, v2, current   wrong, but possible: the new `tel` was removed, and then added again
 *
 * If no order is likely and a name is reused, `traceFields` calls `guessedOrders`. For the third list, that goes back
 * from the current version, which is one edit after v3, and two after v1 or v2. Then v3 is one edit after v2, and two
 * after v1. So the guess is v1, v2, v3, current.
 */
import {
  addedAliases,
  byName,
  type Field,
  type Fields,
  type NamesOf,
  predecessorsOf,
  stepBetween,
} from "./field-aliases.ts";

/** All versions, oldest first. In a rolling deployment, the next version follows the current one. */
export type Order = readonly Fields[];

export interface ListedOrders {
  readonly likely: readonly Order[];
  /** The orders that start with the same version, but take more edits. */
  readonly unlikely: readonly Order[];
}

/**
 * Returns the ways to read the list that the aliases allow, the likeliest first: oldest first or newest first, and with
 * or without the next version of a rolling deployment.
 *
 * @param mayLackOldest whether the aliases of the first version may refer to versions that are no longer listed
 */
export function listedOrders(earlier: Order, current: Fields, namesOf: NamesOf, mayLackOldest: boolean): ListedOrders {
  const lists = [earlier, [...earlier].reverse()];
  // The current version must be able to read the next, so it has the reverse alias for each of its renames.
  const endsWithNext = (list: Order): boolean =>
    [...stepBetween(current, list.at(-1) ?? [])].every(([from, to]) => from === to || hasAlias(current, from, to));
  const possible = [
    ...lists.map((list) => [...list, current]),
    ...lists.filter(endsWithNext).map((list) => [...list.slice(0, -1), current, ...list.slice(-1)]),
  ].filter((order) => fitsAfterFirst(order, namesOf));
  const edits = possible.map((order) => sum(order.slice(1).map((fields, i) => countEdits(order[i] ?? [], fields))));
  const likely = possible.filter((_, i) => (edits[i] as number) <= (edits[0] as number));
  const complete = likely.filter((order) => isInPlace(order, 0, namesOf));
  return {
    likely: complete.length === 0 && mayLackOldest ? likely : complete,
    unlikely: possible.filter((order) => !likely.includes(order) && order[0] === likely[0]?.[0]),
  };
}

/**
 * Guesses the order of a shuffled list: goes back from the current version, each time to the version that is the fewest
 * edits away. Returns nothing if the aliases contradict the result.
 */
export function guessedOrders(earlier: Order, current: Fields, namesOf: NamesOf): Order[] {
  const left = [...earlier];
  const order = [current];
  while (left.length > 0) {
    const edits = left.map((fields) => countEdits(fields, order[0] as Fields));
    order.unshift(...left.splice(edits.lastIndexOf(Math.min(...edits)), 1));
  }
  return fitsAfterFirst(order, namesOf) ? [order] : [];
}

/** Counts the fields that were added, removed or renamed, other new aliases, and aliases that gave way to a field. */
function countEdits(before: Fields, after: Fields): number {
  const step = stepBetween(before, after);
  const predecessors = predecessorsOf(before, step);
  const names = byName(after);
  const renames = [...step].filter(([from, to]) => from !== to);
  const aliases = after.flatMap((field) => {
    const previous = predecessors.get(field.name);
    const dropped = previous?.name === field.name ? addedAliases(field, previous) : [];
    return [...addedAliases(previous, field), ...dropped.filter((alias) => names.has(alias))];
  });
  return before.length + after.length - 2 * step.size + renames.length + aliases.length;
}

function fitsAfterFirst(order: Order, namesOf: NamesOf): boolean {
  return order.every((_, i) => i === 0 || isInPlace(order, i, namesOf));
}

/** Whether each new alias of a version has a reason, and no rename runs backwards or happens twice. */
function isInPlace(order: Order, i: number, namesOf: NamesOf): boolean {
  const [before = [], fields = [], after = []] = [order[i - 1], order[i], order[i + 1]];
  const step = stepBetween(before, fields);
  const nextStep = stepBetween(fields, after);
  const predecessors = predecessorsOf(before, step);
  const removed = before.filter(({ name }) => !step.has(name));
  const returnsLater = ({ name, aliases = [] }: Field): boolean =>
    aliases.some((alias) => order.slice(i).some((later) => hasAlias(later, name, alias)));
  if (removed.some(returnsLater)) return false;
  const removedNames = new Set(removed.flatMap(namesOf));
  const hasReason = (field: Field, alias: string): boolean =>
    alias === field.name ||
    // No listed version has this name.
    !namesOf(field).includes(alias) ||
    // A rolling deployment gives a field its next name as an alias.
    alias === nextStep.get(field.name) ||
    // A field replaces another, and both are declared for a while. It gets the alias at the start or the end of that.
    (predecessors.has(field.name)
      ? removed.some((old) => inheritsAlias(field, old, alias))
      : step.get(alias) === alias);
  return fields.every(
    (field) =>
      (predecessors.has(field.name) || !removedNames.has(field.name)) &&
      addedAliases(predecessors.get(field.name), field).every((alias) => hasReason(field, alias)),
  );
}

/** Whether `field` replaces a removed field, and `alias` was that field's name or one of its aliases. */
function inheritsAlias(field: Field, { name, aliases = [] }: Field, alias: string): boolean {
  return field.aliases?.includes(name) === true && [name, ...aliases].includes(alias);
}

function hasAlias(fields: Fields, name: string, alias: string): boolean {
  return fields.some((field) => field.name === name && field.aliases?.includes(alias));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
