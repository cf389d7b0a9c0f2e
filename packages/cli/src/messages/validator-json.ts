/** Templates, types and requests for messages that have a validator, from its JSON Schema. */
import { isDeepStrictEqual } from "node:util";
import { definitionName, fromBase64, markedJsonSchema, parseDate } from "@pipit/codec/internal";
import { unchecked } from "../support/unchecked.ts";
import { type SourceText, format, surround } from "../text/source-text.ts";
import type { ValidatorSchema } from "./validator-schema.ts";

/** A message type that accepts any value, and has the JSON Schema that a server's reflection gave, if any. */
export function describedBy(jsonSchema: unknown): unknown {
  if (jsonSchema === undefined) return unchecked;
  return { "~standard": { ...unchecked["~standard"], jsonSchema: { input: () => jsonSchema } } };
}

/** Limits the work for one message, whose schema may come from an untrusted server. */
const maxParts = 5000;

/** Folds the JSON Schema of a validator. `part` gives undefined at recursion, and when the schema is too large. */
function fold<T>(
  source: unknown,
  visit: (schema: ValidatorSchema, part: (schema: unknown) => T | undefined) => T | undefined,
): T | undefined {
  const root = markedJsonSchema(source) as ValidatorSchema | undefined;
  const open = new Set<unknown>();
  let count = 0;
  const part = (given: unknown): T | undefined => {
    const schema = resolve(given, root);
    if (open.has(schema) || ++count > maxParts) return undefined;
    open.add(schema);
    const result = visit(schema, part);
    open.delete(schema);
    return result;
  };
  return root && part(root);
}

function resolve(given: unknown, root: ValidatorSchema | undefined): ValidatorSchema {
  const schema = Object(given) as ValidatorSchema;
  const { $ref } = schema;
  if ($ref === undefined || schema["x-type"] === "preprocess") return schema;
  return ($ref === "#" ? root : root?.$defs?.[definitionName($ref)]) ?? {};
}

/** The alternatives of a union or of a list of types; undefined for any other schema. */
function optionsOf({ anyOf, oneOf, ...rest }: ValidatorSchema): ValidatorSchema[] | undefined {
  return anyOf ?? oneOf ?? (Array.isArray(rest.type) ? rest.type.map((type) => ({ ...rest, type })) : undefined);
}

const formats: ReadonlyMap<unknown, string> = new Map([
  ["date-time", "1970-01-01T00:00:00.000Z"],
  ["date", "1970-01-01"],
  ["uuid", "00000000-0000-0000-0000-000000000000"],
]);

/** A JSON message to fill in, which may still violate a length or pattern. Undefined without a JSON Schema. */
export function validatorTemplate(source: unknown): unknown {
  return fold<unknown>(source, (schema, part) => {
    const { type, examples, properties, prefixItems, items, allOf, format, minimum } = schema;
    const known = [schema["const"], schema["default"], (examples as unknown[] | undefined)?.[0], schema.enum?.[0]];
    if (known.some((value) => value !== undefined)) return known.find((value) => value !== undefined);
    const options = optionsOf(schema)?.map(part);
    if (options !== undefined) return options.find((value) => value !== undefined && value !== null) ?? null;
    if (allOf !== undefined) return Object.assign({}, ...allOf.map(part)) as unknown;
    if (type === "object")
      return Object.fromEntries(Object.entries(properties ?? {}).map(([key, of]) => [key, part(of)]));
    if (type === "array" && schema["x-type"] !== undefined) return [];
    if (type === "array") return (prefixItems ?? [items]).map(part).filter((item) => item !== undefined);
    if (type === "integer" || type === "number")
      return Math.max(0, Number(minimum ?? 0), Number(schema["exclusiveMinimum"] ?? -1) + 1);
    return type === "string" ? (formats.get(format) ?? "") : type === "boolean" ? false : type === "null" ? null : {};
  });
}

const typeNames: ReadonlyMap<unknown, string> = new Map([
  ...["string", "number", "boolean", "null", "bigint"].map((name) => [name, name] as const),
  ...Object.entries({ integer: "number", date: "Date", uint8array: "Uint8Array", undefined: "void" }),
  ...Object.entries({ set: "Set<unknown>", map: "Map<unknown, unknown>", preprocess: "unknown" }),
]);

