import type { FieldSchema } from "@pipit/codec";

/** A property that a struct does not declare, but that holds the data of one of its fields. */
export interface MisspeltField {
  readonly key: string;
  readonly field: string;
  /** Set if the field is a union, and the key names this case of it, as a Protobuf `oneof` member does. */
  readonly tag?: string;
}

/** The most keys per struct whose meaning is cached. Keys may come from user input. */
const maxCachedKeys = 1024;

/** Reduces a name to what its spellings have in common: `balancecents` for `balance_cents` and `BalanceCents`. */
export function spellingKey(name: string): string {
  return name.replaceAll(/[-_]/g, "").toLowerCase();
}

/** Returns a function that finds the properties of an object which hold data for a field that is absent from it. */
export function misspeltFieldFinder(
  fields: readonly FieldSchema[],
): (object: Readonly<Record<string, unknown>>, absent: readonly string[]) => MisspeltField[] {
  const targets = fields.flatMap(({ name: field, of }): MisspeltField[] => {
    const type = typeof of === "object" && of.type === "nullable" ? of.of : of;
    const cases = typeof type === "object" && type.type === "union" ? type.of : [];
    return [{ key: field, field }, ...cases.map(({ tag }) => ({ key: tag, field, tag }))];
  });
  const bySpelling = new Map(targets.map((target) => [spellingKey(target.key), target]));
  const byKey = new Map<string, MisspeltField | null>(fields.map(({ name }) => [name, null]));
  // ORMs define columns as getters of a class, which `Object.keys` does not list.
  const likelyKeys = targets
    .flatMap(({ key }) => [key, key.replaceAll(/\B[A-Z]/g, "_$&").toLowerCase()])
    .filter((key) => !byKey.has(key));
  return (object, absent) => {
    const found: MisspeltField[] = [];
    const check = (key: string): void => {
      let target = byKey.get(key);
      if (target === undefined) {
        target = bySpelling.get(spellingKey(key)) ?? null;
        if (byKey.size < maxCachedKeys) byKey.set(key, target);
      }
      if (target !== null && absent.includes(target.field) && holdsData(object, key)) found.push({ ...target, key });
    };
    Object.keys(object).forEach(check);
    if (Object.getPrototypeOf(object) !== Object.prototype) likelyKeys.forEach(check);
    return found;
  };
}

/** A getter counts as data without being called: it may throw, or load a relation from the database. */
function holdsData(object: object | null, key: string): boolean {
  if (object === null) return false;
  const property = Object.getOwnPropertyDescriptor(object, key);
  if (property === undefined) return holdsData(Object.getPrototypeOf(object), key);
  return "get" in property || ((property.value ?? null) !== null && typeof property.value !== "function");
}
