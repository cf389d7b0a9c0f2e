import type { Draft, Reference, Source } from "@pipit/formats/internal";
import type {
  ThriftConstant,
  ThriftEnum,
  ThriftField,
  ThriftFile,
  ThriftFunction,
  ThriftInclude,
  ThriftScalar,
  ThriftService,
  ThriftStruct,
  ThriftType,
  ThriftTypedef,
} from "./model.ts";

/** A type as written, before names are resolved. */
export type TypeReference =
  | ThriftScalar
  | Reference
  | { readonly kind: "list" | "set"; readonly of: TypeReference; readonly at: number }
  | { readonly kind: "map"; readonly key: TypeReference; readonly of: TypeReference; readonly at: number };

/** A constant value as written, before it is checked against its type. */
export type Literal = { readonly at: number } & (
  | { readonly kind: "number" | "text" | "name"; readonly text: string }
  | { readonly kind: "list"; readonly items: readonly Literal[] }
  | { readonly kind: "map"; readonly entries: readonly (readonly [key: Literal, value: Literal])[] }
);

/** One file before the names in it are resolved. */
export interface ParsedFile extends Unlinked {
  readonly source: Source;
  readonly file: ThriftFile;
}

/** The parsed declarations of a `.thrift` file whose type names and values still have to be resolved. */
export interface Unlinked {
  readonly includes: Draft<ThriftInclude>[];
  readonly types: (ThriftStruct | ThriftEnum)[];
  readonly typedefs: { readonly typedef: Draft<ThriftTypedef>; readonly type: TypeReference }[];
  readonly constants: {
    readonly constant: Draft<ThriftConstant>;
    readonly type: TypeReference;
    readonly value: Literal;
  }[];
  readonly fields: UnlinkedField[];
  readonly functions: { readonly function: Draft<ThriftFunction>; readonly returns: TypeReference }[];
  readonly services: { readonly service: Draft<ThriftService>; readonly base: Reference | undefined }[];
}

export interface UnlinkedField {
  readonly field: Draft<ThriftField>;
  readonly type: TypeReference;
  readonly value: Literal | undefined;
  /** Whether the field is in a `throws` clause, so its type must be an exception. */
  readonly isThrown: boolean;
}

/** The placeholder for the type of a field, constant or typedef until its type name is resolved. */
export const unknownType: ThriftType = "bool";
