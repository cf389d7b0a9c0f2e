import type { Draft, Reference, Source } from "@pipit/formats/internal";
import type { ProtoEnum, ProtoField, ProtoFile, ProtoMessage, ProtoMethod, ProtoOption } from "./proto.ts";

/** A lexical scope. Names are resolved from here outwards, and edition features apply to everything inside. */
export interface Scope {
  /** The full name of the package or message that forms the scope. A oneof's scope has the name of its message. */
  readonly name: string;
  readonly options: readonly ProtoOption[];
  readonly parent: Scope | undefined;
}

/** A field whose type name is not resolved yet. */
export interface UnlinkedField {
  readonly field: Draft<ProtoField>;
  readonly scope: Scope;
  readonly type: Reference;
  /** The bytes of `[default = "…"]`, which need not be valid UTF-8. */
  readonly defaultBytes: Uint8Array | undefined;
  /** The extended message, if the field is an extension. */
  readonly extendee: Reference | undefined;
}

/** An `rpc` whose request and response names are not resolved yet. */
export interface UnlinkedMethod {
  readonly method: Draft<ProtoMethod>;
  readonly scope: Scope;
  readonly request: Reference;
  readonly response: Reference;
}

/** A parsed enum whose `enum_type` feature (open or closed) is not resolved yet. */
export interface UnlinkedEnum {
  readonly type: Draft<ProtoEnum>;
  readonly scope: Scope;
}

/** The parsed declarations whose type names and features still have to be resolved and validated. */
export interface Unlinked {
  readonly fields: UnlinkedField[];
  readonly methods: UnlinkedMethod[];
  readonly enums: UnlinkedEnum[];
  readonly messages: ProtoMessage[];
}

/** A parsed file, before its names are resolved against its imports. */
export interface ParsedFile extends Unlinked {
  readonly source: Source;
  readonly file: ProtoFile;
}

/** The full name of a declaration inside `scope`. */
export function joinNames(scope: string, name: string): string {
  return scope === "" ? name : `${scope}.${name}`;
}