/** The TypeScript type of what a validator accepts. Undefined without a JSON Schema. Quotes all of a server's text. */
export function validatorType(source: unknown): SourceText | undefined {
  return fold<SourceText>(source, (schema, part) => {
    const of = (child: unknown): SourceText => part(child) ?? "unknown";
    const join = (children: unknown[], operator: string): string =>
      children.map((child) => format(of(child))).join(operator);
    const { type, properties, required, additionalProperties, prefixItems, items, allOf } = schema;
    const values = "const" in schema ? [schema["const"]] : schema.enum;
    const options = optionsOf(schema);
    if (schema["x-type"] !== undefined) return typeNames.get(schema["x-type"]);
    if (values !== undefined) return values.map((value) => JSON.stringify(value)).join(" | ") || "never";
    if (options !== undefined) return join(options, " | ") || "never";
    if (allOf !== undefined) return `(${join(allOf, ") & (")})`;
    if (prefixItems !== undefined)
      return `[${join(prefixItems, ", ")}${items ? `, ...Array<${format(of(items))}>` : ""}]`;
    if (type === "array") return surround("Array<", of(items), ">");
    if (type !== "object") return schema["contentEncoding"] === "binary" ? "File" : (typeNames.get(type) ?? "unknown");
    if (properties === undefined) return surround("Record<string, ", of(additionalProperties), ">");
    const members = Object.entries(properties).map(([key, child]) =>
      surround(
        `${/^[a-z_$][\w$]*$/i.test(key) ? key : JSON.stringify(key)}${required?.includes(key) ? "" : "?"}: `,
        of(child),
        "",
      ),
    );
    return { open: "{", members, close: "}" };
  });
}

/** Converts the JSON of a date, bigint, bytes, set or map, where the validator takes nothing else. Keeps all else. */
export function fromValidatorJson(source: unknown, message: unknown): unknown {
  const root = markedJsonSchema(source) as ValidatorSchema | undefined;
  const convert = (given: unknown, json: unknown, depth: number): unknown => {
    const schema = resolve(given, root);
    const { properties = {}, additionalProperties, prefixItems, items, "x-type": mark } = schema;
    const isText = typeof json === "string";
    if (mark === "date") return parseDate(json) ?? json;
    if (mark === "bigint")
      return (isText ? /^-?\d+$/.test(json) : Number.isSafeInteger(json)) ? BigInt(json as string) : json;
    if (mark === "uint8array") return (isText && fromBase64(json)) || json;
    if (mark === "set") return Array.isArray(json) ? new Set(json) : json;
    if (mark === "map")
      return Array.isArray(json) && json.every(Array.isArray) ? new Map(json as [unknown, unknown][]) : json;
    // The default message is `{}`, and JSON has no `undefined`.
    if (mark === "undefined" && isDeepStrictEqual(json, {})) return undefined;
    if (mark !== undefined || depth > 200) return json;
    const options = optionsOf(schema)?.filter((option) => mayAccept(resolve(option, root), json));
    if (options !== undefined) return options.length === 1 ? convert(options[0], json, depth + 1) : json;
    if (Array.isArray(json)) return json.map((item, i) => convert(prefixItems?.[i] ?? items, item, depth + 1));
    if (typeof json !== "object" || json === null) return json;
    const schemaAt = (key: string): unknown =>
      Object.hasOwn(properties, key) ? properties[key] : additionalProperties;
    return Object.fromEntries(
      Object.entries(json).map(([key, value]) => [key, convert(schemaAt(key), value, depth + 1)]),
    );
  };
  return root === undefined ? message : convert(root, message, 0);
}

/** False only for the `null` of a nullable type, and for an object with another discriminator. */
function mayAccept({ type, properties = {} }: ValidatorSchema, json: unknown): boolean {
  if (type === "null") return json === null;
  const members = Object(json) as Readonly<Record<string, unknown>>;
  return Object.entries(properties).every(
    ([key, of]) => !("const" in Object(of) && Object.hasOwn(members, key)) || of["const"] === members[key],
  );
}
