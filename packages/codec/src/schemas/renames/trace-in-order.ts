/*
 * Follows the fields of a struct from one version to the next, in a given order of the versions.
 *
 * An old field has two candidates for its current name. Its direct match compares it with the current version alone,
 * by name and then by alias. Its fate follows it through every version in between. Five passes choose between them.
 * A field keeps the first match that it gets, and each current name is given only once.
 *
 * In this example, each column is one field's history, and `phone(tel)` is a field `phone` with the alias `tel`:
 *
 *   v1        name                id    tel             fax             zip
 *   v2        name                id    phone(tel)      fax, telefax    zip, code
 *   v3        name                id    phone(tel)      fax, telefax    code(zip)
 *   current   name, title(name)   id    mobile(phone)   telefax(fax)    postcode(code)
 *
 * Each pass decides one field of v1:
 *
 *   pass   fields                   takes          example           why
 *   1      uncertain rename         direct match   name -> name      `name` lives on, so `title` may just be new
 *   2      not renamed, same name   direct match   id -> id          holds even if a version in between lacks `id`
 *   3      not replaced             fate           tel -> mobile     only the versions in between connect the two
 *   4      not renamed              direct match   fax -> telefax    no rename contradicts the current alias
 *   5      replaced                 fate           zip -> postcode   `code` replaced `zip`, and was then renamed
 *
 * Replaced fields come last, because the replacement's own value is newer. A record of v2 has both `zip` and `code`:
 * pass 3 gives `postcode` to `code`, so `zip` is dropped.
 *
 * The fate of `name` is `title`, which pass 1 overruled. So `name` is reported as ambiguous, and `versioned` warns.
 */
import {
  addedAliases,
  byName,
  type Fields,
  firstMatches,
  predecessorsOf,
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
  /** The names that become another field's alias without a rename. That field takes over when theirs is removed. */
  readonly replacements: Step;
}

interface Fate {
  readonly written: string;
  /** The current name, unless the field was removed. */
  readonly name: string | undefined;
  /** A rename is uncertain if a field with the old name lives on: the new field may merely have been added beside it. */
  readonly firstRename: "certain" | "uncertain" | undefined;
  /** How often the field was replaced by another, whose own value takes precedence. */
  readonly replacementCount: number;
}

/**
 * Returns a function that traces a version of `order`. A field's `direct` match, by name or alias, stands unless a
 * rename disproves it. A version that lacks the field proves nothing, since it may be a rollback, or out of order.
 */
export function tracerOf(order: Order, current: Fields): (fields: Fields, direct: Step) => Trace {
  const end = order.indexOf(current);
  const changes = order.slice(0, end).map((before, i) => changeBetween(before, order[i + 1] as Fields));
  return (fields, direct) => {
    const start = order.indexOf(fields);
    const path = start < end ? changes.slice(start) : [changeBack(fields, current)];
    const fates = fields.map(({ name }) => fateOf(name, path)).sort((a, b) => a.replacementCount - b.replacementCount);
    const matched = (when: (fate: Fate) => boolean): [string, string | undefined][] =>
      fates.filter(when).map(({ written }) => [written, direct.get(written)]);
    const followed = (when: (fate: Fate) => boolean): [string, string | undefined][] =>
      fates.filter(when).map(({ written, name }) => [written, name]);
    const successors = firstMatches([
      ...matched(({ firstRename }) => firstRename === "uncertain"),
      ...matched(({ written, firstRename }) => firstRename === undefined && direct.get(written) === written),
      ...followed(({ replacementCount }) => replacementCount === 0),
      ...matched(({ firstRename }) => firstRename === undefined),
      ...followed(({ replacementCount }) => replacementCount > 0),
    ]);
    const overruled = fates.find(
      ({ written, name, firstRename, replacementCount }) =>
        replacementCount === 0 && (name ?? firstRename) !== undefined && successors.get(written) !== name,
    );
    return { successors, ambiguousName: overruled?.written };
  };
}

function fateOf(written: string, path: readonly Change[]): Fate {
  let name: string | undefined = written;
  let firstRename: Fate["firstRename"];
  let replacement: string | undefined;
  let replacementCount = 0;
  for (const [i, { step, freed, replacements }] of path.entries()) {
    if (name === undefined) break;
    const next: string | undefined = step.get(name);
    if (next !== undefined && next !== name && replacementCount === 0)
      firstRename ??= freed.has(name) || !survives(name, path.slice(i + 1)) ? "certain" : "uncertain";
    replacement = replacements.get(name) ?? (replacement === undefined ? undefined : step.get(replacement));
    if (next === undefined && replacement !== undefined) replacementCount++;
    name = next ?? replacement;
  }
  return { written, name, firstRename, replacementCount };
}

function survives(name: string, path: readonly Change[]): boolean {
  let last: string | undefined = name;
  for (const { step } of path) if (last !== undefined) last = step.get(last);
  return last !== undefined;
}

function changeBetween(before: Fields, after: Fields): Change {
  const step = stepBetween(before, after);
  const predecessors = predecessorsOf(before, step);
  const replacements = new Map<string, string>();
  for (const field of after)
    for (const alias of addedAliases(predecessors.get(field.name), field)) replacements.set(alias, field.name);
  return { step, freed: freedBy(step, after), replacements };
}

/** The change from the next version of a rolling deployment back to the current one. */
function changeBack(next: Fields, current: Fields): Change {
  const step = new Map(Array.from(stepBetween(current, next), ([from, to]) => [to, from]));
  return { step, freed: freedBy(step, current), replacements: new Map() };
}

function freedBy(step: Step, after: Fields): Set<string> {
  const later = byName(after);
  const taken = new Set(step.values());
  return new Set([...step.keys()].filter((name) => !later.has(name) || taken.has(name)));
}
