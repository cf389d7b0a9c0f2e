import { failAt } from "@pipit/formats/internal";
import { camelCase } from "../model/names.ts";
import type { ProtoDeclaration, ProtoEnum, ProtoFile, ProtoMessage } from "../model/proto.ts";
import { joinNames, type ParsedFile } from "../model/unlinked.ts";

/** A name that a file declares. Everything in one message or package shares one namespace. */
export interface DeclaredName {
  /** The fully qualified name of the declaration, such as `shop.v1.Order.note`. */
  readonly name: string;
  readonly span: ProtoDeclaration["span"];
  /** The enum, if the name is an enum value. Values are siblings of their enum, not children. */
  readonly ofEnum?: ProtoEnum;
}

/** Yields all names that a file declares: types, fields, enum values, services and methods. */
export function* declaredNames({ package: scope, types, services, extensions }: ProtoFile): Iterable<DeclaredName> {
  yield* namesIn(scope, types, extensions);
  for (const service of services) {
    yield service;
    for (const { name, span } of service.methods) yield { name: joinNames(service.name, name), span };
  }
}

function* namesIn(
  scope: string,
  types: readonly (ProtoMessage | ProtoEnum)[],
  members: readonly (ProtoDeclaration & { readonly name: string })[],
): Iterable<DeclaredName> {
  for (const { name, span } of members) yield { name: joinNames(scope, name), span };
  for (const type of types) {
    yield type;
    if (type.kind === "enum") {
      for (const { name, span } of type.values) yield { name: joinNames(scope, name), span, ofEnum: type };
      continue;
    }
    const { name, fields, oneofs, extensions } = type;
    yield* namesIn(name, type.types, [...fields, ...oneofs, ...extensions]);
    for (const field of fields) {
      if (field.cardinality === "map") yield { name: joinNames(name, entryName(field.name)), span: field.span };
    }
  }
}

/** The name of a map field's entry message: `PricesEntry` for `prices`. */
export function entryName(field: string): string {
  const camel = camelCase(field);
  return `${camel.charAt(0).toUpperCase()}${camel.slice(1)}Entry`;
}

/** Checks that full names are unique. @throws SyntaxError for a name that is declared twice, in one file or in two */
export function checkNames(files: Iterable<ParsedFile>): void {
  const names = new Map<string, { readonly path: string; readonly ofEnum: ProtoEnum | undefined }>();
  for (const { source, file } of files) {
    for (const { name, span, ofEnum } of declaredNames(file)) {
      const other = names.get(name);
      if (other !== undefined) {
        const where = other.path === file.path ? "" : ` in ${other.path || "the main file"}`;
        const isSibling = (ofEnum ?? other.ofEnum) !== undefined && ofEnum !== other.ofEnum;
        const hint = isSibling ? ". Enum values are siblings of their enum, so prefix them with its name" : "";
        failAt(source, span.start, `${name} is already declared${where}${hint}`);
      }
      names.set(name, { path: file.path, ofEnum });
    }
  }
}
