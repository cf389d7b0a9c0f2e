/** Follows the fields of a struct from one version to the next, in a given order of the versions. */
import {
  addedAliases,
  byName,
  type Fields,
  firstMatches,
  matchByName,
  type Step,
  stepBetween,
} from "./field-aliases.ts";
import type { Order } from "./version-order.ts";

/** What became of the fields of one version. */
export interface Trace {
  /** The current name of each field that still exists. */
  readonly successors: Step;
  /** A field that may have had another history, so that its successor is unreliable. */
  readonly ambiguousName: string | undefined;
}

/** The changes from one version to the next. */
interface Change {
  readonly step: Step;
  /** The names that the next version omits, or gives to another field by a rename. */
  readonly freed: ReadonlySet<string>;
  /** For a removed field, the field that replaces it by taking its name as an alias. */
  readonly replacements: Step;
}

interface Fate {
  readonly written: string;
  /** The current name, unless the field was removed. */
  readonly name: string | undefined;
  /** A rename is uncertain if a field with the old name lives on: the new field may merely have been added beside it. */
  readonly firstRename: "certain" | "uncertain" | undefined;
  readonly isReplaced: boolean;
}

/**
 * Returns a function that traces a version of `order`. A field's match by name or alias stands unless a rename
 * disproves it. A version that lacks the field proves nothing, since it may be a rollback, or out of order.
 */
export function tracerOf(order: Order, current: Fields): (fields: Fields) => Trace {
  const end = order.indexOf(current);
  const changes = order.slice(0, end).map((before, i) => changeBetween(before, order[i + 1] as Fields));
  return (fields) => {
    const start = order.indexOf(fields);
    const path = start < end ? changes.slice(start) : [changeBack(fields, current)];
    const direct = matchByName(fields, current);
    const fates = fields.map(({ name }) => fateOf(name, path));
    const matched = (when: (fate: Fate) => boolean): [string, string | undefined][] =>
      fates.filter(when).map(({ written }) => [written, direct.get(written)]);
    const followed = (when: (fate: Fate) => boolean): [string, string | undefined][] =>
      fates.filter(when).map(({ written, name }) => [written, name]);
    const successors = firstMatches([
      ...matched(({ firstRename }) => firstRename === "uncertain"),
      ...matched(({ written, firstRename }) => firstRename === undefined && direct.get(written) === written),
      ...followed(({ isReplaced }) => !isReplaced),
      ...matched(({ firstRename }) => firstRename === undefined),
      ...followed(({ isReplaced }) => isReplaced),
    ]);
    const overruled = fates.find(
      ({ written, name, firstRename, isReplaced }) =>
        !isReplaced && (name ?? firstRename) !== undefined && successors.get(written) !== name,
    );
    return { successors, ambiguousName: overruled?.written };
  };
}

function fateOf(written: string, path: readonly Change[]): Fate {
  let name: string | undefined = written;
  let firstRename: Fate["firstRename"];
  let isReplaced = false;
  for (const [i, { step, freed, replacements }] of path.entries()) {
    if (name === undefined) break;
    const next: string | undefined = step.get(name);
    if (next !== undefined && next !== name)
      firstRename ??= freed.has(name) || !survives(name, path.slice(i + 1)) ? "certain" : "uncertain";
    isReplaced ||= replacements.has(name);
    name = next ?? replacements.get(name);
  }
  return { written, name, firstRename, isReplaced };
}

function survives(name: string, path: readonly Change[]): boolean {
  return (
    path.reduce<string | undefined>((last, { step }) => (last === undefined ? last : step.get(last)), name) !==
    undefined
  );
}

function changeBetween(before: Fields, after: Fields): Change {
  const step = stepBetween(before, after);
  const [earlier, later] = [byName(before), byName(after)];
  const replacements = new Map<string, string>();
  for (const [from, to] of step) {
    const aliases = addedAliases(earlier.get(from), later.get(to) ?? { name: to });
    for (const alias of aliases) if (earlier.has(alias) && !step.has(alias)) replacements.set(alias, to);
  }
  return { step, freed: freedBy(step, after), replacements };
}

/** The change from the next version of a rolling deployment back to the current one. */
function changeBack(next: Fields, current: Fields): Change {
  const step = new Map(Array.from(stepBetween(current, next), ([from, to]) => [to, from]));
  return { step, freed: freedBy(step, current), replacements: new Map() };
}

function freedBy(step: Step, after: Fields): Set<string> {
  const [later, taken] = [byName(after), new Set(step.values())];
  return new Set([...step.keys()].filter((name) => !later.has(name) || taken.has(name)));
}
