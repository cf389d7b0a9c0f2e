import type { Draft, Reference, Source } from "@pipit/idl/internal";
import type { ProtoEnum, ProtoField, ProtoFile, ProtoMessage, ProtoMethod, ProtoOption } from "./proto.ts";

/** Where a declaration stands: names are looked up from here outwards, and features of editions hold for all that is inside. */
export interface Scope {
  /** Full name of the package or message; that of the message for a oneof. */
  readonly name: string;
  readonly options: readonly ProtoOption[];
  readonly parent: Scope | undefined;
}

/** A field whose type is still a name. */
export interface UnlinkedField {
  readonly field: Draft<ProtoField>;
  readonly scope: Scope;
  readonly type: Reference;
  /** The bytes of `[default = "…"]`, which need not be text. */
  readonly defaultBytes: Uint8Array | undefined;
  /** For an extension the message that it extends. */
  readonly extendee: Reference | undefined;
}

/** An `rpc` whose messages are still names. */
export interface UnlinkedMethod {
  readonly method: Draft<ProtoMethod>;
  readonly scope: Scope;
  readonly request: Reference;
  readonly response: Reference;
}

/** An enum of which is not yet known whether it is closed. */
export interface UnlinkedEnum {
  readonly type: Draft<ProtoEnum>;
  readonly scope: Scope;
}

/** What linking must complete. */
export interface Unlinked {
  readonly fields: UnlinkedField[];
  readonly methods: UnlinkedMethod[];
  readonly enums: UnlinkedEnum[];
  readonly messages: ProtoMessage[];
}

/** A file with all that can be said without its imports. */
export interface ParsedFile extends Unlinked {
  readonly source: Source;
  readonly file: ProtoFile;
}

/** Name of what is declared inside `scope`. */
export function joinNames(scope: string, name: string): string {
  return scope === "" ? name : `${scope}.${name}`;
}
