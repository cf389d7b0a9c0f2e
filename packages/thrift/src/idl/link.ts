import { failAt } from "@pipit/formats/internal";
import { assertNoAmbiguousNames } from "./ambiguous-names.ts";
import { TypeLinker } from "./link-types.ts";
import { ValueLinker } from "./link-values.ts";
import type { Thrift, ThriftService } from "./model.ts";
import type { Scope } from "./scope.ts";

/** Resolves the names in all files. @throws SyntaxError for an unknown or ambiguous name */
export function link(scopes: readonly Scope[]): Thrift {
  const types = new TypeLinker();
  const values = new ValueLinker();
  for (const scope of scopes) linkTypes(scope, types);
  // Struct defaults need the types of their fields, which may be declared in another file.
  for (const scope of scopes) linkValues(scope, values);
  for (const scope of scopes) linkServices(scope);
  assertNoCycles(scopes);
  for (const scope of scopes) assertNoAmbiguousNames(scope);
  return { files: scopes.map(({ parsed }) => parsed.file) };
}

function linkTypes(scope: Scope, types: TypeLinker): void {
  const { source, typedefs, constants, fields, functions } = scope.parsed;
  for (const { typedef, type } of typedefs) typedef.type = types.typeOf(scope, type);
  for (const { constant, type } of constants) constant.type = types.typeOf(scope, type);
  for (const { function: one, returns } of functions) one.returns = types.typeOf(scope, returns);
  for (const { field, type, isThrown } of fields) {
    field.type = types.typeOf(scope, type);
    if (isThrown && (typeof field.type === "string" || field.type.kind !== "exception")) {
      failAt(source, field.span.start, `${field.name} cannot be thrown: its type is not an exception`);
    }
  }
}

function linkValues(scope: Scope, values: ValueLinker): void {
  const { constants, fields } = scope.parsed;
  for (const { constant, value } of constants) constant.value = values.valueOf(scope, value, constant.type);
  for (const { field, value } of fields) {
    if (value !== undefined) field.default = values.valueOf(scope, value, field.type);
  }
}

function linkServices(scope: Scope): void {
  for (const { service, base } of scope.parsed.services) {
    if (base === undefined) continue;
    for (const [owner, name] of scope.candidates(base.name)) service.extends ??= owner.services.get(name);
    if (service.extends === undefined) scope.unknown(base, "service");
  }
}

/** Rejects services that extend themselves, directly or indirectly. */
function assertNoCycles(scopes: readonly Scope[]): void {
  const checked = new Set<ThriftService>();
  for (const { parsed } of scopes) {
    for (const service of parsed.file.services) {
      const path = new Set<ThriftService>();
      for (let one: ThriftService | undefined = service; one !== undefined && !checked.has(one); one = one.extends) {
        if (path.has(one)) failAt(parsed.source, service.span.start, `the service ${one.name} extends itself`);
        path.add(one);
      }
      for (const one of path) checked.add(one);
    }
  }
}
