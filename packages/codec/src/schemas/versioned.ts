/** Messages that name their schema, as in Avro's single-object encoding (docs/codec-format.md, section 10). */
import { CodecError, isCodecError } from "../bytes/codec-error.ts";
import { allocate } from "../bytes/writer.ts";
import { assertOptions } from "../engine/assert-options.ts";
import { declarationOf } from "../engine/children.ts";
import { type Schema, schemaOf } from "../engine/schema.ts";
import type { CodecOf, Decoder, Types } from "../engine/types.ts";
import { assertBytes } from "../engine/values.ts";
import { enumConflicts } from "./enum-conflicts.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { type HasDef, isCodec, readerOf } from "./reader-of.ts";

/** The first bytes of a versioned message. 0xc1 is never valid in UTF-8, so no text or JSON starts with it. */
const marker = [0xc1, 0x01];
/** The size of the marker and the schema's fingerprint. */
const prefixBytes = 10;

/** Options of {@link versioned}. */
export interface VersionedOptions {
  /**
   * The other schemas that stored messages were written with, in any order. Each is a codec, or a saved `codec.schema`.
   * Default: none.
   */
  readonly earlier?: readonly (Schema | HasDef)[] | undefined;
}

/** Encodes values for storage, and decodes those of all known schema versions. */
export interface VersionedCodec<T, I = T> {
  /**
   * Encodes `value` after a 10-byte prefix that identifies the schema. The result owns its memory. It is a `Buffer` on
   * Node, and a plain `Uint8Array` in browsers.
   *
   * @throws CodecError with the path of the part that does not match the schema
   */
  readonly encode: (
    value: I,
  ) => typeof globalThis extends { Buffer: { alloc(size: number): infer B } } ? B : ReturnType<Uint8Array["slice"]>;
  /**
   * Decodes a message of any known version to a value of the current schema.
   *
   * @throws CodecError `incompatible` for an unknown version, `malformed` for bytes without the prefix, or as the
   *   codec's `decode` does
   */
  readonly decode: (bytes: Uint8Array) => T;
}

/** One schema that messages may be written with. */
interface Version {
  /** The name for error messages, such as `earlier[0]`. */
  readonly label: string;
  readonly schema: Schema;
  readonly prefix: Uint8Array;
  readonly decoder: Decoder<unknown>;
}

/**
 * Wraps a codec for values that outlive their schema, in a cache, database or queue. Each message starts with its
 * schema's fingerprint, and earlier versions are read through `readerOf`. It cannot detect a changed default, or an
 * optional field that was renamed without an alias.
 *
 * @example
 * const StoredOrder = versioned(Order, { earlier: [OrderV1] });
 * await redis.set(key, StoredOrder.encode(order));
 * @throws CodecError `incompatible` if `codec` cannot read an earlier version, or `schema` if a saved schema is invalid
 */
export function versioned<X extends Types>(
  codec: CodecOf<X>,
  options: VersionedOptions = {},
): VersionedCodec<X["output"], X["input"]> {
  const current = versionOf("the current schema", schemaOf(declarationOf(codec, "versioned")), codec);
  if (Array.isArray(options) || !Array.isArray(options?.earlier ?? [])) {
    throw new TypeError("versioned takes the earlier versions as an option: { earlier: [OrderV1] }");
  }
  assertOptions("versioned", options, "earlier");
  const versions = [current];
  for (const [i, given] of (options.earlier ?? []).entries()) {
    const version = earlierVersion(`earlier[${i}]`, given, codec);
    for (const other of versions) {
      if (other === current || startsWith(other.prefix, version.prefix)) assertSameEnums(version, other);
    }
    versions.push(version);
  }
  return {
    encode(value) {
      const body = codec.encode(value, { copy: false });
      const bytes = allocate(prefixBytes + body.length);
      bytes.set(current.prefix);
      bytes.set(body, prefixBytes);
      return bytes as never;
    },
    decode(bytes) {
      assertBytes(bytes);
      const version = versions.find(({ prefix }) => startsWith(bytes, prefix));
      if (version === undefined) throw prefixError(bytes);
      return version.decoder.decode(bytes.subarray(prefixBytes));
    },
  };
}

function versionOf(label: string, schema: Schema, decoder: Decoder<unknown>): Version {
  const fingerprint = Array.from(fingerprintOf({ schema }).matchAll(/../g), ([digits]) => Number.parseInt(digits, 16));
  return { label, schema, prefix: Uint8Array.of(...marker, ...fingerprint), decoder };
}

function earlierVersion(label: string, given: Schema | HasDef, codec: CodecOf<Types>): Version {
  if (!isCodec(given) && typeof (given as Partial<VersionedCodec<unknown>> | null)?.decode === "function") {
    throw new CodecError("schema", `${label} has no schema. If it is a result of versioned(), pass the codec inside`);
  }
  try {
    const schema = isCodec(given) ? schemaOf(given["~def"]) : given;
    return versionOf(label, schema, readerOf(codec, schema));
  } catch (error) {
    if (!isCodecError(error)) throw error;
    const advice =
      error.code === "schema"
        ? "Pass a codec, or its saved schema after JSON.parse"
        : "Make new fields optional, keep types and enum values, and give renamed fields an alias";
    throw new CodecError(error.code, `the current schema cannot read ${label}: ${error.detail}. ${advice}`);
  }
}

function assertSameEnums(version: Version, other: Version): void {
  const conflicts = enumConflicts(version.schema, other.schema);
  if (conflicts.length === 0) return;
  throw new CodecError(
    "incompatible",
    `${version.label} and ${other.label} have conflicting enum numbers: ${conflicts.join("; ")}. ` +
      "Keep the number of each value. To rename a value, list its old name after the new one, with the same number",
  );
}

function startsWith(bytes: Uint8Array, prefix: ArrayLike<number>): boolean {
  for (let i = 0; i < prefix.length; i++) if (bytes[i] !== prefix[i]) return false;
  return true;
}

/** Explains why `bytes` do not start with the prefix of a known version. */
function prefixError(bytes: Uint8Array): CodecError {
  if (!startsWith(bytes, marker)) {
    return new CodecError(
      "malformed",
      "the bytes have no version prefix. If a plain codec wrote them, decode them with that codec, and store them " +
        "again through versioned(). Otherwise, check that they were stored and read as binary data, not as text",
    );
  }
  if (bytes.length < prefixBytes) return new CodecError("truncated", "the bytes end inside the version prefix");
  const digits = Array.from(bytes.subarray(marker.length, prefixBytes), (byte) => byte.toString(16).padStart(2, "0"));
  return new CodecError(
    "incompatible",
    `unknown schema version ${digits.join("")}. Add the schema with this fingerprint to the "earlier" option of ` +
      "versioned(), or upgrade this program if a newer one wrote the message",
  );
}
