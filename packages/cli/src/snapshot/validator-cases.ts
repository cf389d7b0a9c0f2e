/** Reads the JSON Schemas of validators, whose libraries and releases spell the same type in different ways. */
import { fieldSegment } from "@pipit/codec/internal";
import type { ValidatorSchema } from "@pipit/core/internal";

/** Splits a schema into alternatives that have at most one `type` and one `const`, and no reference or union. */
export function casesOf(
  schema: ValidatorSchema | boolean,
  root: ValidatorSchema,
  refs: readonly string[] = [],
): ValidatorSchema[] {
  if (typeof schema === "boolean") return schema ? [{}] : [];
  /** Replaces a keyword with each of the alternatives that it stands for. */
  const expand = (keyword: string, members: readonly ValidatorSchema[], followed = refs): ValidatorSchema[] => {
    const { [keyword]: _, ...rest } = schema;
    return members.flatMap((member) => casesOf({ ...member, ...rest }, root, followed));
  };
  const { $ref, type } = schema;
  if (schema["x-optional"] === true) return [...expand("x-optional", [{}]), { type: "undefined" }];
  if ($ref !== undefined) return refs.includes($ref) ? [] : expand("$ref", [targetOf($ref, root)], [...refs, $ref]);
  if (schema.anyOf !== undefined) return expand("anyOf", schema.anyOf);
  if (schema.oneOf !== undefined) return expand("oneOf", schema.oneOf);
  if (schema.enum !== undefined)
    return expand(
      "enum",
      schema.enum.map((value) => ({ const: value })),
    );
  if ("const" in schema) return [literal(schema)];
  if (Array.isArray(type))
    return expand(
      "type",
      type.map((name) => ({ type: name })),
    );
  if (JSON.stringify(schema["not"]) === "{}") return [];
  const merged = schema.allOf && mergeObjects(schema.allOf.map((member) => casesOf(member, root, refs)));
  return merged === undefined ? [schema] : expand("allOf", merged);
}

/** Gives a constant its exact type and bounds. */
function literal(schema: ValidatorSchema): ValidatorSchema {
  const { const: value, ...rest } = schema;
  if (value === null) return { ...rest, type: "null" };
  if (typeof value === "string") return { ...schema, type: "string", minLength: value.length, maxLength: value.length };
  if (typeof value !== "number") return { ...schema, type: typeof value };
  return { ...schema, type: Number.isInteger(value) ? "integer" : "number", minimum: value, maximum: value };
}

/** The alternatives of an intersection, given those of its members. Undefined unless all are plain objects. */
function mergeObjects(members: readonly ValidatorSchema[][]): ValidatorSchema[] | undefined {
  const hasOnlyFields = (schema: ValidatorSchema): boolean =>
    schema.type === "object" && Object.keys(schema).every((key) => /^(?:type|properties|required|x-opaque)$/.test(key));
  if (!members.flat().every(hasOnlyFields)) return undefined;
  return members.reduce((merged, cases) => merged.flatMap((a) => cases.map((b) => mergePair(a, b))), [{}]);
}

function mergePair(a: ValidatorSchema, b: ValidatorSchema): ValidatorSchema {
  const fields = fieldsOf(a);
  for (const [name, field] of fieldsOf(b)) {
    const other = fields.get(name) ?? field;
    fields.set(name, JSON.stringify(other) === JSON.stringify(field) ? field : { allOf: [other, field] });
  }
  return {
    type: "object",
    properties: Object.fromEntries(fields),
    required: [a, b].flatMap(({ required = [] }) => required),
  };
}

export function fieldsOf({ properties = {} }: ValidatorSchema): Map<string, ValidatorSchema> {
  return new Map(Object.entries(properties));
}

/** The type of an object's declared field. */
export function fieldOf({ properties = {} }: ValidatorSchema, name: string): ValidatorSchema | undefined {
  return Object.hasOwn(properties, name) ? properties[name] : undefined;
}

/** The names of an object's declared fields. */
export function namesOf({ properties = {} }: ValidatorSchema): string[] {
  return Object.keys(properties);
}

/** The type of a record's or a catchall's values. The extra fields of a loose object count as undeclared. */
export function recordValuesOf({
  properties,
  additionalProperties: values,
}: ValidatorSchema): ValidatorSchema | undefined {
  if (typeof values !== "object") return undefined;
  return properties !== undefined && isAny(values) ? undefined : values;
}

/** Whether a schema shows no rule at all. */
export function isAny(schema: ValidatorSchema): boolean {
  return Object.keys(schema).every((keyword) => /^(?:\$defs|default|x-computed-default|x-opaque)$/.test(keyword));
}

/** Whether a schema replaces the values that it would otherwise reject. */
export function isCatch(schema: ValidatorSchema): boolean {
  return schema["x-opaque"] === "a catch";
}

/** The schema that a `$ref` within `root` points to. */
export function targetOf(ref: string, root: ValidatorSchema): ValidatorSchema {
  if (ref === "#") return root;
  const name = ref.replace("#/$defs/", "").replaceAll("~1", "/").replaceAll("~0", "~");
  return root.$defs?.[name] ?? { "x-opaque": `the reference ${ref}` };
}

/** The direct children of a schema, each with its segment of a path. */
export function subschemasOf(schema: ValidatorSchema): (readonly [segment: string, child: ValidatorSchema])[] {
  const { anyOf = [], oneOf = [], allOf = [], prefixItems = [], patternProperties = {} } = schema;
  const children: (readonly [string, unknown])[] = [
    ...[...anyOf, ...oneOf, ...allOf].map((member) => ["", member] as const),
    ...[...fieldsOf(schema)].map(([name, field]) => [fieldSegment(name), field] as const),
    ...prefixItems.map((item, i) => [`[${i}]`, item] as const),
    ...Object.values(patternProperties as object).map((value) => ["{}", value] as const),
    ["[]", schema.items],
    ["{}", schema.additionalProperties],
    ["{key}", schema.propertyNames],
  ];
  return children.filter((child): child is [string, ValidatorSchema] => typeof child[1] === "object");
}

/** Lists a schema and all its parts, each with a path that starts with `$`. A definition is listed at its first use. */
export function subschemaPaths(root: ValidatorSchema): Map<ValidatorSchema, string> {
  const parts = new Map<ValidatorSchema, string>();
  const visit = (schema: ValidatorSchema, path: string): void => {
    if (parts.has(schema)) return;
    parts.set(schema, path);
    if (schema.$ref !== undefined) visit(targetOf(schema.$ref, root), path);
    for (const [segment, child] of subschemasOf(schema)) visit(child, path + segment);
  };
  visit(root, "$");
  return parts;
}

/** Groups the parts of a schema by the paths of {@link subschemaPaths}. The cases of a union share a path. */
export function partsByPath(root: ValidatorSchema): Map<string, ValidatorSchema[]> {
  const paths = subschemaPaths(root);
  return Map.groupBy(paths.keys(), (part) => paths.get(part) as string);
}

/** Collects the items that `itemsOf` finds in each part of a schema, by the paths of {@link subschemaPaths}. */
export function collectByPath<T>(
  root: ValidatorSchema,
  itemsOf: (part: ValidatorSchema) => readonly T[],
): Record<string, T[]> {
  const items: Record<string, T[]> = {};
  for (const [part, path] of subschemaPaths(root)) for (const item of itemsOf(part)) (items[path] ??= []).push(item);
  return items;
}
