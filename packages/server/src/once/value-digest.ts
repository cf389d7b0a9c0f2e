import { sha256Hex } from "./digest.ts";

/** When hashing a request, nested objects with a longer text are replaced by their hash, to keep the cost linear. */
const maxTextLength = 512;

/** Matches printable ASCII without `"` and `\`, which is quoted much faster without `JSON.stringify`. */
const needsNoEscapes = /^[ !#-[\]-~]*$/;

/** A cache of the hashes of large objects, since a Hessian2 message can refer to one object many times. */
type Hashes = Map<object, string>;

/**
 * SHA-256 of a decoded request, in hex. It does not depend on the order of object keys, map entries or set elements.
 * Digests are stored, so the canonical text must never change.
 *
 * Returns undefined unless the value is plain data: the state of a class instance can be private.
 *
 * @param files the contents of the value's files, which count with their names and types
 */
export function valueDigest(value: unknown, files?: ReadonlyMap<object, Uint8Array>): string | undefined {
  try {
    const hashes: Hashes = new Map();
    for (const [file, bytes] of files ?? []) {
      const { name = null, type } = file as { readonly name?: string; readonly type: string };
      hashes.set(file, `File(${JSON.stringify([name, type, sha256Hex(bytes)])})`);
    }
    return sha256Hex(canonicalText(value, hashes));
  } catch {
    // Not plain data, or a cycle that has overflowed the stack.
    return undefined;
  }
}

/** Serializes a value for hashing, so that only equal values give equal text. Lone surrogates are escaped. */
function canonicalText(value: unknown, hashes: Hashes): string {
  if (typeof value === "string") return needsNoEscapes.test(value) ? `"${value}"` : JSON.stringify(value);
  if (typeof value === "number") return Object.is(value, -0) ? "-0" : String(value);
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value === "boolean" || value === undefined || value === null) return String(value);
  if (typeof value !== "object") throw new TypeError("Cannot hash the request for deduplication: it is not plain data");
  const known = hashes.get(value);
  if (known !== undefined) return known;
  const text = objectText(value, hashes);
  const size = ArrayBuffer.isView(value) ? value.byteLength : text.length;
  if (size <= maxTextLength) return text;
  const hash = `#${sha256Hex(text)}`;
  hashes.set(value, hash);
  return hash;
}

function objectText(value: object, hashes: Hashes): string {
  const text = (part: unknown): string => canonicalText(part, hashes);
  const entry = ([key, part]: readonly [unknown, unknown]): string => `${text(key)}:${text(part)}`;
  if (ArrayBuffer.isView(value)) {
    // The tag of a Buffer is Uint8Array.
    const type = (value as Uint8Array)[Symbol.toStringTag];
    return `${type}(${sha256Hex(new Uint8Array(value.buffer, value.byteOffset, value.byteLength))})`;
  }
  switch (Object.getPrototypeOf(value)) {
    case Array.prototype:
      return `[${[...(value as unknown[])].map(text).join()}]`;
    case Set.prototype:
      return `Set(${unordered(Array.from(value as Set<unknown>, text))})`;
    case Map.prototype:
      return `Map(${unordered(Array.from(value as Map<unknown, unknown>, entry))})`;
    // oxlint-disable-next-line no-restricted-globals -- a type of value, not the current time
    case Date.prototype:
      return `Date(${(value as Date).getTime()})`;
    case Object.prototype:
    case null:
      return `{${unordered(Reflect.ownKeys(value).map((key) => `${text(key)}:${text((value as Record<PropertyKey, unknown>)[key])}`))}}`;
    default:
      throw new TypeError("Cannot hash the request for deduplication: it is not plain data");
  }
}

function unordered(texts: string[]): string {
  return texts.toSorted().join();
}
