// The Java classes that keep the order of a set or map. With fewer than two entries, there is no order to keep.
// Tested in packages/dubbo/src/hessian/values.test.ts and packages/dubbo/peers/values.test.ts.
import type { Schema } from "@pipit/codec";

/** The keys or the values of a map, with their type. */
type Column = readonly [type: Schema, items: readonly unknown[]];

/** Where a map is sent. */
interface MapUse {
  /** Whether the map may be the value of a Java object's field. */
  readonly isField: boolean;
  /** Whether the contract was generated from the Java classes, so that its types are exactly Java's. */
  readonly isGenerated: boolean;
}

/** The generated number types that Hessian has itself. It lacks `byte`, `short` and `float`. */
const exactTypes: readonly Schema[] = ["i32", "i64", "f64"];

/** Chooses the Java class of a set. Without a class, Java would decode a nested set as a list. */
export function setClass(size: number): string {
  return size < 2 ? "java.util.HashSet" : "java.util.LinkedHashSet";
}

/**
 * Chooses the Java class of a map: `LinkedHashMap`, which keeps the order, or undefined for a `HashMap`.
 *
 * Java's Hessian converts entries to the types that a field declares, such as those of `Map<Long, Short>`, only if the map
 * has no class. With a class, the field would hold `Integer`s, and Java would find none of its keys.
 */
export function mapClass(keys: Column, values: Column, { isField, isGenerated }: MapUse): string | undefined {
  const [, names] = keys;
  // In a generic call, a map with the key `class` represents an object.
  if (names.length < 2 || names.includes("class")) return undefined;
  const needsConversion = isField && (mayNeedConversion(keys, isGenerated) || mayNeedConversion(values, isGenerated));
  return needsConversion ? undefined : "java.util.LinkedHashMap";
}

/** Whether Java may declare a number class other than the one that is sent, or `Character`. */
function mayNeedConversion([schema, items]: Column, isGenerated: boolean): boolean {
  const type = typeof schema === "object" && schema.type === "nullable" ? schema.of : schema;
  if (isGenerated && exactTypes.includes(type)) return false;
  if (items.some((item) => typeof item === "number")) return true;
  return items.some(isCharacter) && items.every((item) => item === null || item === undefined || isCharacter(item));
}

function isCharacter(item: unknown): boolean {
  return typeof item === "string" && item.length === 1;
}
