/**
 * Refuses a name that two includes of one prefix declare differently. Thrift's compiler takes the last declaration,
 * but stored values have the encoding of the first, so either choice could swap values.
 */
import { failAt, type Reference } from "@pipit/formats/internal";
import { type Declared, encodesLike } from "./same-encoding.ts";
import type { Scope } from "./scope.ts";
import type { TypeReference } from "./unlinked.ts";

type LookUp = (owner: Scope, name: string) => Declared | undefined;

/** Checks the names that a linked file uses. @throws SyntaxError that names both includes */
export function assertNoAmbiguousNames(scope: Scope): void {
  const { includes, typedefs, constants, fields, functions, services } = scope.parsed;
  if (new Set(includes.map(({ prefix }) => prefix)).size === includes.length) return;
  const types = [...typedefs, ...constants, ...fields].map(({ type }) => type);
  const references = [...types, ...functions.map(({ returns }) => returns)].flatMap(referencesIn);
  for (const reference of new Map(references.map((one) => [one.name, one])).values()) {
    assertUnambiguous(scope, reference, typeIn);
  }
  for (const { base } of services) {
    if (base !== undefined) assertUnambiguous(scope, base, (owner, name) => owner.services.get(name));
  }
}

function referencesIn(type: TypeReference): readonly Reference[] {
  if (typeof type === "string") return [];
  if ("name" in type) return [type];
  return type.kind === "map" ? [...referencesIn(type.key), ...referencesIn(type.of)] : referencesIn(type.of);
}

function typeIn({ types, typedefs }: Scope, name: string): Declared | undefined {
  return types.get(name) ?? typedefs.get(name)?.typedef.type;
}

function assertUnambiguous(scope: Scope, { name, at }: Reference, lookUp: LookUp): void {
  const found = [...scope.candidates(name)].flatMap(([owner, own]) => {
    const declared = lookUp(owner, own);
    return declared === undefined ? [] : [{ owner, declared }];
  });
  const [first, last] = [found[0], found.at(-1)];
  if (first === undefined || last === undefined || first.owner === scope) return;
  if (encodesLike(first.declared, last.declared) && encodesLike(last.declared, first.declared)) return;
  const [firstPath, lastPath] = [first.owner.parsed.source.path, last.owner.parsed.source.path];
  const text =
    `${name} is declared differently in ${firstPath} and ${lastPath}. Rename one of these files. ` +
    `Values that Pipit has stored have the encoding of ${firstPath}`;
  failAt(scope.parsed.source, at, text);
}
