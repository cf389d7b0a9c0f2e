import type { JsonSchema } from "@pipit/codec";

/** The keywords whose value is a schema or a list of schemas. */
const applicators = ["items", "prefixItems", "additionalProperties", "anyOf", "oneOf", "allOf"];

/** Copies a JSON Schema into a form that allows the same values, and from which client generators infer exact types. */
export function forGenerators(schema: JsonSchema): JsonSchema {
  const copy: Record<string, unknown> = { ...schema };
  for (const keyword of applicators) if (keyword in copy) copy[keyword] = convert(copy[keyword]);
  const { type, properties, prefixItems, items, minimum, maximum, maxItems } = copy;
  if (typeof properties === "object" && properties !== null) {
    copy["properties"] = Object.fromEntries(Object.entries(properties).map(([name, each]) => [name, convert(each)]));
  }
  const values = copy["enum"] ?? [copy["const"]];
  if (Array.isArray(values) && values.every((value) => typeof value === "string")) copy["type"] ??= "string";
  // Without a format, generators choose 32 bits.
  const types = [type].flat();
  if (types.includes("number")) copy["format"] ??= "double";
  else if (types.includes("integer")) {
    copy["format"] ??= Number(minimum) >= -(2 ** 31) && Number(maximum) < 2 ** 31 ? "int32" : "int64";
  }
  // openapi-python-client rejects `items: false`, and an array with neither `items` nor `prefixItems`.
  if (items === false) {
    const length = Array.isArray(prefixItems) ? prefixItems.length : 0;
    copy["items"] = length === 0 ? {} : undefined;
    copy["maxItems"] = maxItems ?? length;
  }
  return copy;
}

/** Keeps generators from giving the component `name` the class name of something else. */
export function withUniqueClassName(schema: JsonSchema, name: string, wantedName: string): JsonSchema {
  // openapi-python-client names a class after its title, so the title needs the component's suffix too.
  if (schema["title"] === wantedName && /_\d+$/.test(name)) return { ...schema, title: name };
  if (!name.endsWith(".response")) return schema;
  // oapi-codegen uses the method's name and `Response` for the whole HTTP response.
  const reply = name.replace(/response$/, "reply");
  return { ...schema, "x-go-name": reply.replace(/(?:^|[\W_]+)(.)/g, (_, first: string) => first.toUpperCase()) };
}

function convert(part: unknown): unknown {
  if (Array.isArray(part)) return part.map(convert);
  return typeof part === "object" && part !== null ? forGenerators(part as JsonSchema) : part;
}
