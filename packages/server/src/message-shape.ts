/* What reflection shows of a validator. Defaults, descriptions, examples and metadata may be private, so it omits them. */
import { markedJsonSchema, plainForms } from "@pipit/codec/internal";

const rules =
  /^(?:\$ref|x-type|type|const|enum|required|format|pattern|multipleOf|uniqueItems|content(?:Encoding|MediaType)|m(?:in|ax)(?:imum|Length|Items|Properties)|exclusiveM(?:in|ax)imum)$/;
const parts = /^(?:items|prefixItems|additionalProperties|propertyNames|not|(?:any|one|all)Of)$/;
const namedParts = /^(?:properties|patternProperties|\$defs)$/;

/** Describing a validator is slow, and runs the functions that compute its defaults. */
const shapes = new WeakMap<object, unknown>();

/** The types and constraints in a validator's JSON Schema; undefined if it has none. */
export function shapeOf(validator: unknown): unknown {
  if (validator === undefined) return undefined;
  const key = validator as object;
  if (!shapes.has(key)) shapes.set(key, withRulesOnly(markedJsonSchema(validator)));
  return shapes.get(key);
}

function withRulesOnly(schema: unknown): unknown {
  if (typeof schema !== "object" || schema === null) return schema;
  if (Array.isArray(schema)) return schema.map(withRulesOnly);
  const kept = Object.entries(schema).flatMap(([keyword, value]: [string, unknown]): [string, unknown][] => {
    if (rules.test(keyword)) return [[keyword, value]];
    if (parts.test(keyword)) return [[keyword, withRulesOnly(value)]];
    if (!namedParts.test(keyword)) return [];
    const named = Object.entries(value as object).map(([name, part]) => [name, withRulesOnly(part)]);
    return [[keyword, Object.fromEntries(named)]];
  });
  return { ...Object.fromEntries(kept), ...plainForms.get((schema as { "x-type"?: string })["x-type"]) };
}
