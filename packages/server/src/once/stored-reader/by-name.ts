// Tested in packages/server/src/once/stored-schemas.test.ts.
import { type Codec, codecFromSchema, diff, readerOf, type Schema } from "@pipit/codec";
import { valueDigest } from "../value-digest.ts";

/** Reads a message that another schema has written. @throws Error if that could lose a renamed value */
export function decodeByName(codec: Codec<unknown>, written: unknown, bytes: Uint8Array): unknown {
  const writer = schemaFrom(written);
  const { notes } = diff(writer, codec);
  const structsWith = (note: string): string[] =>
    notes.filter((text) => text.includes(note)).map((text) => text.slice(0, text.lastIndexOf(".") + 1));
  // Protobuf and Thrift allow a rename without an alias. Its value must not silently become the default.
  const gained = structsWith(": writer does not have it");
  if (structsWith(": reader does not have it, and skips").some((path) => gained.includes(path)))
    throw new Error("a field was removed and another added, which may be a rename");
  // A fallback, which every `oneof` has, would silently replace a renamed member.
  if (notes.some((text) => text.includes(" is read as "))) throw new Error("a member was removed or renamed");
  return readerOf(codec, writer).decode(bytes);
}

/** Whether two schemas read these bytes as the same value. */
export function readsAlike(written: unknown, own: unknown, bytes: Uint8Array): boolean {
  try {
    const [a, b] = [written, own].map((form) => valueDigest(codecFromSchema(schemaFrom(form)).decode(bytes)));
    return a !== undefined && a === b;
  } catch {
    return false;
  }
}

/** Reverses `canonical`. The codec validates the result. */
function schemaFrom(form: unknown): Schema {
  if (!Array.isArray(form)) return form as Schema;
  const [type, id, inner, value] = form as [string, number, [string, unknown, unknown][], unknown];
  const schema = (parts: object): Schema => ({ type, ...(id !== 0 && { id }), ...parts }) as Schema;
  switch (type) {
    case "struct":
      return schema({ fields: inner.map(([name, flag, of]) => ({ name, optional: flag === 1, of: schemaFrom(of) })) });
    case "union":
      return schema({ of: inner.map(([tag, of]) => ({ tag, of: schemaFrom(of) })) });
    case "map":
      return schema({ key: schemaFrom(inner), of: schemaFrom(value) });
    case "tuple":
    case "enumeration":
      return schema({ of: inner.map(schemaFrom) });
    default:
      return schema({ of: schemaFrom(inner) });
  }
}
