/**
 * Converts values to and from the JSON form that `toJsonSchema` describes: 64-bit integers as decimal strings, bytes
 * and typed arrays in base64, dates in RFC 3339, maps as arrays of pairs, and sets as arrays.
 */
import type { FieldSchema, Schema } from "@pipit/codec";
import { UsageError } from "./command-line.ts";
import { schemasById } from "./schemas.ts";

/** The value as one line of JSON. `NaN`, infinities and bigints become strings; with `narrows`, only unsafe bigints. */
export function toJson(value: unknown, narrows = false): string {
  // `JSON.stringify` applies the `toJSON` of dates and Buffers before the replacer, so read the original from `this`.
  return JSON.stringify(value, function (this: Readonly<Record<string, unknown>>, key: string, converted: unknown) {
    const original = this[key];
    if (typeof original === "bigint")
      return (narrows && Number.isSafeInteger(Number(original)) ? Number : String)(original);
    if (typeof original === "number" && !Number.isFinite(original)) return String(original);
    if (ArrayBuffer.isView(original)) return base64Of(original);
    if (original instanceof Map || original instanceof Set) return [...original];
    return converted;
  });
}

/**
 * Converts parsed JSON to a value of the schema. Invalid parts are left unchanged, so that the codec reports their path
 * and the expected type.
 *
 * @throws UsageError for an unknown field, which the codec would silently ignore
 */
export function fromJson(schema: Schema | undefined, json: unknown): unknown {
  if (schema === undefined) return json;
  return convert(schema, json, "$", schemasById(schema));
}

const floats = new Set(["NaN", "Infinity", "-Infinity"]);

function convertLeaf(type: string, json: unknown): unknown {
  switch (type) {
    case "u64":
    case "i64":
      return /^-?\d+$/.test(String(json)) && (typeof json !== "number" || Number.isSafeInteger(json))
        ? BigInt(json as string)
        : json;
    case "int64String":
      return typeof json === "bigint" || Number.isSafeInteger(json) ? String(json) : json;
    case "any":
      return json;
    case "f32":
    case "f64":
      return floats.has(json as string) || typeof json === "bigint" ? Number(json) : json;
    case "bytes":
      return typeof json === "string" ? Buffer.from(json, "base64") : json;
    case "date": {
      if (typeof json !== "string" || !/^\d{4}-/.test(json)) return json;
      // oxlint-disable-next-line no-restricted-globals -- parses a date, and does not read the clock
      const date = new Date(json);
      return Number.isNaN(date.getTime()) ? json : date;
    }
    default:
      return typeof json === "bigint" ? Number(json) : json;
  }
}

function convert(schema: Schema, json: unknown, path: string, byId: ReadonlyMap<number, Schema>): unknown {
  if (typeof schema === "string") return convertLeaf(schema, json);
  const items: readonly unknown[] | undefined = Array.isArray(json) ? json : undefined;
  const convertChild = (of: Schema, value: unknown, segment: string): unknown =>
    convert(of, value, path + segment, byId);
  switch (schema.type) {
    case "ref":
      return convertChild(byId.get(schema.id) ?? "any", json, "");
    case "nullable":
      return json === null ? null : convertChild(schema.of, json, "");
    case "enumeration":
      return json;
    case "typedArray":
      return typeof json === "string" ? typedArrayOf(schema.of, Buffer.from(json, "base64")) : json;
    case "array":
      return items?.map((item, i) => convertChild(schema.of, item, `[${i}]`)) ?? json;
    case "set":
      return items === undefined ? json : new Set(items.map((item, i) => convertChild(schema.of, item, `[${i}]`)));
    case "tuple":
      return items?.map((item, i) => convertChild(schema.of[i] ?? "any", item, `[${i}]`)) ?? json;
    case "map":
      return items === undefined ? json : new Map(items.map((pair, i) => pairOf(schema, pair, `${path}[${i}]`, byId)));
    case "record":
      return mapFields(json, (_, value, segment) => convertChild(schema.of, value, segment));
    case "struct":
      return mapFields(json, (name, value, segment) =>
        convertChild(fieldOf(schema.fields, name, path), value, segment),
      );
    case "union": {
      const { type, value } = Object(json) as { readonly type?: unknown; readonly value?: unknown };
      const chosen = schema.of.find(({ tag }) => tag === type);
      return chosen === undefined ? json : { type, value: convertChild(chosen.of, value, ".value") };
    }
  }
}

function pairOf(
  { key, of }: Extract<Schema, { readonly type: "map" }>,
  pair: unknown,
  path: string,
  byId: ReadonlyMap<number, Schema>,
): [unknown, unknown] {
  if (!Array.isArray(pair) || pair.length !== 2) throw new UsageError(`${path}: expected [key, value]`);
  return [convert(key, pair[0], `${path}[0]`, byId), convert(of, pair[1], `${path}[1]`, byId)];
}

/** Copies a JSON object, replacing each property value with the result of `change`. Non-objects are unchanged. */
function mapFields(json: unknown, change: (name: string, value: unknown, segment: string) => unknown): unknown {
  if (typeof json !== "object" || json === null || Array.isArray(json)) return json;
  return Object.fromEntries(Object.entries(json).map(([name, value]) => [name, change(name, value, `.${name}`)]));
}

function fieldOf(fields: readonly FieldSchema[], name: string, path: string): Schema {
  const field = fields.find((one) => one.name === name);
  if (field !== undefined) return field.of;
  const names = fields.map((one) => one.name).join(", ");
  throw new UsageError(`${path} has no field "${name}"${names === "" ? "" : `. Available fields: ${names}`}`);
}

function base64Of({ buffer, byteOffset, byteLength }: ArrayBufferView): string {
  return Buffer.from(buffer, byteOffset, byteLength).toString("base64");
}

interface TypedArrayConstructor {
  readonly BYTES_PER_ELEMENT: number;
  new (buffer: ArrayBufferLike): ArrayBufferView;
}

/** Converts bytes to a typed array. If the length is invalid, returns the bytes, which the codec then rejects. */
function typedArrayOf(name: string, bytes: Uint8Array): ArrayBufferView {
  const create = (globalThis as unknown as Readonly<Record<string, TypedArrayConstructor>>)[
    name
  ] as TypedArrayConstructor;
  return bytes.length % create.BYTES_PER_ELEMENT === 0 ? new create(new Uint8Array(bytes).buffer) : bytes;
}
