import { isSmallBigint, type Members, partsOf } from "@pipit/codec/internal";

/** Ends the search among the wrappers and union members of a value's schema, which may be endless. */
const maxAlternatives = 256;
/** Ends the search in a large message, since it costs more for each value than validation does. */
const maxValues = 2000;

/**
 * Whether a value has a small bigint where the schema is known to take no number. Trying the value with numbers would
 * then only run the schema's refinements one more time.
 */
export function needsBigint(schemas: readonly unknown[], value: unknown): boolean {
  return search(schemas, value, { values: maxValues });
}

function search(schemas: readonly unknown[], value: unknown, budget: { values: number }): boolean {
  if (schemas.length === 0 || value === null || (typeof value !== "object" && !isSmallBigint(value))) return false;
  if (--budget.values < 0) return false;
  const all = new Set(schemas);
  const leaves: Members[] = [];
  for (const part of all) {
    if (all.size > maxAlternatives) return false;
    const inner = partsOf(part, "items").length > 0 ? [] : partsOf(part, "inner");
    if (inner.length === 0) leaves.push(part as Members);
    for (const one of inner) all.add(one);
  }
  if (typeof value === "bigint") {
    const kinds = leaves.map(kindOf);
    return kinds.includes("bigint") && kinds.every((kind) => /^(?:bigint|string|boolean|null|undefined)$/.test(kind));
  }
  if (ArrayBuffer.isView(value)) return false;
  const items = leaves.flatMap((leaf) => partsOf(leaf, "items"));
  const shapes = leaves.flatMap((leaf) => partsOf(leaf, "fields")) as Members[];
  const isCollection = Array.isArray(value) || value instanceof Set || value instanceof Map;
  if (isCollection) return [...(value as unknown[]).values()].some((item) => search(items, item, budget));
  return Object.entries(value).some(([key, member]) => {
    const fields = shapes.filter((shape) => Object.hasOwn(shape, key)).map((shape) => shape[key]);
    return search([...fields, ...items], member, budget);
  });
}

/** The type name of a schema of Zod 4, Zod 3 or Valibot, in lower case. Empty if the schema coerces. */
function kindOf(schema: Members): string {
  const { type, typeName = type, coerce } = (schema["def"] ?? schema["_def"] ?? schema) as Members;
  return coerce === true || typeof typeName !== "string" ? "" : typeName.replace("Zod", "").toLowerCase();
}
