/** What `migrated` needs to know about the version that a versioned codec writes. */
import type { Schema } from "../engine/schema.ts";

/** A decoded value, and the bytes that it was decoded from. */
export interface DecodedRecord {
  readonly value: unknown;
  readonly bytes: Uint8Array;
}

/** The version that a result of `versioned` or `migrated` writes. */
export interface WrittenVersion {
  /** Returns its type graph. */
  readonly schema: () => Schema;
  /** Converts a record of any known version to this one, and decodes it. */
  readonly read: (bytes: Uint8Array) => DecodedRecord;
  /** Decodes a record of this version without its validators. Undefined unless the version is `checked`. */
  readonly decodeUnchecked: ((bytes: Uint8Array) => unknown) | undefined;
}

/** All installed copies of this package share the key. It is no member of `VersionedCodec`, which users implement. */
const versionKey: symbol = /* @__PURE__ */ Symbol.for("@pipit/codec.writtenVersion");

/** Records on `codec` the version that it writes. */
export function withWrittenVersion<C extends object>(codec: C, version: WrittenVersion): C {
  return Object.defineProperty(codec, versionKey, { value: version });
}

/** Returns what {@link withWrittenVersion} recorded, or `undefined` for any other value. */
export function writtenVersionOf(codec: unknown): WrittenVersion | undefined {
  return (codec as Record<symbol, WrittenVersion> | null | undefined)?.[versionKey];
}
