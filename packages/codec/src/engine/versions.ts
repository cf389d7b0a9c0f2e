/**
 * The messages that this process has declared, by type name. Modules that were generated at different times have their
 * own copies of a shared type, and each must accept what the others decode. Decoded values carry no mark, which would
 * cost time and be lost in a copy, so encoding looks here when it meets a property that it does not declare.
 */
import type { Declaration } from "./types.ts";

interface Version {
  readonly fields: readonly string[];
  readonly def: Declaration;
  /** The embedded IDL of the module that declares it. */
  readonly idl: { readonly files?: object } | undefined;
}

/**
 * How many versions with equal fields and file names are kept, so that loading a file again and again takes no more
 * memory. Those of other modules are no copies: their enums and oneofs may differ.
 */
const maxCopies = 4;

const versions = /* @__PURE__ */ new Map<string, Version[]>();

/** Records the declaration of a message. */
export function addVersion(typeName: string, version: Version): void {
  const known = versions.get(typeName) ?? [];
  const keyOf = ({ fields, idl }: Version): string => [fields, Object.keys(idl?.files ?? {})].join();
  const copies = known.filter((one) => keyOf(one) === keyOf(version));
  versions.set(typeName, [version, ...known.filter((one) => one !== copies[maxCopies - 1])]);
}

/** The versions of a type that has `fields`, newest first. A namesake without a common field is another type. */
export function versionsOf(typeName: string | undefined, fields: readonly string[]): readonly Version[] {
  const known = (typeName === undefined ? undefined : versions.get(typeName)) ?? [];
  return known.filter((one) => fields.length === 0 || one.fields.some((name) => fields.includes(name)));
}
