/**
 * Finds the names that Pipit resolves differently from Thrift's compiler. They only get a warning, because values that
 * were stored with Pipit's choice would be misread with the compiler's.
 */
import { type Declared, encodesLike } from "./same-encoding.ts";
import type { Scope } from "./scope.ts";
import type { TypeReference } from "./unlinked.ts";

/** Returns a warning for each such name that a linked file uses. */
export function ambiguousNames(scope: Scope): readonly string[] {
  const { source, includes, typedefs, constants, fields, functions, services } = scope.parsed;
  const declaresUuid = typeIn(scope, "uuid") !== undefined;
  if (!declaresUuid && new Set(includes.map(({ prefix }) => prefix)).size === includes.length) return [];
  const references = [...typedefs, ...constants, ...fields].map(({ type }) => type);
  const types = new Set([...references, ...functions.map(({ returns }) => returns)].flatMap(namesIn));
  const bases = new Set(services.flatMap(({ base }) => base?.name ?? []));
  const warnings = [
    ...(declaresUuid && types.has("uuid") ? [uuidWarning] : []),
    ...[...types].flatMap((name) => includeWarning(scope, name, typeIn) ?? []),
    ...[...bases].flatMap((name) => includeWarning(scope, name, (owner, own) => owner.services.get(own)) ?? []),
  ];
  return warnings.map((text) => `${source.path || "The .thrift"} ${text}`);
}

const uuidWarning =
  "declares its own type uuid, but Pipit encodes its fields with Thrift's built-in uuid, which peers that were " +
  "generated from this file cannot read. Rename the type and its uses, as to Uuid. That changes the bytes: to keep " +
  "reading values that Pipit has stored, delete the declaration instead";

function namesIn(type: TypeReference): readonly string[] {
  if (typeof type === "string") return [type];
  if ("name" in type) return [type.name];
  return type.kind === "map" ? [...namesIn(type.key), ...namesIn(type.of)] : namesIn(type.of);
}

function typeIn({ types, typedefs }: Scope, name: string): Declared | undefined {
  return types.get(name) ?? typedefs.get(name)?.typedef.type;
}

/** Returns a warning if the first and the last include of one prefix declare `name` with different encodings. */
function includeWarning(
  scope: Scope,
  name: string,
  lookUp: (owner: Scope, name: string) => Declared | undefined,
): string | undefined {
  const found = [...scope.candidates(name)].flatMap(([owner, own]) => {
    const declared = lookUp(owner, own);
    return declared === undefined ? [] : [{ owner, declared }];
  });
  const [first, last] = [found[0], found.at(-1)];
  if (first === undefined || last === undefined || first.owner === scope) return undefined;
  if (encodesLike(first.declared, last.declared) && encodesLike(last.declared, first.declared)) return undefined;
  // The compiler refuses includes of one prefix that share a constant or an enum value, so no peer has its choice.
  const taken = new Set(valueNames(first.owner));
  if (valueNames(last.owner).some((value) => taken.has(value))) return undefined;
  const [ours, theirs] = [first.owner.parsed.source.path, last.owner.parsed.source.path];
  return (
    `uses ${name}, which two of its includes declare differently. Pipit takes it from ${ours}, and Thrift's ` +
    `compiler from ${theirs}. Rename one of these files. Values that Pipit has stored have the encoding of ${ours}`
  );
}

function valueNames({ constants, types }: Scope): readonly string[] {
  const enums = [...types.values()].filter((type) => type.kind === "enum");
  return [...constants.keys(), ...enums.flatMap(({ name, values }) => values.map((value) => `${name}.${value.name}`))];
}
